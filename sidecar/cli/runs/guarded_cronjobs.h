// GuardedCronJobs: the CronJobs of one namespace that use Tenure. A Lease knows
// nothing of their schedules, or of a pod that never started.
//
// Thread safety: one thread. AddCronJob may read zone files.
#ifndef TENURE_CLI_RUNS_GUARDED_CRONJOBS_H_
#define TENURE_CLI_RUNS_GUARDED_CRONJOBS_H_

#include <map>
#include <nlohmann/json_fwd.hpp>
#include <set>
#include <string>
#include <vector>

#include "sidecar/base/instant.h"
#include "sidecar/cli/runs/cronjob_verdict.h"
#include "sidecar/cli/runs/job_summary.h"

namespace tenure::cli {

class GuardedCronJobs {
 public:
  // These accept any such object. REQUIRES: a Job comes after its CronJob.
  void AddCronJob(const nlohmann::json& object, WallTime now);
  void AddJob(const nlohmann::json& object);
  bool empty() const { return cronjobs_.empty(); }

  // Takes the runs that belong to a CronJob out of `recorded`. Returns whether
  // a CronJob uses its lease or key.
  bool Claim(JobSummary* recorded);

  std::vector<JobSummary> Summarize(WallTime now) const;

 private:
  // Returns whether a CronJob's pod did the run, and adds that to `owners`.
  bool ClaimByPod(const PastRun& run, std::set<std::string>* owners);

  std::map<std::string, CronJobHistory> cronjobs_;
  std::map<std::string, std::string> owner_of_job_;
  // By the name of a lease, or by GROUP/KEY.
  std::map<std::string, std::set<std::string>> users_;
};

}  // namespace tenure::cli

#endif  // TENURE_CLI_RUNS_GUARDED_CRONJOBS_H_
