// Whether the processes of a pod can start, decided by the code that they run.
//
// Thread safety: pure functions.
#ifndef TENURE_WORKLOAD_START_CHECK_H_
#define TENURE_WORKLOAD_START_CHECK_H_

#include <optional>
#include <span>
#include <string>
#include <vector>

#include "sidecar/manifests/workload/hazard.h"
#include "sidecar/manifests/workload/process.h"
#include "sidecar/support/yaml/node.h"

namespace tenure::workload {

struct StartProblem {
  const Process* process;  // one of those that were checked
  std::string message;
};

// The first problem that is certain. Values that the manifest does not show are
// assumed to be right.
std::optional<StartProblem> FindStartProblem(std::span<const Process> processes,
                                             const yaml::Node& pod);

// Problems that are not certain, because they depend on what the image sets or
// listens on.
std::vector<Hazard> FindStartHazards(std::span<const Process> processes,
                                     const yaml::Node& pod);

// An init container that comes before the injected one that it needs, as after
// a Kustomize patch. `processes` are those of the injected `pod`.
std::optional<StartProblem> FindOrderProblem(std::span<const Process> processes,
                                             const yaml::Node& pod);

}  // namespace tenure::workload

#endif  // TENURE_WORKLOAD_START_CHECK_H_
