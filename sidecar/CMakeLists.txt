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
