// The rules of a scheduled job (docs/development/protocol.md, S24 to S26), as
// functions of its record.
//
// A member that holds the job's key takes a *turn*: it stores its schedule,
// lists what was missed or interrupted, and begins at most one attempt. A
// firing begins only if it is after the record's mark, and moves the mark in
// the same write. So it begins once, whichever pods and schedules there are.
//
// Thread safety: pure functions.
#ifndef TENURE_GROUP_JOBS_JOB_RULES_H_
#define TENURE_GROUP_JOBS_JOB_RULES_H_

#include <chrono>
#include <optional>
#include <string>

#include "sidecar/core/group/job_record.h"
#include "sidecar/support/base/instant.h"
#include "sidecar/support/cron/job_spec.h"

namespace tenure::group {

// 9999-12-31T23:59:59Z, which stands for "never" in a record.
inline constexpr WallTime kEndOfTime{std::chrono::seconds(253'402'300'799)};

// A caller's schedule.
struct Declaration {
  const cron::JobSpec* spec = nullptr;
  WallTime since;
  // The record has it, or a member that is still present has replaced it.
  bool stored = false;
};

bool HasSchedule(const JobRecord& record, const cron::JobSpec& spec);
bool IsRunning(const JobRecord& record);
// Its outcome and end are not set. REQUIRES: an attempt of `firing` runs.
JobResult ResultOfRunning(const Firing& firing);
JobRecord NewJobRecord(const std::string& key, const cron::JobSpec& spec,
                       WallTime since);

// A stored time that is well ahead of `now`. Wrong clocks have written it.
std::optional<WallTime> StalledUntil(const JobRecord& record, WallTime now);

// `record.owed`, or the next firing if a stall keeps that from beginning. Once
// that is stored, the job becomes overdue as any other that does not run.
WallTime OwedDespiteStall(const JobRecord& record, const cron::JobSpec& spec,
                          WallTime now);

// From when a turn would change `record`.
WallTime TurnDueAt(const JobRecord& record, const Declaration& declaration);

// `holder` is the nonce of the lock. An attempt has begun if the record is
// running afterwards. REQUIRES: the caller holds the key, and has begun no
// attempt under `holder`.
void TakeTurn(const Declaration& declaration, WallTime now,
              const std::string& holder, JobRecord* record);

// Lists the firings that are due at `now` as missed, so that none of them
// begins.
void MissDueFirings(const cron::Schedule& schedule, WallTime now,
                    JobRecord* record);

// These need no lock, and change nothing if they are repeated.
void EndAttempt(const JobResult& result, const cron::JobSpec& spec,
                JobRecord* record);
void WithdrawAttempt(const std::string& holder, JobRecord* record);

// The newest scheduled time before `scheduled` that is known to have succeeded.
std::optional<WallTime> SuccessBefore(const JobRecord& record,
                                      WallTime scheduled);

// Whether another attempt at the firing of `result` has begun after it.
bool IsRepeated(const JobRecord& record, const JobResult& result);

}  // namespace tenure::group

#endif  // TENURE_GROUP_JOBS_JOB_RULES_H_
