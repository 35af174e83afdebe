// Jobs in which `exec --once` would run one completion and skip the others.
// The chart's policy tenure-once makes the same check at admission.
//
// Thread safety: pure functions.
#ifndef TENURE_WORKLOAD_COMPLETIONS_H_
#define TENURE_WORKLOAD_COMPLETIONS_H_

#include <optional>
#include <span>
#include <string_view>

#include "sidecar/workload/hazard.h"
#include "sidecar/workload/process.h"
#include "sidecar/yaml/node.h"

namespace tenure::workload {

// `object` has the pod template at `template_path`, and the hazard's field is a
// path within `object`. It is only a warning, because one step for all
// completions may be intended.
std::optional<Hazard> FindSharedRunId(const yaml::Node& object,
                                      std::string_view template_path,
                                      std::span<const Process> processes);

}  // namespace tenure::workload

#endif  // TENURE_WORKLOAD_COMPLETIONS_H_
