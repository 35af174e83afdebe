# Most of the compiler's time goes to headers and their templates, so sources are
# compiled together. A name in an anonymous namespace must therefore be the only one in
# the namespace around it.
include(CMakeDependentOption)
option(TENURE_GROUPS "Compile the sources of a target as one" ON)
# Off, a whole build takes longer, and a build after one edit is quicker.
cmake_dependent_option(TENURE_UNITS "Join several folders in one target" ON TENURE_GROUPS OFF)
# A library need not wait for those that it uses, so the long units can start first.
set(CMAKE_OPTIMIZE_DEPENDENCIES ON)
# A unit needs up to 2 GB, and Docker's virtual machine often has many cores and little memory.
cmake_host_system_information(RESULT _megabytes QUERY TOTAL_PHYSICAL_MEMORY)
math(EXPR _compilers "(${_megabytes} - 1700) / 2000 + 1")
set_property(GLOBAL APPEND PROPERTY JOB_POOLS compilers=${_compilers})
set(CMAKE_JOB_POOL_COMPILE compilers)

# tenure_sources(<target> a.cc ...): adds to the sources that the target compiles as one.
# They are included by relative paths, so that ccache serves every clone.
function(tenure_sources target)
  if(NOT TENURE_GROUPS)
    target_sources(${target} PRIVATE ${ARGN})
    return()
  endif()
  get_target_property(started ${target} TENURE_INCLUDES)
  if(NOT started)
    get_target_property(folder ${target} BINARY_DIR)
    set(group "${folder}/${target}_group.cc")
    file(GENERATE OUTPUT "${group}" CONTENT
      "$<JOIN:$<REMOVE_DUPLICATES:$<TARGET_PROPERTY:${target},TENURE_INCLUDES>>,\n>\n")
    target_sources(${target} PRIVATE "${group}")
    # These warn of names in the group's other sources, and take the sources for headers.
    # `make tidy-includes` reads each source alone, and reports real shadowing.
    set(quiet -Wno-shadow $<$<CXX_COMPILER_ID:GNU>:-Wno-subobject-linkage>)
    set_property(SOURCE "${group}" TARGET_DIRECTORY ${target} PROPERTY COMPILE_OPTIONS ${quiet})
  endif()
  foreach(source IN LISTS ARGN)
    cmake_path(ABSOLUTE_PATH source NORMALIZE)
    cmake_path(RELATIVE_PATH source BASE_DIRECTORY "${PROJECT_SOURCE_DIR}")
    set_property(TARGET ${target} APPEND PROPERTY TENURE_INCLUDES "#include \"${source}\"")
  endforeach()
endfunction()

# tenure_unit(<name> <folder>...): these folders share the library tenure_<name>.
function(tenure_unit name)
  if(TENURE_UNITS)
    add_library(tenure_${name} STATIC)
    foreach(folder IN LISTS ARGN)
      add_library(tenure::${folder} ALIAS tenure_${name})
    endforeach()
    set_target_properties(tenure_${name} PROPERTIES TENURE_FOLDERS "${ARGN}")
  endif()
endfunction()

# tenure_library(<folder> SOURCES a.cc ... ALONE b.cc ... DEPS x y PRIVATE_DEPS z):
# tenure::<folder> is the static library of the folder's unit, or else tenure_<folder>.
# Each source in ALONE is an object of its own. The property TENURE_SOURCES lists both
# kinds, for targets that compile them in another way.
function(tenure_library folder)
  cmake_parse_arguments(ARG "" "" "SOURCES;ALONE;DEPS;PRIVATE_DEPS" ${ARGN})
  if(NOT TARGET tenure::${folder})
    add_library(tenure_${folder} STATIC)
    add_library(tenure::${folder} ALIAS tenure_${folder})
  endif()
  get_target_property(target tenure::${folder} ALIASED_TARGET)
  tenure_sources(${target} ${ARG_SOURCES})
  target_sources(${target} PRIVATE ${ARG_ALONE})
  foreach(source IN LISTS ARG_SOURCES ARG_ALONE)
    cmake_path(ABSOLUTE_PATH source)
    set_property(TARGET ${target} APPEND PROPERTY TENURE_SOURCES "${source}")
  endforeach()

  set(links PUBLIC tenure::flags ${ARG_DEPS} PRIVATE ${ARG_PRIVATE_DEPS})
  get_property(same_unit TARGET ${target} PROPERTY TENURE_FOLDERS)
  list(TRANSFORM same_unit PREPEND tenure::)
  list(REMOVE_ITEM links ${same_unit})
  target_link_libraries(${target} ${links})
endfunction()

# ctest runs a GoogleTest program in one call, so that its own counts are what is reported.
function(_tenure_add_test name program label)
  add_test(NAME ${name}
    COMMAND ${program} --gtest_output=xml:${CMAKE_BINARY_DIR}/reports/${name}.xml ${ARGN}
    WORKING_DIRECTORY "${PROJECT_SOURCE_DIR}")
  set_tests_properties(${name} PROPERTIES LABELS ${label} TIMEOUT 300)
endfunction()

# Tests run in the root of the tree: TENURE_SOURCE_DIR is ".", not an absolute
# path, so that ccache serves every clone.
function(_tenure_test_program name label)
  add_executable(${name})
  target_link_libraries(${name} PRIVATE tenure::flags GTest::gmock GTest::gtest_main)
  target_compile_definitions(${name} PRIVATE TENURE_SOURCE_DIR=".")
  _tenure_add_test(${name} ${name} ${label})
  if(label MATCHES "^(unit|golden|sim)$")
    add_dependencies(quick ${name})
  endif()
endfunction()

# tenure_test_unit(<name> <part>...): the unit tests <part>_test share the program <name>.
function(tenure_test_unit name)
  if(TENURE_UNITS)
    _tenure_test_program(${name} unit)
    foreach(part IN LISTS ARGN)
      add_executable(${part}_test ALIAS ${name})
    endforeach()
  endif()
endfunction()

# tenure_test(<name> SOURCES a_test.cc ... DEPS x y LABELS unit): tests in the program of
# their unit, or else in the program <name>.
function(tenure_test name)
  cmake_parse_arguments(ARG "" "LABELS" "SOURCES;DEPS" ${ARGN})
  if(TARGET ${name})
    get_target_property(name ${name} ALIASED_TARGET)
  else()
    _tenure_test_program(${name} ${ARG_LABELS})
  endif()
  tenure_sources(${name} ${ARG_SOURCES})
  target_link_libraries(${name} PRIVATE ${ARG_DEPS})
endfunction()

# tenure_relabel_tests(<program> <filter> <label>): the tests that match the GoogleTest
# filter run under this label instead of the program's. Once for a program.
function(tenure_relabel_tests program filter label)
  # The caller's GTEST_FILTER still counts. If that excludes tests, it must end with a colon.
  set_tests_properties(${program} PROPERTIES
    ENVIRONMENT_MODIFICATION "GTEST_FILTER=string_append:-:${filter}")
  _tenure_add_test(${program}_${label} ${program} ${label} "--gtest_filter=${filter}")
endfunction()
