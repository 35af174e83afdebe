// What a leader on trial needs of its Deployment, StatefulSet or DaemonSet.
// `tenure inject` supplies it, and `tenure check` reports its lack.
//
// Shard workers need none of it: all of them work, and a new one is unready
// until its proof.
//
// Thread safety: pure functions.
#ifndef TENURE_WORKLOAD_TRIAL_NEEDS_H_
#define TENURE_WORKLOAD_TRIAL_NEEDS_H_

#include <cstdint>
#include <vector>

#include "sidecar/manifests/workload/hazard.h"
#include "sidecar/manifests/workload/subject.h"

namespace tenure::workload {

// None for other kinds of workloads.
std::vector<Guarded> LeadersOnTrial(const Subject& subject);

// Whether the container is ready only while its command runs, even on trial.
bool IsUnreadyOnStandby(const Guarded& guarded);

// The fields that are too low or missing; 0 and false stand for the others.
struct TrialNeeds {
  std::int64_t min_ready_seconds = 0;
  std::int64_t progress_deadline_seconds = 0;
  bool anti_affinity = false;
};
TrialNeeds UnmetTrialNeeds(const Subject& subject);

// The fields are paths within the object.
std::vector<Hazard> FindTrialHazards(const Subject& subject);

}  // namespace tenure::workload

#endif  // TENURE_WORKLOAD_TRIAL_NEEDS_H_
