// Wraps a container's probes in `tenure probe`, so that they pass while its
// command waits for the lease and run the original check afterwards.
//
// Thread safety: pure functions.
#ifndef TENURE_INJECT_PROBES_H_
#define TENURE_INJECT_PROBES_H_

#include <array>
#include <string>

#include "sidecar/manifests/workload/request.h"
#include "sidecar/support/base/error.h"
#include "sidecar/support/yaml/node.h"

namespace tenure::inject {

using yaml::Node;

// Whether the container takes part in trials. It then gets the variables of
// base/trial_variable.h and a readiness probe.
bool IsOnTrial(const Node& container, const workload::PodRequest& request);

// Whether the container has a probe that is to be wrapped and is not yet.
bool HasProbeToWrap(const Node& container, const workload::PodRequest& request);

// The variables that describe the container's probes and hook to `tenure exec`.
// REQUIRES: the probes are wrapped.
struct TrialVariable {
  const char* name;
  std::string value;  // "": the container does not get it
};
std::array<TrialVariable, 3> TrialVariablesOf(const Node& container);

// The file in which `tenure exec` tells the probes whether the command runs.
std::string ProbeStatePath(const Node& container);

// An error begins with the path of the field within `container`.
Result<void> WrapProbes(const workload::PodRequest& request, Node* container);

}  // namespace tenure::inject

#endif  // TENURE_INJECT_PROBES_H_
