// HookProcess: the child in which `tenure exec` runs a preStop hook, or the
// checks of a command that starts.
//
// Thread safety: the main thread of a process that has no other: it forks.
// Invariants: the hook dies with this process.
#ifndef TENURE_EXEC_PROCESS_HOOK_PROCESS_H_
#define TENURE_EXEC_PROCESS_HOOK_PROCESS_H_

#include <sys/types.h>

#include <functional>

#include "sidecar/support/os/signals.h"

namespace tenure::exec {

class HookProcess {
 public:
  // The child exits with what `hook` returns. False if it cannot be forked.
  bool Start(const std::function<int()>& hook, const os::SignalState& signals);
  // A child of ours was reaped. True if it was the hook.
  bool NoteReaped(pid_t pid);
  // Kills the hook, and what it has left in its process group.
  void Kill();
  bool running() const { return running_; }

 private:
  pid_t group_ = 0;
  bool running_ = false;
};

}  // namespace tenure::exec

#endif  // TENURE_EXEC_PROCESS_HOOK_PROCESS_H_
