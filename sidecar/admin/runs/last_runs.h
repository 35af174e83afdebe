// LastRuns: when a lease, a key or a schedule last succeeded and failed, for
// the alerts that expect a success within some time.
//
// Thread safety: values and pure functions.
#ifndef TENURE_ADMIN_RUNS_LAST_RUNS_H_
#define TENURE_ADMIN_RUNS_LAST_RUNS_H_

#include <cstddef>
#include <optional>
#include <string>
#include <vector>

#include "sidecar/admin/group_listing.h"
#include "sidecar/admin/runs/job_summary.h"
#include "sidecar/admin/runs/public_keys.h"
#include "sidecar/core/group/key_runs.h"
#include "sidecar/support/base/instant.h"

namespace tenure::admin {

inline constexpr std::size_t kMostPatternsOfGroup = 128;

struct LastRuns {
  std::string name;  // the lease, or GROUP.runs
  std::string key;   // or a KeyPattern; empty: of a lease
  std::optional<WallTime> success;
  std::optional<WallTime> failure;
  std::optional<WallTime> overdue;  // of a schedule that is not paused
};

// REQUIRES: `lease` has its runs in the order of the Lease.
LastRuns LastRunsOfLease(const JobSummary& lease);

// Keys that are neither `shown` nor schedules are joined by KeyPattern. Beyond
// kMostPatternsOfGroup, those that have not run for longest are left out.
std::vector<LastRuns> LastRunsOfGroup(const std::string& name_space,
                                      const std::string& name,
                                      const ListedGroup& listed,
                                      const group::RunRecords& runs,
                                      const ShownKeys& shown);

}  // namespace tenure::admin

#endif  // TENURE_ADMIN_RUNS_LAST_RUNS_H_
