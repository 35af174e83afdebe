// Run ids with which a job is skipped, refused or repeated.
//
// Thread safety: pure functions.
#ifndef TENURE_WORKLOAD_RUN_IDS_H_
#define TENURE_WORKLOAD_RUN_IDS_H_

#include <vector>

#include "sidecar/manifests/workload/hazard.h"
#include "sidecar/manifests/workload/subject.h"

namespace tenure::workload {

// The fields are paths within the pod.
std::vector<Hazard> FindRunIdHazards(const Subject& subject);

}  // namespace tenure::workload

#endif  // TENURE_WORKLOAD_RUN_IDS_H_
