// `tenure exec --schedule`: declares the schedule to the sidecar, runs the
// command for each attempt that the sidecar grants, and reports how it ended.
// The sidecar decides about firings, retries and resumes.
//
// Thread safety: the main thread of a process that has no other: it forks.
// Invariants: as for lock_run.h. One command runs at a time.
#ifndef TENURE_EXEC_GROUP_SCHEDULE_RUN_H_
#define TENURE_EXEC_GROUP_SCHEDULE_RUN_H_

#include "sidecar/config/exec_settings.h"
#include "sidecar/exec/group/lock_run.h"
#include "sidecar/exec/process/options.h"

namespace tenure::exec {

// Returns 0 after a stop signal, or the exit code of a setup error.
int RunOnSchedule(const ExecOptions& options, const LockOptions& lock,
                  const config::ScheduledJob& job);

}  // namespace tenure::exec

#endif  // TENURE_EXEC_GROUP_SCHEDULE_RUN_H_
