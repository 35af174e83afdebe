// The changes that an operator makes to a job's record with `tenure runs`. They
// are stored by compare-and-swap, without the key's lock, so none of them
// touches a running attempt.
//
// Thread safety: pure functions.
#ifndef TENURE_GROUP_JOBS_JOB_EDITS_H_
#define TENURE_GROUP_JOBS_JOB_EDITS_H_

#include "sidecar/core/group/job_record.h"
#include "sidecar/support/base/error.h"
#include "sidecar/support/base/instant.h"
#include "sidecar/support/cron/schedule.h"

namespace tenure::group {

// Requests one run whose scheduled time is `time`, cut to whole seconds.
// Errors: kInvalidArgument for a time after `now` or before 1970, and while
// another request waits.
Result<JobRecord> WithRunRequested(JobRecord record, WallTime time,
                                   WallTime now);

// It cancels the requested runs that wait, and lists the firings that are due
// as missed.
JobRecord WithPause(JobRecord record, const cron::Schedule& schedule,
                    WallTime now);

// The job goes on with its first firing after `now`. One that is not paused
// stays as it is. `schedule` is that of the record. Errors: kInvalidArgument if
// it never fires again.
Result<JobRecord> WithoutPause(JobRecord record, const cron::Schedule& schedule,
                               WallTime now);

}  // namespace tenure::group

#endif  // TENURE_GROUP_JOBS_JOB_EDITS_H_
