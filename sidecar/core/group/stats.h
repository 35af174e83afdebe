// What a group member reports to the metrics and the log. Values only.
#ifndef TENURE_GROUP_STATS_H_
#define TENURE_GROUP_STATS_H_

#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "sidecar/core/group/job_record.h"
#include "sidecar/support/base/instant.h"

namespace tenure::group {

// For metrics and readiness.
struct Stats {
  bool in_term = false;
  bool view_fresh = false;
  std::int64_t members = 0;
  std::int64_t records = 0;
  std::int64_t locks_held = 0;
  std::int64_t locks_waiting = 0;
  std::int64_t shards_held = 0;
  std::int64_t shards_free = 0;
  std::int64_t shards_failing = 0;  // held by this member
  std::int64_t shards_stalled = 0;  // draining here for over a minute
  std::int64_t workers = 0;
  std::int64_t offset_disagrees = 0;  // members with another generation offset
  Duration longest_wait{0};           // of the callers that wait now
  // The Leases of runs for which a live member has a ticket.
  std::vector<std::string> awaited_run_leases;
  // The last known records of the jobs that this pod has declared, or null.
  // They are shared, because each step copies the Stats.
  std::shared_ptr<const std::vector<std::shared_ptr<const JobRecord>>> jobs;
  // Totals.
  std::int64_t granted = 0;
  std::int64_t lost = 0;
  std::int64_t busy = 0;
  std::int64_t expired_members = 0;
  std::int64_t request_failures = 0;
  std::int64_t shard_failures = 0;
  std::int64_t generations_refused = 0;
  std::int64_t runs_repeated = 0;
  std::int64_t recent_runs_evicted = 0;
  // The results of scheduled jobs that this member has stored.
  std::int64_t attempts_succeeded = 0;
  std::int64_t attempts_failed = 0;
  std::int64_t attempts_interrupted = 0;
  std::int64_t firings_missed = 0;
};

// For the log.
struct Notice {
  bool warning = false;
  const char* message = "";
  std::string name;  // of the Lease that it is about
  std::string detail;
  const char* field = "err";  // the name of `detail` in the log
};

}  // namespace tenure::group

#endif  // TENURE_GROUP_STATS_H_
