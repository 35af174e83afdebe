// PodRequest: a pod's annotations, read and checked.
//
// Thread safety: values and pure functions.
#ifndef TENURE_WORKLOAD_REQUEST_H_
#define TENURE_WORKLOAD_REQUEST_H_

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "sidecar/manifests/workload/process.h"
#include "sidecar/support/base/error.h"
#include "sidecar/support/yaml/node.h"

namespace tenure::workload {

using yaml::Node;

struct ExecRequest {
  std::vector<std::string> flags;
  std::vector<std::string> command;  // for a container that has none
  bool direct = false;               // it holds a lease without the sidecar
  bool needs_token = false;          // it is direct, without --kubeconfig
  bool shards = false;               // it has --shards
  bool scheduled = false;            // it has --schedule
  bool names_leases = false;  // `flags` begins with an added --lease and value
};

struct PodRequest {
  // The values by name, without the prefix. In `exec` and `control`, "true" is
  // replaced by the container that it means. With a group, `control` is set.
  std::map<std::string, std::string> annotations;

  std::vector<std::string> sidecar_arguments;
  std::map<std::string, ExecRequest> exec;  // by container
  std::set<std::string> controllers;        // named by `exec` or `control`
  std::int64_t probe_port = 0;              // of the sidecar
  std::int64_t grace_seconds = 30;          // of the pod
  bool wrap_probes = true;
  bool standby_ready = false;      // readiness probes are wrapped too
  bool trial = false;              // the sidecar is told the pod's revision
  std::set<std::string> on_trial;  // the containers that take part in trials
  std::string user = "65532";      // or "auto"
  Node resources;

  // The sidecar first, then each `tenure exec`, as they will run.
  std::vector<Process> processes;

  // Whether there is a `tenure exec`, and each has a schedule.
  bool OnlySchedules() const;
  // The annotation with the flags of one of `processes`.
  std::string FlagsAnnotation(const Process& process) const;
};

// `pod` is a pod or pod template; `kind` is that of the object that has it.
// Returns nothing if it asks for neither a lease nor a group. An error begins
// with the path of the field within `pod`. A request that could never start is
// an error.
Result<std::optional<PodRequest>> ReadRequest(const Node& pod,
                                              std::string_view kind);

}  // namespace tenure::workload

#endif  // TENURE_WORKLOAD_REQUEST_H_
