// Whether a scheduled job's work is missing, as functions of its record.
// `tenure runs` and the metrics share them.
//
// Thread safety: pure functions.
#ifndef TENURE_GROUP_JOBS_JOB_VERDICT_H_
#define TENURE_GROUP_JOBS_JOB_VERDICT_H_

#include <optional>

#include "sidecar/core/group/job_record.h"
#include "sidecar/support/base/instant.h"

namespace tenure::group {

// Whether the running attempt has passed its maximum runtime.
bool HasOverrun(const JobRecord& record, WallTime now);

// From when the job is overdue because no pod takes up its due firing; nothing
// if it is paused or has no such limit. A running attempt was last known to be
// alive at `alive_at`. REQUIRES: no live pod holds the key.
std::optional<WallTime> UnattendedAt(const JobRecord& record,
                                     WallTime alive_at);

// Each of these returns a scheduled time, unless that firing or a later one has
// succeeded.

// The newest firing that has had all its attempts, or whose attempt has overrun
// and so keeps the key from a retry.
std::optional<WallTime> FailedFiring(const JobRecord& record, WallTime now);
// The last firing, if no pod began it in time.
std::optional<WallTime> MissedFiring(const JobRecord& record);
// The newest one that has failed, was missed or is overdue. Nothing while the
// job is paused.
std::optional<WallTime> UndoneFiring(const JobRecord& record, WallTime now);

}  // namespace tenure::group

#endif  // TENURE_GROUP_JOBS_JOB_VERDICT_H_
