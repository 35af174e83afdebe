#include "sidecar/exec/process/own_children.h"

#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <chrono>
#include <csignal>
#include <cstddef>
#include <functional>
#include <optional>
#include <ranges>
#include <set>
#include <vector>

#include "sidecar/exec/process/urgency.h"
#include "sidecar/support/os/clock.h"
#include "sidecar/support/os/process_entry.h"

namespace tenure::exec {
namespace {

// Looks in a row; each takes a few microseconds.
constexpr int kMostLooks = 256;
// By then most killed processes have ended.
constexpr Duration kQuickAlone = std::chrono::milliseconds(50);
// After a search of all processes, the next one waits for this many times as
// long as it took.
constexpr int kFullLookEvery = 5;

// The list is complete: only this thread removes children from it, and new ones
// are added at its end.
std::optional<std::vector<pid_t>> List() {
  return os::ListedChildren(::getpid());
}

bool IsSpared(pid_t child, const Spared& spared) {
  const auto same_number = [child](const os::ProcessName& one) {
    return one.pid == child;
  };
  if (std::ranges::none_of(spared, same_number)) return false;
  const std::optional<os::ProcessEntry> entry = os::ReadProcess(child);
  return entry && std::ranges::find(spared, entry->name) != spared.end();
}

}  // namespace

void KillOwnChildren(const Spared& spared) {
  std::set<pid_t> known;
  for (int i = 0; i < kMostLooks; ++i) {
    const auto children = List();
    if (!children) return;
    bool news = false;
    // The youngest first: they may not have forked yet.
    for (const pid_t pid : std::views::reverse(*children)) {
      if (!known.insert(pid).second || IsSpared(pid, spared)) continue;
      ::kill(pid, SIGKILL);
      news = true;
    }
    if (!news) return;
  }
}

std::optional<std::size_t> KillRounds::Kill(const Spared& spared) {
  const Instant began = os::ReadClocks().instant;
  KillOwnChildren(spared);
  KillListed(::getpid(), spared);
  KillOwnChildren(spared);
  if (!full_look_at_) {
    const bool listed = List().has_value();
    full_look_at_ = Deadline{began, listed ? kQuickAlone : Duration{0}};
  }
  if (!full_look_at_->Passed(began)) return std::nullopt;
  BecomeOrdinary();
  const std::size_t found = SignalDescendants(::getpid(), spared, SIGKILL);
  KillOwnChildren(spared);
  const Instant ended = os::ReadClocks().instant;
  full_look_at_ =
      Deadline{ended, LongestElapsed(began, ended) * kFullLookEvery};
  return found;
}

std::optional<int> ReapChildren(
    int most, const std::function<void(pid_t pid, int status)>& take) {
  for (int reaped = 0; reaped < most; ++reaped) {
    int status = 0;
    const pid_t pid = ::waitpid(-1, &status, WNOHANG);
    if (pid == 0) return reaped;
    if (pid < 0) return std::nullopt;
    take(pid, status);
  }
  return most;
}

Left OwnChildrenLeft(const Spared& spared) {
  siginfo_t info{};
  const int looked =
      ::waitid(P_ALL, 0, &info, WEXITED | WNOHANG | WNOWAIT | __WALL);
  if (looked < 0 && errno == ECHILD) return Left::kNothing;
  if (spared.empty()) return Left::kSomething;
  const auto children = List();
  if (!children) return Left::kUnknown;
  const bool other = std::ranges::any_of(
      *children, [&spared](pid_t pid) { return !IsSpared(pid, spared); });
  return other ? Left::kSomething : Left::kNothing;
}

}  // namespace tenure::exec
