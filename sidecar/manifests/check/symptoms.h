// The findings about hazards, and about what the cluster's state shows: refused
// or stuck pods, unguarded copies, stalled rollouts and
// Services without endpoints.
//
// Thread safety: pure functions.
#ifndef TENURE_CHECK_SYMPTOMS_H_
#define TENURE_CHECK_SYMPTOMS_H_

#include <vector>

#include "sidecar/manifests/check/facts.h"
#include "sidecar/manifests/check/report.h"
#include "sidecar/manifests/check/workload.h"
#include "sidecar/manifests/workload/hazard.h"

namespace tenure::check {

// An accepted hazard is a note.
Finding FindingOf(const Workload& workload, const workload::Hazard& hazard);

// Those that need more than one object's manifest.
std::vector<Finding> FindSymptoms(const Facts& facts);

}  // namespace tenure::check

#endif  // TENURE_CHECK_SYMPTOMS_H_
