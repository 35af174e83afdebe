// LeaseJobs: the jobs that the Leases of one namespace record.
//
// Thread safety: one thread. Summarize may read zone files.
#ifndef TENURE_CLI_RUNS_LEASE_JOBS_H_
#define TENURE_CLI_RUNS_LEASE_JOBS_H_

#include <map>
#include <nlohmann/json_fwd.hpp>
#include <string>
#include <vector>

#include "sidecar/base/instant.h"
#include "sidecar/cli/group_listing.h"
#include "sidecar/cli/runs/job_summary.h"
#include "sidecar/cli/runs/last_runs.h"
#include "sidecar/group/key_runs.h"
#include "sidecar/status/attempts.h"

namespace tenure::cli {

class LeaseJobs {
 public:
  // Accepts any Lease.
  void Add(const nlohmann::json& lease, WallTime now);

  // Schedules are judged. The other summaries still need JudgeRuns, because
  // their runs may belong to a CronJob, and those of leases may have no run.
  std::vector<JobSummary> Summarize(WallTime now) const;
  std::vector<LastRuns> ListLastRuns() const;

 private:
  struct Group {
    ListedGroup listed;
    group::RunRecords runs;
    status::Attempts attempts;
  };

  std::map<std::string, Group> groups_;
  std::vector<JobSummary> leases_;
};

}  // namespace tenure::cli

#endif  // TENURE_CLI_RUNS_LEASE_JOBS_H_
