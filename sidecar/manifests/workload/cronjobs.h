// CronJobs that would make each other skip their work.
//
// Thread safety: values and pure functions.
#ifndef TENURE_WORKLOAD_CRONJOBS_H_
#define TENURE_WORKLOAD_CRONJOBS_H_

#include <optional>
#include <string>
#include <vector>

#include "sidecar/manifests/workload/programs.h"
#include "sidecar/manifests/workload/subject.h"
#include "sidecar/support/cron/schedule.h"

namespace tenure::workload {

// A CronJob whose pods have a sidecar.
struct CronJobWork {
  // Whether its pods are told to skip at a firing of `other`, for a lease that
  // both use.
  bool LosesWorkTo(const CronJobWork& other) const;

  bool asks = false;       // it has no `tenure exec`, which would wait its turn
  std::string name_space;  // of the leases; "": the pod's own
  std::vector<std::string> leases;
  cron::Schedule schedule;
  std::vector<Program> programs;
};

// Returns nullopt for any other workload, or if the manifest hides its times.
std::optional<CronJobWork> CronJobWorkOf(const Subject& subject);

}  // namespace tenure::workload

#endif  // TENURE_WORKLOAD_CRONJOBS_H_
