// JobRecord: what the Lease GROUP.job.H(key) stores about a scheduled job.
// job_rules.h has the rules by which it changes.
//
// Thread safety: values.
#ifndef TENURE_GROUP_JOB_RECORD_H_
#define TENURE_GROUP_JOB_RECORD_H_

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "sidecar/support/base/instant.h"

namespace tenure::group {

inline constexpr std::size_t kMaxJobResults = 16;
inline constexpr std::size_t kMaxJobErrorBytes = 200;
inline constexpr std::int32_t kMaxCountedMisses = 1000;  // in one step

// How an attempt ended, or that consecutive firings had none.
struct JobResult {
  enum class Outcome { kSucceeded, kFailed, kInterrupted, kMissed };
  Outcome outcome = Outcome::kSucceeded;
  WallTime scheduled;  // kMissed: the last of them
  bool manual = false;

  std::int32_t attempt = 0;  // from 1
  std::string holder;        // the nonce of its lock, which names its pod
  WallTime started;
  WallTime ended;  // or when a later holder found it without a result
  int code = 0;
  std::string error;

  WallTime first_missed;
  std::int32_t missed = 0;  // at least so many

  friend bool operator==(const JobResult&, const JobResult&) = default;
};

// A firing that is running, or that waits for its next attempt.
struct Firing {
  WallTime scheduled;
  bool manual = false;  // `tenure runs start` has requested it
  WallTime until;       // its successor is due; no retry begins after that
  std::int32_t attempts = 0;
  std::int32_t failures = 0;  // the other ended attempts were interrupted
  std::string holder;         // of the running attempt; empty: none runs
  WallTime started;           // of the running attempt
  WallTime retry_at;
  // The latest attempt's maximum runtime ends. A function cannot be killed, so
  // this shows its failure while it has no result.
  std::optional<WallTime> fails_at = std::nullopt;

  friend bool operator==(const Firing&, const Firing&) = default;
};

struct JobSuccess {
  WallTime scheduled;
  WallTime ended;
  std::string holder;

  friend bool operator==(const JobSuccess&, const JobSuccess&) = default;
};

struct JobRecord {
  std::string key;
  std::string schedule;
  std::string zone;
  WallTime since;         // the schedule was declared
  std::string stored_by;  // the nonce of the lock under which it was stored
  Duration overdue_after{0};
  Duration unattended_after = Duration::max();  // see cron::JobSpec

  // Why the only callers so far cannot work. The first turn clears it.
  std::string start_error;

  // No firing up to this time begins any more. It only rises.
  WallTime mark;
  WallTime next;  // the schedule's first firing after `mark` and `since`
  WallTime owed;  // the first firing after the last success
  bool paused = false;
  std::optional<WallTime> requested;  // by `tenure runs start`

  std::optional<Firing> current;
  // A requested run waits here between its attempts, so that firings go on.
  std::optional<Firing> unfinished;
  std::optional<JobSuccess> last_success;  // of the newest scheduled time
  std::vector<JobResult> results;          // the newest first

  friend bool operator==(const JobRecord&, const JobRecord&) = default;
};

// "succeeded", "failed", "interrupted", "missed".
const char* OutcomeName(JobResult::Outcome outcome);

// From when the job is overdue unless it succeeds; nothing while it is paused.
std::optional<WallTime> OverdueAt(const JobRecord& record);

}  // namespace tenure::group

#endif  // TENURE_GROUP_JOB_RECORD_H_
