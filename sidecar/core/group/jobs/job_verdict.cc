#include "sidecar/core/group/jobs/job_verdict.h"

#include <algorithm>
#include <chrono>
#include <optional>

#include "sidecar/core/group/job_record.h"
#include "sidecar/core/group/jobs/job_rules.h"
#include "sidecar/support/base/instant.h"

namespace tenure::group {
namespace {

bool HasAttemptsLeft(const JobRecord& record, WallTime scheduled,
                     WallTime now) {
  if (record.unfinished && record.unfinished->scheduled == scheduled) {
    return true;
  }
  return record.current && record.current->scheduled == scheduled &&
         (IsRunning(record) || now < record.current->until);
}

}  // namespace

bool HasOverrun(const JobRecord& record, WallTime now) {
  return IsRunning(record) &&
         record.current->fails_at.value_or(kEndOfTime) <= now;
}

std::optional<WallTime> UnattendedAt(const JobRecord& record,
                                     WallTime alive_at) {
  if (record.paused || record.unattended_after == Duration::max()) {
    return std::nullopt;
  }
  WallTime due = record.next;
  if (IsRunning(record)) {
    due = std::max(record.current->started, alive_at);
  } else if (record.current) {
    due = std::min(due, record.current->retry_at);
  }
  // A firing that has waited for long work had a pod until that ended.
  for (const JobResult& result : record.results) {
    due = std::max(due, result.ended);
  }
  return WallTime{
      due.since_epoch +
      std::chrono::floor<std::chrono::microseconds>(record.unattended_after)};
}

std::optional<WallTime> FailedFiring(const JobRecord& record, WallTime now) {
  WallTime served;
  std::optional<WallTime> failed;
  if (HasOverrun(record, now)) failed = record.current->scheduled;
  for (const JobResult& result : record.results) {
    if (result.outcome == JobResult::Outcome::kSucceeded) {
      served = std::max(served, result.scheduled);
    } else if (result.outcome != JobResult::Outcome::kMissed &&
               result.scheduled > served &&
               !HasAttemptsLeft(record, result.scheduled, now)) {
      failed = std::max(failed, std::optional(result.scheduled));
    }
  }
  return failed;
}

std::optional<WallTime> MissedFiring(const JobRecord& record) {
  // After a pause, the missed firings are not owed.
  if (record.current || record.results.empty() || record.owed > record.mark) {
    return std::nullopt;
  }
  const JobResult& last =
      *std::ranges::max_element(record.results, {}, &JobResult::scheduled);
  if (last.outcome != JobResult::Outcome::kMissed) return std::nullopt;
  return last.scheduled;
}

std::optional<WallTime> UndoneFiring(const JobRecord& record, WallTime now) {
  const std::optional<WallTime> overdue_at = OverdueAt(record);
  if (!overdue_at) return std::nullopt;
  std::optional<WallTime> overdue;
  if (*overdue_at <= now) overdue = std::max(record.owed, record.mark);
  return std::max({FailedFiring(record, now), MissedFiring(record), overdue});
}

}  // namespace tenure::group
