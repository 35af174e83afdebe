// The hazards of a pod's declared schedules.
//
// Thread safety: as cron::Schedule::Parse.
#ifndef TENURE_WORKLOAD_SCHEDULES_H_
#define TENURE_WORKLOAD_SCHEDULES_H_

#include <vector>

#include "sidecar/manifests/workload/hazard.h"
#include "sidecar/manifests/workload/subject.h"

namespace tenure::workload {

// The fields are paths within the pod.
std::vector<Hazard> FindScheduleHazards(const Subject& subject);

}  // namespace tenure::workload

#endif  // TENURE_WORKLOAD_SCHEDULES_H_
