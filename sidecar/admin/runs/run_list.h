// Runs and attempts as `tenure runs` shows them.
//
// Thread safety: pure functions.
#ifndef TENURE_ADMIN_RUNS_RUN_LIST_H_
#define TENURE_ADMIN_RUNS_RUN_LIST_H_

#include <optional>
#include <string>
#include <vector>

#include "sidecar/admin/runs/job_list.h"
#include "sidecar/core/authority/kernel/lease_record.h"
#include "sidecar/core/authority/run_id.h"
#include "sidecar/core/group/api.h"
#include "sidecar/core/group/names.h"
#include "sidecar/core/status/attempts.h"
#include "sidecar/core/status/lease_status.h"
#include "sidecar/support/base/instant.h"

namespace tenure::admin {

struct RunHistory {
  struct Run {
    FinishedRun run;
    std::string key;  // empty: under a lease
  };
  struct Attempt {
    status::Attempt attempt;
    bool running = false;
    bool lost = false;  // it ended after it had lost its lock
    // Its run has succeeded, but that is too long ago to be listed.
    bool done_earlier = false;
  };

  // The newest first.
  std::vector<Run> runs;
  std::vector<Attempt> attempts;
  // Of one key: its newest success that is recorded only as a digest.
  std::optional<WallTime> earlier_success;
  std::vector<ListedJob> jobs;
};

// A start counts as running while its pod still has its grant. That is a
// hint: `now` is not the holder's clock.
RunHistory ListRuns(const LeaseRecord& lease, WallTime now);
RunHistory ListRuns(const status::LeaseStatus& lease);
// `members` has the Leases of the group's members and locks.
RunHistory ListRuns(const group::RunRecords& runs, status::Attempts attempts,
                    const std::vector<group::Object>& members,
                    const group::Names& names, WallTime now);

// "gave up: its caller stopped waiting"
std::string AttemptText(const RunHistory::Attempt& attempt);

// A table of the runs, then one of the attempts. Empty if there is neither.
std::string RunTables(const RunHistory& list);
// {"runs": [...], "attempts": [...], "jobs": [...]}, the last two only if there
// are any.
std::string RunsJson(const RunHistory& list);

// Empty if a run succeeded at most `within` before `now`.
std::string WhyOverdue(const RunHistory& list, Duration within, WallTime now);

}  // namespace tenure::admin

#endif  // TENURE_ADMIN_RUNS_RUN_LIST_H_
