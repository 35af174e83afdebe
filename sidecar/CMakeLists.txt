# In the direction of the dependencies: base < authority < coordinator < adapters < cli.
foreach(folder base os authority http status coordinator access kube notices server telemetry exec
               config cli)
  add_subdirectory(${folder})
endforeach()

# The release is built small; only what runs with each event of a watch is built fast.
foreach(folder base os authority coordinator kube)
  target_compile_options(tenure_${folder} PRIVATE $<$<CONFIG:Release>:-O2>)
endforeach()
set_source_files_properties(http/json.cc http/response_reader.cc DIRECTORY http
  PROPERTIES COMPILE_OPTIONS $<$<CONFIG:Release>:-O2>)
if(TENURE_STATIC AND NOT TENURE_SANITIZE)
  # Of a template the linker keeps the first copy that it meets: let that be a fast one.
  target_sources(tenure PRIVATE
    $<TARGET_OBJECTS:tenure_coordinator> $<TARGET_OBJECTS:tenure_kube>)
  set(_order "${PROJECT_SOURCE_DIR}/cmake/hot_code.ld")
  target_link_options(tenure PRIVATE
    "LINKER:-T,${_order},-Map=$<TARGET_FILE:tenure>.map,--no-demangle")
  set_target_properties(tenure PROPERTIES LINK_DEPENDS "${_order}")
endif()
