// Translates the outcome of work under a lease, which sidecar/core/work
// decides, into the exit code and the message of `tenure exec`.
//
// Thread safety: pure functions.
#ifndef TENURE_EXEC_LEASE_OUTCOME_TEXT_H_
#define TENURE_EXEC_LEASE_OUTCOME_TEXT_H_

#include <optional>

#include "sidecar/core/work/attempt.h"
#include "sidecar/exec/process/run_outcome.h"
#include "sidecar/exec/process/wait_options.h"

namespace tenure::exec {

// Returns the exit of a run that must not start. A Job's run can also be
// recorded under the id that an earlier release gave it; see job_record.h.
std::optional<NotRun> RefusalExit(const WaiterOptions& options,
                                  const work::LeaseView& lease);

// Returns the exit after a finished attempt. `own` is the command's result,
// which stands unless the attempt has something to add.
RunOutcome FinalExit(const work::Attempt& attempt, RunOutcome own);

}  // namespace tenure::exec

#endif  // TENURE_EXEC_LEASE_OUTCOME_TEXT_H_
