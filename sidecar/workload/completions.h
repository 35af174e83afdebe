// Jobs in which `exec --once` would run one completion and skip the others.
// The chart's policy tenure-once makes the same check at admission.
//
// Thread safety: pure functions.
#ifndef TENURE_WORKLOAD_COMPLETIONS_H_
#define TENURE_WORKLOAD_COMPLETIONS_H_

#include <span>

#include "sidecar/workload/process.h"
#include "sidecar/yaml/node.h"

namespace tenure::workload {

// `job` is the mapping that holds the template `pod`.
bool CompletionsShareRunId(const yaml::Node& job, const yaml::Node& pod,
                           std::span<const Process> processes);

}  // namespace tenure::workload

#endif  // TENURE_WORKLOAD_COMPLETIONS_H_
