// ShardProcesses: the children of `tenure exec --shards`. Each is a Supervisor
// with its own watchdog, and runs the command once for one shard.
//
//   tenure exec --shards ─┬─ supervisor ── watchdog ── command
//                         └─ ...
//
// Thread safety: the main thread of a process that has no other: it forks.
// Invariants: a supervisor dies with this process. One that exits has left
// nothing of its command; what a killed one leaves is killed here.
#ifndef TENURE_EXEC_GROUP_SHARD_PROCESSES_H_
#define TENURE_EXEC_GROUP_SHARD_PROCESSES_H_

#include <sys/types.h>

#include <functional>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "sidecar/exec/group/grant_response.h"
#include "sidecar/exec/process/descendants.h"
#include "sidecar/exec/process/options.h"
#include "sidecar/exec/process/own_children.h"
#include "sidecar/support/base/error.h"
#include "sidecar/support/os/descriptor.h"

namespace tenure::exec {

struct Worker {
  std::string grant;
  std::string group;
  int shards = 0;  // of the whole group
};

// What a supervisor's exit code cannot tell, since a command can return any.
enum class ShardOutcome {
  kRan,          // or a step before the command did
  kInterrupted,  // the grant was not confirmed, or was lost
  kCannotStart,  // the command cannot be executed in this container
};

class ShardProcesses {
 public:
  // Only the children change their copies of `options`.
  explicit ShardProcesses(ExecOptions* options);

  // `close_connections` is called first in the child.
  Result<pid_t> Start(const Worker& worker, const Grant& shard,
                      const std::function<void()>& close_connections);

  // Once for each supervisor that has ended.
  ShardOutcome TakeOutcome(pid_t pid);

  // Kills what killed supervisors have left, sparing the `living` ones. True
  // once nothing is left; until then, reap and call it again.
  bool KillOrphans(const std::vector<pid_t>& living);

  // A stopped supervisor would hold its shard without doing its work.
  static void ResumeStopped(const std::vector<pid_t>& living);

 private:
  ExecOptions& options_;
  Spared others_;  // below this process before any shard, such as our sidecar
  // Nothing is written. Its end tells a watchdog that this process is gone.
  os::Descriptor pipe_read_;
  os::Descriptor pipe_write_;
  // Supervisors write their outcome to it, unless that is kRan.
  os::Descriptor outcome_read_;
  os::Descriptor outcome_write_;
  std::map<pid_t, ShardOutcome> outcomes_;  // read, and not yet taken
  KillRounds rounds_;
  int empty_looks_ = 0;
};

}  // namespace tenure::exec

#endif  // TENURE_EXEC_GROUP_SHARD_PROCESSES_H_
