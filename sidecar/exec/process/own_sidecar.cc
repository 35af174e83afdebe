#include "sidecar/exec/process/own_sidecar.h"

#include <sys/wait.h>

#include <algorithm>
#include <chrono>
#include <csignal>
#include <optional>

#include "sidecar/support/base/exit_code.h"

namespace tenure::exec {
namespace {

constexpr Duration kEnds = std::chrono::seconds(10);
constexpr Duration kAskAgain = std::chrono::milliseconds(20);
// A release takes milliseconds, and timeout(1) sends its signal twice.
constexpr Duration kInTime = std::chrono::seconds(1);

}  // namespace

std::optional<int> OwnSidecar::NoteEnd(pid_t pid, int status) {
  if (pid != pid_) return std::nullopt;
  pid_ = 0;
  // The sidecar itself has said why it ended.
  return WIFEXITED(status) && WEXITSTATUS(status) != 0 ? WEXITSTATUS(status)
                                                       : kExitOwnFailure;
}

void OwnSidecar::End(const Instant& now) {
  if (!running()) return;
  if (!kill_at_) {
    kill_at_ = Deadline{now, drain_ + kEnds};
    ::kill(pid_, SIGTERM);
  }
  if (kill_at_->Passed(now)) ::kill(pid_, SIGKILL);
}

void OwnSidecar::Hurry(const Instant& now) const {
  if (!running() || !kill_at_) return;
  if (kill_at_->Remaining(now) <= kill_at_->after - kInTime)
    ::kill(pid_, SIGTERM);
}

Duration OwnSidecar::NextDeadline(const Instant& now) const {
  return kill_at_ ? std::max<Duration>(kill_at_->Remaining(now), kAskAgain)
                  : Duration{0};
}

}  // namespace tenure::exec
