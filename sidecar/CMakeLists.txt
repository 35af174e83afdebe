# In the direction of the dependencies, one part on each line.
foreach(folder
    support/base support/os support/yaml support/cron support/http
    core/authority core/group core/status core/work
    config
    kubernetes/access kubernetes/kube kubernetes/cluster
    daemon/coordinator daemon/report daemon/server daemon/telemetry daemon
    exec exec/fence exec/probe exec/steps
    manifests/workload manifests/inject manifests/check
    admin
    cli)
  add_subdirectory(${folder})
endforeach()

# The release is built small; what runs with each event of a watch is built fast, with the
# rest of its unit.
foreach(folder base os authority group http coordinator kube)
  get_target_property(_target tenure::${folder} ALIASED_TARGET)
  target_compile_options(${_target} PRIVATE $<$<CONFIG:Release>:-O2>)
endforeach()
