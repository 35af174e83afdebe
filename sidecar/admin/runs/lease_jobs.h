// LeaseJobs: the jobs that the Leases of one namespace record.
//
// Thread safety: one thread. Summarize may read zone files.
#ifndef TENURE_ADMIN_RUNS_LEASE_JOBS_H_
#define TENURE_ADMIN_RUNS_LEASE_JOBS_H_

#include <deque>
#include <map>
#include <nlohmann/json_fwd.hpp>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "sidecar/admin/group_listing.h"
#include "sidecar/admin/runs/job_summary.h"
#include "sidecar/admin/runs/last_runs.h"
#include "sidecar/admin/runs/public_keys.h"
#include "sidecar/core/group/key_runs.h"
#include "sidecar/core/status/attempts.h"
#include "sidecar/support/base/instant.h"

namespace tenure::admin {

// An annotation of this prefix and a CronJob's name says that the CronJob was
// deleted on purpose, and has the time of its last run. Unlike a deletion of
// the Lease, it lowers no generation and lets no completed run repeat.
inline constexpr char kRetiredPrefix[] = "retired.tenure.dev/";

class LeaseJobs {
 public:
  // Accepts any Lease.
  void Add(const nlohmann::json& lease, WallTime now);

  // Schedules are judged. The other summaries still need JudgeRuns, because
  // their runs may belong to a CronJob, and those of leases may have no run.
  // A group's schedules come before its keys. It uses the Leases up.
  void Summarize(WallTime now, const OnJob& on_job);
  // REQUIRES: Summarize has not been called.
  std::vector<LastRuns> TakeLastRuns(const std::string& name_space,
                                     const ShownKeys& shown);

  // Whether the pod of a Job seems to have recorded a run.
  bool has_runs_of_jobs() const { return has_runs_of_jobs_; }
  // By any Lease; 1970 if it is not retired.
  WallTime RetiredAt(const std::string& cronjob) const;

 private:
  struct Group {
    ListedGroup listed;
    group::RunRecords runs;
    status::Attempts attempts;
  };

  // Its text needs a third of the memory of its summary.
  struct PlainLease {
    std::string name;
    std::string document;
    std::optional<WallTime> paused_since;
  };

  static JobSummary SummarizeLease(const PlainLease& lease, WallTime now);
  void NoteRetirements(const nlohmann::json& annotations);
  void NotePod(std::string_view pod);

  std::map<std::string, Group> groups_;
  std::deque<PlainLease> leases_;
  std::vector<LastRuns> last_runs_;  // of `leases_`
  std::vector<std::string> undecodable_;
  std::map<std::string, WallTime> retired_;
  bool has_runs_of_jobs_ = false;
};

}  // namespace tenure::admin

#endif  // TENURE_ADMIN_RUNS_LEASE_JOBS_H_
