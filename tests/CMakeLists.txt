find_package(GTest REQUIRED)
# What the Python suites run.
add_custom_target(programs DEPENDS tenure)
# What `make test` runs.
add_custom_target(quick)
add_dependencies(quick programs)
foreach(ring unit golden exhaustive sim group_sim contract integration fuzz bench)
  if(EXISTS "${CMAKE_CURRENT_SOURCE_DIR}/${ring}/CMakeLists.txt")
    add_subdirectory(${ring})
  endif()
endforeach()
