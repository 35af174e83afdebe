// Work that runs without the lease although its pod asks for one.
//
// Thread safety: pure functions.
#ifndef TENURE_WORKLOAD_UNGUARDED_WORK_H_
#define TENURE_WORKLOAD_UNGUARDED_WORK_H_

#include <span>
#include <string>
#include <vector>

#include "sidecar/manifests/workload/hazard.h"
#include "sidecar/manifests/workload/process.h"
#include "sidecar/support/yaml/node.h"

namespace tenure::workload {

// Injection replaces `exec: "true"` by a name. If that was a guess, this
// annotation keeps the name for `tenure check`. Its prefix differs from the
// others', because the policies of earlier charts refuse unknown ones.
inline constexpr char kGuessAnnotation[] =
    "inject.tenure.dev/guessed-container";

// The container that "true" means. REQUIRES: the pod has one.
const yaml::Node& DefaultContainer(const yaml::Node& pod);

// The container that tenure.dev/exec guards only by a guess, or "".
std::string GuessedContainer(const yaml::Node& pod);

// `pod` may have any shape.
std::vector<Hazard> FindUnguardedWork(const yaml::Node& pod,
                                      std::span<const Process> processes);

}  // namespace tenure::workload

#endif  // TENURE_WORKLOAD_UNGUARDED_WORK_H_
