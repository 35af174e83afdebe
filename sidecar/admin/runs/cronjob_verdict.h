// CronJobHistory: what the API server shows of one CronJob, and the verdict on
// it. docs/operations/monitoring.md states the rules.
//
// Kubernetes deletes finished Jobs, and then keeps only the time of the last
// completion. A missing Job therefore proves neither success nor failure.
//
// Thread safety: values and pure functions.
#ifndef TENURE_ADMIN_RUNS_CRONJOB_VERDICT_H_
#define TENURE_ADMIN_RUNS_CRONJOB_VERDICT_H_

#include <chrono>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "sidecar/admin/runs/job_summary.h"
#include "sidecar/support/base/instant.h"
#include "sidecar/support/cron/schedule.h"

namespace tenure::admin {

// Kubernetes creates a Job, creates its first pod and notes its end within
// this time.
inline constexpr std::chrono::minutes kControllerLag{1};
// The Job controller waits at most ten minutes before a retry.
inline constexpr std::chrono::minutes kLongestJobBackOff{15};

// A Kubernetes Job.
struct BatchJob {
  enum class Pods {
    kNone,     // they have ended, or cannot be created
    kWaiting,  // none is ready, or the Job is suspended in a queue
    kStopping,
    kReady,
  };

  std::string name;
  WallTime created;
  WallTime started;
  WallTime changed;  // its status
  Pods pods = Pods::kNone;
  bool has_failed_pod = false;
  // A failure is certain before the Job has ended.
  std::optional<PastRun> result;
  std::optional<WallTime> ended;
  std::vector<PastRun> recorded;  // by its pods, on a Lease
};

struct CronJobHistory {
  // Its `runs` are those whose Job is not listed.
  JobSummary summary;
  cron::Schedule schedule;
  std::string unreadable;  // why `schedule` could not be read
  WallTime created;
  std::optional<WallTime> last_scheduled;
  std::optional<WallTime> last_completed;
  std::chrono::seconds active_deadline{0};
  bool indexed = false;
  bool active = false;                   // its status lists an unfinished Job
  std::map<std::string, BatchJob> jobs;  // by name
};

JobSummary JudgeCronJob(const CronJobHistory& history, WallTime now);

}  // namespace tenure::admin

#endif  // TENURE_ADMIN_RUNS_CRONJOB_VERDICT_H_
