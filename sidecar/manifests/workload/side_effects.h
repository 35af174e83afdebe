// How the injected containers and mounts conflict with a pod's own settings.
//
// Thread safety: pure functions.
#ifndef TENURE_WORKLOAD_SIDE_EFFECTS_H_
#define TENURE_WORKLOAD_SIDE_EFFECTS_H_

#include <vector>

#include "sidecar/manifests/workload/hazard.h"
#include "sidecar/manifests/workload/subject.h"
#include "sidecar/support/yaml/node.h"

namespace tenure::workload {

// In most images /var/run is a link to /run, and the runtime may mount a volume
// there after Tenure's, which it then hides. A deeper path is always mounted
// later. So a container with such a volume needs each of Tenure's mounts again
// below /var/run. Returns those that it lacks.
std::vector<yaml::Node> MissingMountsBelowVarRun(const yaml::Node& container);

// The fields are paths within the pod.
std::vector<Hazard> FindSideEffects(const Subject& subject);

}  // namespace tenure::workload

#endif  // TENURE_WORKLOAD_SIDE_EFFECTS_H_
