// Jobs with several pods, which would skip or repeat their work.
//
// Thread safety: pure functions.
#ifndef TENURE_WORKLOAD_COMPLETIONS_H_
#define TENURE_WORKLOAD_COMPLETIONS_H_

#include <optional>
#include <span>
#include <string_view>

#include "sidecar/manifests/workload/hazard.h"
#include "sidecar/manifests/workload/process.h"
#include "sidecar/manifests/workload/subject.h"
#include "sidecar/support/yaml/node.h"

namespace tenure::workload {

// `exec --once` would run one completion and skip the others. The chart's
// policy tenure-once makes the same check. `object` has the pod template at
// `template_path`, and the hazard's field is a path within `object`.
std::optional<Hazard> FindSharedRunId(const yaml::Node& object,
                                      std::string_view template_path,
                                      std::span<const Process> processes);

// Each pod of an asking Job would repeat the work, or would skip it for the pod
// that it replaces. The field is a path within the object.
std::optional<Hazard> FindParallelAskingJob(const Subject& subject);

}  // namespace tenure::workload

#endif  // TENURE_WORKLOAD_COMPLETIONS_H_
