// `tenure exec --lock`: waits for a lock of the sidecar's group, runs the
// command under it, and unlocks. With --once, the unlock records the run.
//
// Thread safety: the main thread of a process that has no other: it forks.
// Invariants: the grant is not bound to a connection, because the command can
// outlive that. It is unlocked only when nothing is left of the command (S10).
#ifndef TENURE_EXEC_GROUP_LOCK_RUN_H_
#define TENURE_EXEC_GROUP_LOCK_RUN_H_

#include <string>
#include <vector>

#include "sidecar/exec/group/grant_response.h"
#include "sidecar/exec/process/command.h"
#include "sidecar/exec/process/options.h"

namespace tenure::exec {

struct LockOptions {
  std::string key;
  std::vector<std::string> enclosing;  // the keys of the execs around this one
  bool nests = false;      // the command is the exec for the next key
  std::string outer_pipe;  // the value of kSkipPipeVariable
};

// `run_id` is that of the run which the unlock records; "": none.
void AddLockVariables(const LockOptions& lock, const GrantResponse& granted,
                      const std::string& run_id, Command* command);

// Returns as RunExec does.
int RunUnderLock(const ExecOptions& options, const LockOptions& lock);

}  // namespace tenure::exec

#endif  // TENURE_EXEC_GROUP_LOCK_RUN_H_
