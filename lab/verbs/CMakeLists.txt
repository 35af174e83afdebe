tenure_library(verbs
  SOURCES dev_file.cc dev_verb.cc drill_parts.cc drill_verb.cc
          plan_verb.cc version_file.cc
  DEPS tenure::api_server tenure::config tenure::drill tenure::planning)

add_executable(tenure-lab main.cc)
target_link_libraries(tenure-lab PRIVATE tenure::verbs tenure_no_plugins)
# Where `tenure` looks for it first.
set_target_properties(tenure-lab PROPERTIES
  RUNTIME_OUTPUT_DIRECTORY "$<TARGET_FILE_DIR:tenure>")
add_dependencies(tenure tenure-lab)
