#include "sidecar/exec/process/command_run.h"

#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <chrono>
#include <csignal>
#include <cstddef>
#include <functional>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "sidecar/exec/process/descendants.h"
#include "sidecar/exec/process/own_children.h"
#include "sidecar/exec/process/urgency.h"
#include "sidecar/support/base/exit_code.h"
#include "sidecar/support/os/process_entry.h"

namespace tenure::exec {
namespace {

// A running watchdog kills everything within milliseconds and says so. If it
// has said nothing after this time, it is treated as stopped.
constexpr Duration kWithWatchdog = std::chrono::milliseconds(100);
// If the kernel cannot tell whether children are left, the command counts as
// gone after this many searches in a row that find no process.
constexpr int kEmptyLooks = 10;

// Stops this process as well, so that whoever waits for it notices why: a
// shell, or the watchdog of another lease, which then lends its terminal. If
// nobody could continue us, the command is continued here, with SIGHUP if it
// asked for the terminal, as the kernel does.
void StopWithCommand(int signal, Guard* guard) {
  const bool asks = signal == SIGTTIN || signal == SIGTTOU;
  if (os::StopOwnJob(asks ? SIGTTIN : SIGTSTP)) return;
  if (asks) guard->OnSignal(SIGHUP);
  guard->OnSignal(SIGCONT);
}

}  // namespace

CommandRun::CommandRun(Command command, std::function<void()> say_done)
    : command_(std::move(command)), say_done_(std::move(say_done)) {}

Result<void> CommandRun::Start(const Deadline& kill_at) {
  if (!SeesProcesses()) {
    return Fail(
        ErrorCode::kUnavailable,
        "/proc does not show the processes of this PID namespace, so the end "
        "of the command cannot be detected; mount proc at /proc");
  }
  command_.cgroup = CommandCgroup::Make();
  const std::string& name = command_.words.front();
  if (!command_.cgroup.made() && RunsAsAnother(name)) {
    return Fail(ErrorCode::kUnavailable,
                name +
                    " runs as another user, so it could not be stopped when "
                    "the lease is lost; put it first: " +
                    name + " tenure exec ...");
  }
  MayBecomeUrgent();  // for the watchdog, too
  if (OwnChildrenLeft({}) != Left::kNothing) others_ = Below(::getpid());
  Result<Watchdog> started = Watchdog::Start(command_, kill_at, say_done_);
  if (!started) {
    command_.cgroup.Remove();
    return std::unexpected(started.error());
  }
  watchdog_ = *std::move(started);
  BecomeUrgent();
  return {};
}

void CommandRun::SetDeadline(const Deadline& kill_at) {
  watchdog_->SetDeadline(kill_at);
}

void CommandRun::CarryOut(const GuardOrders& orders, const Instant& now,
                          Guard* guard) {
  if (orders.check_leftovers && !orders.kill && !orphaned() &&
      OnlyDaemonsBelow(watchdog_->pid())) {
    guard->OnOnlyDaemonsLeft();
  }
  if (guard->exit_code() == 0 && !orders.kill &&
      std::ranges::count(orders.to_all, SIGTERM) > 0 && !orphaned()) {
    signalled_leftovers_ |= !Below(watchdog_->pid()).empty();
  }
  for (const int signal : orders.to_command) {
    watchdog_->Tell({WatchdogOrder::Kind::kSignalCommand, signal});
  }
  for (const int signal : orders.to_group) {
    watchdog_->Tell({WatchdogOrder::Kind::kSignalGroup, signal});
  }
  for (const int signal : orders.to_all) {
    watchdog_->Tell({WatchdogOrder::Kind::kSignalAll, signal});
  }
  if (orphaned()) guard->OnOrphaned();
  if (orders.kill || orphaned()) KillAll(now, guard);
}

// The guard and the watchdog both kill, because the other may be stopped or
// dead.
void CommandRun::KillAll(const Instant& now, Guard* guard) {
  watchdog_->Tell({WatchdogOrder::Kind::kKill});
  command_.cgroup.Kill();
  if (!watchdog_reaped_) return KillBelowWatchdog(now);
  // The watchdog may have said that nothing is left. Then the children we still
  // have are not the command's.
  TakeNews(now, guard);
  if (guard->gone()) return;
  const std::optional<std::size_t> seen = rounds_.Kill(others_);
  if (seen) empty_looks_ = *seen > 0 ? 0 : empty_looks_ + 1;
  switch (OwnChildrenLeft(others_)) {
    case Left::kSomething:
      return;
    case Left::kUnknown:
      if (empty_looks_ < kEmptyLooks) return;
      break;
    case Left::kNothing:
      break;
  }
  command_.cgroup.Remove();
  BecomeOrdinary();
  guard->OnGone();
}

// While the watchdog lives, all processes of the command are below it, orphans
// too.
void CommandRun::KillBelowWatchdog(const Instant& now) {
  // A killed watchdog no longer shows as stopped, and needs a CPU to end.
  if (ended_watchdog_) return;
  const pid_t watchdog = watchdog_->pid();
  if (!with_watchdog_) with_watchdog_ = Deadline{now, kWithWatchdog};
  // A watchdog that is stopped or too slow is killed: the command's processes
  // then become our children, and waitpid tells us when the last one is dead
  // (/proc may miss new ones). Done before any search of /proc: thousands of
  // zombies below a stopped watchdog would make the search slow.
  if (IsStopped(watchdog) || with_watchdog_->Passed(now)) {
    ended_watchdog_ = true;
    SpareOthers();
    ::kill(watchdog, SIGKILL);
    return;
  }
  KillListed(watchdog, {});
}

// Called just before the watchdog is killed. Children that we have now are not
// the command's, so they are spared; those that come later are the command's.
void CommandRun::SpareOthers() {
  Spared found;
  const auto children =
      os::ListedChildren(::getpid()).value_or(std::vector<pid_t>{});
  for (const pid_t pid : children) {
    const auto entry = os::ReadProcess(pid);
    if (pid != watchdog_->pid() && entry) found.push_back(entry->name);
  }
  // If it has died in the meantime, some of them are the command's.
  const auto watchdog = os::ReadProcess(watchdog_->pid());
  if (!watchdog || !watchdog->Alive()) return;
  others_.insert(others_.end(), found.begin(), found.end());
}

std::string CommandRun::WhyItLives() const {
  if (!watchdog_) return "";
  return watchdog_reaped_ ? WhyOneLives(::getpid(), others_)
                          : WhyOneLives(watchdog_->pid(), {});
}

void CommandRun::TakeNews(const Instant& now, Guard* guard) {
  if (!watchdog_ || watchdog_->fd() < 0 || guard->gone()) return;
  while (const auto news = watchdog_->Read()) {
    switch (news->kind) {
      case WatchdogNews::Kind::kNotStarted:
        start_error_ = news->code;
        break;
      case WatchdogNews::Kind::kExited:
        guard->OnExit(news->code, now);
        break;
      case WatchdogNews::Kind::kStopped:
        StopWithCommand(news->code, guard);
        return;
      case WatchdogNews::Kind::kGone:
        guard->OnGone();
        BecomeOrdinary();
        return;
    }
  }
}

void CommandRun::NoteReaped(pid_t pid) {
  if (watchdog_ && pid == watchdog_->pid()) watchdog_reaped_ = true;
}

void CommandRun::ReapWatchdog() {
  if (!watchdog_ || watchdog_reaped_) return;
  // A stopped watchdog would never end by itself.
  ::kill(watchdog_->pid(), SIGKILL);
  while (::waitpid(watchdog_->pid(), nullptr, 0) < 0 && errno == EINTR) {
  }
  watchdog_reaped_ = true;
}

int CommandRun::ExitCode(
    const Guard& guard, const std::string& noun,
    const std::function<void(const std::string&)>& say) const {
  if (orphaned() && !ended_watchdog_) {
    say("the watchdog was killed, and the command was killed with it");
  }
  if (!guard.loss().empty()) {
    say("the " + noun +
        " was lost while the command ran, and it was stopped: " + guard.loss());
    return kExitLost;
  }
  if (start_error_ != 0) {
    say(CannotRun(command_.words.front(), start_error_));
    return CannotRunCode(start_error_);
  }
  if (guard.cut_leftovers()) {
    say("the command left processes running, and they were stopped unfinished; "
        "wait for them in the command, raise --leftover-timeout, or set it to "
        "0 if they are not part of the work");
  }
  if (guard.stopped_daemons()) {
    say("the command left daemons running, and they were stopped; set "
        "--leftover-timeout to 0 to stop them at once, or to a longer time if "
        "they are part of the work");
  }
  return guard.exit_code().value_or(kExitOwnFailure);
}

}  // namespace tenure::exec
