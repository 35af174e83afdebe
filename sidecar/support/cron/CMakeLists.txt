tenure_library(cron
  SOURCES calendar.cc expression.cc job_spec.cc schedule.cc time_zone.cc warnings.cc
  ALONE "${CMAKE_CURRENT_BINARY_DIR}/embedded_zones.cc"
  DEPS tenure::base
  PRIVATE_DEPS tenure_dep_cctz)

# The zone files of this machine's tzdata, each once. They are the same for all
# architectures. tzdata.zi lists zones as "Z NAME ..." and aliases as "L ZONE NAME".
find_path(TENURE_ZONEINFO tzdata.zi PATHS /usr/share/zoneinfo REQUIRED)
set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS "${TENURE_ZONEINFO}/tzdata.zi")
file(STRINGS "${TENURE_ZONEINFO}/tzdata.zi" _lines REGEX "^([ZL]|# version) ")
set(_size 0)
foreach(_line IN LISTS _lines)
  if(_line MATCHES "^# version (.+)")
    set(_version "${CMAKE_MATCH_1}")
  elseif(_line MATCHES "^Z ([^ ]+)")
    set(_zone "${CMAKE_MATCH_1}")
    # Debian 13 has some old names in tzdata-legacy.
    if(EXISTS "${TENURE_ZONEINFO}/${_zone}")
      file(SIZE "${TENURE_ZONEINFO}/${_zone}" _length)
      set("_place_${_zone}" "${_size}, ${_length}")
      math(EXPR _size "${_size} + ${_length}")
      string(APPEND _files "    \".incbin \\\"${TENURE_ZONEINFO}/${_zone}\\\"\\n\"\n")
      string(APPEND _rows "    {\"${_zone}\", ${_place_${_zone}}},\n")
    endif()
  elseif(_line MATCHES "^L ([^ ]+) ([^ ]+)")
    if(DEFINED "_place_${CMAKE_MATCH_1}")
      string(APPEND _rows "    {\"${CMAKE_MATCH_2}\", ${_place_${CMAKE_MATCH_1}}},\n")
    endif()
  endif()
endforeach()
configure_file(embedded_zones.cc.in embedded_zones.cc @ONLY)
