// FailureHistory: the last failed attempts of each schedule, over all readings
// of a monitor. The record of a frequent job covers only minutes.
//
// A failure counts once a success has followed it. Until then the job may
// still end without its work, which has an alert of its own.
//
// Thread safety: one thread.
#ifndef TENURE_ADMIN_RUNS_FAILURE_HISTORY_H_
#define TENURE_ADMIN_RUNS_FAILURE_HISTORY_H_

#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "sidecar/admin/runs/job_summary.h"
#include "sidecar/support/base/instant.h"

namespace tenure::admin {

class FailureHistory {
 public:
  // Forgets the schedules that are not among `jobs`.
  void Update(const std::vector<JobSummary>& jobs);
  std::optional<WallTime> ThirdNewest(const JobSummary& job) const;

 private:
  std::map<std::string, std::set<WallTime>> failures_;  // at most three each
};

}  // namespace tenure::admin

#endif  // TENURE_ADMIN_RUNS_FAILURE_HISTORY_H_
