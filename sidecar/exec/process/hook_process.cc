#include "sidecar/exec/process/hook_process.h"

#include <fcntl.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

#include <csignal>

#include "sidecar/support/base/exit_code.h"

namespace tenure::exec {

bool HookProcess::Start(const std::function<int()>& hook,
                        const os::SignalState& signals) {
  const pid_t parent = ::getpid();
  const pid_t child = ::fork();
  if (child < 0) return false;
  if (child == 0) {
    ::setpgid(0, 0);
    ::prctl(PR_SET_PDEATHSIG, SIGKILL);
    if (::getppid() != parent) ::_exit(kExitOwnFailure);
    ::dup2(::open("/dev/null", O_RDONLY), STDIN_FILENO);
    // The watchdog and the sidecar notice our end by closed connections.
    ::closefrom(STDERR_FILENO + 1);
    os::GiveSignalsBack(signals);
    ::_exit(hook());
  }
  ::setpgid(child, child);
  group_ = child;
  running_ = true;
  return true;
}

bool HookProcess::NoteReaped(pid_t pid) {
  if (!running_ || pid != group_) return false;
  running_ = false;
  return true;
}

// The hook's orphans become our children. While one of them is in the group,
// its number is no other group's.
void HookProcess::Kill() {
  siginfo_t info{};
  if (group_ != 0 && ::waitid(P_PGID, static_cast<id_t>(group_), &info,
                              WEXITED | WNOHANG | WNOWAIT) == 0) {
    ::kill(-group_, SIGKILL);
  }
  group_ = 0;
  running_ = false;
}

}  // namespace tenure::exec
