# In the direction of the dependencies: base < authority < coordinator < adapters < daemon < cli.
foreach(folder base os yaml cron authority group http status work coordinator access kube report server telemetry
               config exec fence probe daemon workload inject check cli)
  add_subdirectory(${folder})
endforeach()

# The release is built small; only what runs with each event of a watch is built fast.
foreach(folder base os authority group http coordinator kube)
  target_compile_options(tenure_${folder} PRIVATE $<$<CONFIG:Release>:-O2>)
endforeach()
