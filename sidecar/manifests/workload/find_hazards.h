// Finds the hazards that one workload has by itself. neighbors.h has those that
// involve other objects.
//
// Thread safety: pure function.
#ifndef TENURE_WORKLOAD_FIND_HAZARDS_H_
#define TENURE_WORKLOAD_FIND_HAZARDS_H_

#include <vector>

#include "sidecar/manifests/workload/hazard.h"
#include "sidecar/manifests/workload/subject.h"

namespace tenure::workload {

// Includes the accepted ones. The fields are paths within the object.
std::vector<Hazard> FindHazards(const Subject& subject);

}  // namespace tenure::workload

#endif  // TENURE_WORKLOAD_FIND_HAZARDS_H_
