// How `tenure exec --schedule` reports the end of an attempt, and which
// refusals end its loop.
//
// Thread safety: values and pure functions.
// Invariants: an attempt is reported with 0 only if its work is complete.
#ifndef TENURE_EXEC_GROUP_SCHEDULE_OUTCOME_H_
#define TENURE_EXEC_GROUP_SCHEDULE_OUTCOME_H_

#include <optional>
#include <string>

#include "sidecar/exec/group/grant_response.h"
#include "sidecar/exec/process/guard.h"
#include "sidecar/exec/process/run_outcome.h"

namespace tenure::exec {

// The parameters of the unlock, from which the sidecar decides what follows.
struct AttemptEnd {
  int code = 0;  // 129 to 192 for an interruption
  std::string error;
  bool withdrawn = false;  // the command never started
};

AttemptEnd Withdrawn(std::string why);
// `error` is an errno. Unless it is temporary, the attempt has failed.
AttemptEnd NotStarted(const std::string& name, int error);

// For a command that has started and is gone. `stop_signal` is the last one
// that it got, or 0. `name` names the command in the error.
AttemptEnd EndOfCommand(const Guard& guard, int stop_signal,
                        const std::string& name);

// "succeeded", or "failed: ./bill exited with 3".
std::string EndText(const AttemptEnd& end);

// What the response to the unlock adds to that text; "": nothing.
std::string UnlockText(const AttemptEnd& end, const GrantResponse& response);

// The exit code and message for a refusal that another request cannot cure.
std::optional<RunOutcome> SetupError(const GrantResponse& refusal);

}  // namespace tenure::exec

#endif  // TENURE_EXEC_GROUP_SCHEDULE_OUTCOME_H_
