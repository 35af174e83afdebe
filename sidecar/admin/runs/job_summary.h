// JobSummary: one job in the overview of `tenure runs`, whether it is a
// schedule, a CronJob, or the runs under a lease or a kind of key.
//
// Thread safety: values and pure functions.
#ifndef TENURE_ADMIN_RUNS_JOB_SUMMARY_H_
#define TENURE_ADMIN_RUNS_JOB_SUMMARY_H_

#include <cstddef>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "sidecar/core/group/job_record.h"
#include "sidecar/support/base/error.h"
#include "sidecar/support/base/instant.h"

namespace tenure::admin {

// The most urgent first. Those up to kAbandoned fail `tenure runs --check`.
enum class JobHealth {
  kUndecodable,
  kStalled,
  kOverdue,
  kFailing,
  kMissed,
  kAbandoned,  // a CronJob that no longer exists
  kUnknown,    // some of its objects could not be read
  kRetrying,
  kDue,
  kPaused,
  kRunning,
  kNew,
  kOk,
  kSucceeded,  // it has no known schedule, so a later run may be missing
};

const char* HealthName(JobHealth health);
inline bool IsProblem(JobHealth health) {
  return health <= JobHealth::kAbandoned;
}
inline bool IsHealthy(JobHealth health) {
  return health >= JobHealth::kRunning;
}

struct PastRun {
  using Outcome = group::JobResult::Outcome;

  bool succeeded() const { return outcome == Outcome::kSucceeded; }
  // Empty under a lease.
  std::string key() const { return series.substr(series.find(' ') + 1); }

  Outcome outcome = Outcome::kSucceeded;
  WallTime time;
  std::string error;
  std::string pod;
  // A success makes up only for the earlier failures of its own series:
  // the kind of its id, a space, and its key.
  std::string series;
  std::string id;        // empty: unknown
  bool retried = false;  // it is being tried again, or will be
};

// The pod that has held a lease last, or that runs under a key.
struct LastHolder {
  std::string pod;
  std::string key;
  WallTime time;
  bool holds = false;  // still
};

struct JobSummary {
  enum class Kind { kSchedule, kKey, kLease, kCronJob };
  static constexpr std::size_t kRecentRuns = 10;

  // Sets `health` and `cause`, unless a more urgent state is set.
  void Raise(JobHealth to, const std::string& why = "");
  // Sorts `runs`, and takes `last_success` and `last_error` from them.
  void SortRuns();
  // Also raises `health` to what the runs show.
  void JudgeRuns(WallTime now);
  // Frees what only the verdict needed. REQUIRES: `runs` is sorted.
  void KeepRecentRuns();

  Kind kind = Kind::kSchedule;
  std::string name_space;
  std::string group;
  std::string name;  // "export:*" for several keys
  std::size_t keys = 1;
  JobHealth health = JobHealth::kSucceeded;
  std::string cause;  // of its state, beyond `last_error`
  // Only if it seems retired: the arguments that remove it, of `tenure runs`
  // for a schedule and of kubectl otherwise, and then the whole command.
  std::vector<std::string> removal;
  std::string remove_command;
  std::optional<WallTime> last_success;
  std::optional<WallTime> next;
  std::optional<PastRun> last_error;
  std::vector<PastRun> runs;        // the newest first
  std::vector<LastHolder> holders;  // until it is judged
};

// Jobs are passed on one by one, so that no step needs a copy of them all.
using OnJob = std::function<void(JobSummary job)>;

// What a key or run id has before its varying part: "export:" of "export:eu",
// "bill-" of "bill-2027-01-02", nothing of a UUID, and all of "s3-backup".
std::string KindOfKey(std::string_view key);

// The cause of an overdue job, whose first firing without a success is `owed`.
std::string OverdueCause(WallTime owed, WallTime now);

// The cause of a job whose expression or time zone could not be read.
std::string UnreadableScheduleCause(const Error& error);

// Follows the cause of a pause that began at `since` or earlier.
std::string PauseAgeText(std::optional<WallTime> since, WallTime now);

}  // namespace tenure::admin

#endif  // TENURE_ADMIN_RUNS_JOB_SUMMARY_H_
