// GuardedCronJobs: the CronJobs of one namespace that use Tenure. A Lease knows
// nothing of their schedules, or of a pod that never started.
//
// Thread safety: one thread. AddCronJob may read zone files.
#ifndef TENURE_CLI_RUNS_GUARDED_CRONJOBS_H_
#define TENURE_CLI_RUNS_GUARDED_CRONJOBS_H_

#include <chrono>
#include <map>
#include <nlohmann/json_fwd.hpp>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "sidecar/base/instant.h"
#include "sidecar/cli/runs/job_summary.h"
#include "sidecar/cron/schedule.h"

namespace tenure::cli {

class GuardedCronJobs {
 public:
  // These accept any such object. REQUIRES: a Job comes after its CronJob.
  void AddCronJob(const nlohmann::json& object);
  void AddJob(const nlohmann::json& object);
  bool empty() const { return cronjobs_.empty(); }

  // Takes the runs that belong to a CronJob out of `recorded`.
  void Claim(JobSummary* recorded);

  std::vector<JobSummary> Summarize(WallTime now) const;

 private:
  struct Job {
    std::optional<PastRun> result;
    bool ready = false;
    std::set<PastRun::Outcome> recorded;  // by its pods, on a Lease
  };
  struct CronJob {
    JobSummary Summarize(WallTime now) const;
    void JudgeTimes(WallTime now, JobSummary* job) const;

    JobSummary summary;
    cron::Schedule schedule;
    WallTime created;
    std::optional<WallTime> last_scheduled;
    std::optional<WallTime> last_completed;
    std::chrono::seconds active_deadline{0};
    std::map<std::string, Job> jobs;
  };

  // Returns whether a CronJob's pod did the run, and adds that to `owners`.
  bool ClaimByPod(const PastRun& run, std::set<std::string>* owners);

  std::map<std::string, CronJob> cronjobs_;
  std::map<std::string, std::string> owner_of_job_;
  // By the name of a lease, or by GROUP/KEY.
  std::map<std::string, std::set<std::string>> users_;
};

}  // namespace tenure::cli

#endif  // TENURE_CLI_RUNS_GUARDED_CRONJOBS_H_
