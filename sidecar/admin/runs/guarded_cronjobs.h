// GuardedCronJobs: the CronJobs of one namespace that use Tenure, and the names
// of its other CronJobs and Jobs. A Lease knows nothing of their schedules, or
// of a pod that never started.
//
// A *subject* is the name of a lease, GROUP/KEY, or GROUP/ for a whole group.
//
// Thread safety: one thread. AddCronJob may read zone files.
#ifndef TENURE_ADMIN_RUNS_GUARDED_CRONJOBS_H_
#define TENURE_ADMIN_RUNS_GUARDED_CRONJOBS_H_

#include <map>
#include <nlohmann/json_fwd.hpp>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "sidecar/admin/runs/cronjob_verdict.h"
#include "sidecar/admin/runs/job_summary.h"
#include "sidecar/support/base/instant.h"

namespace tenure::admin {

class GuardedCronJobs {
 public:
  using Names = std::set<std::string>;

  // These accept any such object. REQUIRES: a Job comes after its CronJob.
  void AddCronJob(const nlohmann::json& object, WallTime now);
  void AddJob(const nlohmann::json& object);
  bool empty() const { return cronjobs_.empty(); }

  // Each other namespace in which a CronJob has its Leases, with that CronJob.
  const std::set<std::pair<std::string, std::string>>& elsewhere() const {
    return elsewhere_;
  }
  void AddFromElsewhere(const std::string& name) { created_.try_emplace(name); }

  // By subject, the CronJobs whose manifests name it.
  const std::map<std::string, Names>& users() const { return users_; }
  // Of any CronJob, guarded or not. Nothing if there is none of that name.
  std::optional<WallTime> CreationOf(const std::string& name) const;
  // If the run is that of a listed Job without a CronJob: until when that Job
  // may be expected to retry.
  std::optional<WallTime> OneOffRetriesUntil(const PastRun& run) const;

  // Adds the run to the guarded CronJob whose pod did it, and returns its name.
  // Returns "" if there is none.
  std::string Claim(const PastRun& run);
  // REQUIRES: `name` is a guarded CronJob.
  JobSummary& RowOf(const std::string& name) {
    return cronjobs_.at(name).summary;
  }

  // `complete`: no list was forbidden. It uses the CronJobs up.
  void Summarize(bool complete, WallTime now, const OnJob& on_job);

 private:
  // The name of the listed Job whose pod did the run, or "".
  std::string JobOf(const PastRun& run) const;

  std::map<std::string, CronJobHistory> cronjobs_;
  std::map<std::string, WallTime> created_;
  std::map<std::string, std::string> owner_of_job_;
  std::map<std::string, WallTime> one_offs_;
  std::map<std::string, Names> users_;
  std::set<std::pair<std::string, std::string>> elsewhere_;
};

}  // namespace tenure::admin

#endif  // TENURE_ADMIN_RUNS_GUARDED_CRONJOBS_H_
