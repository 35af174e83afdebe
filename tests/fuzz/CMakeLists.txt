set(_targets attempts_target.cc core_oracle.cc core_target.cc http_target.cc kube_targets.cc
             grant_response_target.cc group_targets.cc lease_notes_target.cc
             member_oracle.cc member_target.cc
             inject_target.cc job_targets.cc postgres_target.cc probe_target.cc
             selector_target.cc text_targets.cc workload_target.cc
             "${PROJECT_SOURCE_DIR}/lab/api_server/selector.cc")

if(NOT TENURE_FUZZ)
  # Every input that is kept, also without clang.
  tenure_test(corpus_test SOURCES corpus_test.cc ${_targets}
    DEPS tenure::config tenure::exec tenure::inject tenure::kube tenure::server
         tenure::check tenure::fence tenure::probe nlohmann_json::nlohmann_json
    LABELS unit)
  return()
endif()

# Only what the targets reach is compiled with clang.
set(_subjects)
foreach(_library base os yaml cron authority group status config workload inject)
  get_target_property(_sources tenure_${_library} TENURE_SOURCES)
  list(APPEND _subjects ${_sources})
endforeach()
list(FILTER _subjects EXCLUDE REGEX "/build_info\\.cc$")  # it needs its own folder's definitions
set(_more
  daemon/server/documents.cc daemon/server/grant_parameters.cc daemon/server/route_parameters.cc
  daemon/server/route_table.cc daemon/server/routes.cc exec/fence/postgres_options.cc
  exec/group/grant_response.cc exec/probe/grpc_health.cc exec/probe/probe_check.cc
  exec/process/run_outcome.cc kubernetes/access/credential_text.cc kubernetes/access/kubeconfig.cc
  kubernetes/access/status_message.cc kubernetes/access/yaml_values.cc
  kubernetes/kube/attempts_codec.cc kubernetes/kube/group_codec.cc kubernetes/kube/job_codec.cc
  kubernetes/kube/lease_codec.cc kubernetes/kube/socks_handshake.cc kubernetes/kube/watch_decoder.cc
  manifests/check/json_path.cc manifests/check/obstacle.cc manifests/check/pod_trial.cc
  manifests/check/shared_settings.cc manifests/check/workload.cc support/http/accept_header.cc
  support/http/json.cc support/http/message.cc support/http/query.cc support/http/request_parser.cc
  support/http/request_target.cc)
list(TRANSFORM _more PREPEND "${PROJECT_SOURCE_DIR}/sidecar/")
add_library(tenure_fuzz STATIC EXCLUDE_FROM_ALL ${_subjects} ${_more} ${_targets})
target_link_libraries(tenure_fuzz PUBLIC tenure::flags
  PRIVATE tenure_dep_asio tenure_dep_cctz CLI11::CLI11 nlohmann_json::nlohmann_json yaml-cpp)

add_custom_target(fuzz_targets)
function(tenure_fuzz_target name function)
  add_executable(${name}_fuzz EXCLUDE_FROM_ALL fuzz_main.cc)
  target_link_libraries(${name}_fuzz PRIVATE tenure_fuzz)
  target_compile_definitions(${name}_fuzz PRIVATE
    TENURE_FUZZ_TARGET=${function})
  target_link_options(${name}_fuzz PRIVATE -fsanitize=fuzzer)
  add_dependencies(fuzz_targets ${name}_fuzz)
endfunction()
tenure_fuzz_target(lease_codec LeaseCodec)
tenure_fuzz_target(lease_notes LeaseNotes)
tenure_fuzz_target(group_codec GroupCodec)
tenure_fuzz_target(job_codec JobCodec)
tenure_fuzz_target(cron_schedule CronSchedule)
tenure_fuzz_target(grant_query GrantQuery)
tenure_fuzz_target(micro_time MicroTime)
tenure_fuzz_target(watch_stream WatchStream)
tenure_fuzz_target(socks_reply SocksReply)
tenure_fuzz_target(kubeconfig KubeconfigFile)
tenure_fuzz_target(config_file ConfigFile)
tenure_fuzz_target(manifests Manifests)
tenure_fuzz_target(label_selector LabelSelector)
tenure_fuzz_target(duration_text DurationText)
tenure_fuzz_target(wrapped_probe WrappedProbeInput)
tenure_fuzz_target(local_http LocalHttp)
tenure_fuzz_target(checked_workload CheckedWorkload)
tenure_fuzz_target(core Core)
tenure_fuzz_target(member GroupMember)
tenure_fuzz_target(grant_response GrantResponseText)
tenure_fuzz_target(attempts AttemptsAnnotation)
tenure_fuzz_target(enclosing EnclosingExecs)
tenure_fuzz_target(postgres_options PostgresOptionsText)
