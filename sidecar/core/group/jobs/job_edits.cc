#include "sidecar/core/group/jobs/job_edits.h"

#include <algorithm>
#include <chrono>
#include <optional>

#include "sidecar/core/group/jobs/job_rules.h"
#include "sidecar/support/base/rfc3339.h"

namespace tenure::group {

Result<JobRecord> WithRunRequested(JobRecord record, WallTime time,
                                   WallTime now) {
  time = {std::chrono::floor<std::chrono::seconds>(time.since_epoch)};
  if (time > now || time < WallTime{}) {
    return Fail(ErrorCode::kInvalidArgument,
                "expected a time from 1970 to now (" + FormatSecondsTime(now) +
                    "), found " + FormatSecondsTime(time));
  }
  if (record.requested && record.requested != time) {
    return Fail(ErrorCode::kInvalidArgument,
                "the run requested for " +
                    FormatSecondsTime(*record.requested) +
                    " has not begun; request another after it has");
  }
  record.requested = time;
  return record;
}

JobRecord WithPause(JobRecord record, const cron::Schedule& schedule,
                    WallTime now) {
  if (!record.paused) MissDueFirings(schedule, now, &record);
  record.requested.reset();
  record.unfinished.reset();
  // A requested run ignores the pause, so it must get no further attempt.
  if (record.current && record.current->manual) {
    record.current->until = record.current->started;
  }
  record.paused = true;
  return record;
}

Result<JobRecord> WithoutPause(JobRecord record, const cron::Schedule& schedule,
                               WallTime now) {
  if (!record.paused) return record;
  record.paused = false;
  MissDueFirings(schedule, now, &record);
  record.mark = std::max(record.mark, now);
  const std::optional<WallTime> next =
      schedule.Next(std::max(record.mark, record.since));
  if (!next) {
    return Fail(ErrorCode::kInvalidArgument,
                "the job's schedule has no firing after " +
                    FormatSecondsTime(record.mark) + "; forget the job");
  }
  record.next = *next;
  record.owed = *next;
  if (!IsRunning(record)) record.current.reset();
  return record;
}

}  // namespace tenure::group
