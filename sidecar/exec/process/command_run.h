// CommandRun: starts the command and its watchdog, carries out what the guard
// orders, and tells the guard what became of them.
//
// Thread safety: the main thread of a process that has no other: it forks.
#ifndef TENURE_EXEC_PROCESS_COMMAND_RUN_H_
#define TENURE_EXEC_PROCESS_COMMAND_RUN_H_

#include <sys/types.h>

#include <functional>
#include <optional>
#include <string>

#include "sidecar/exec/process/command.h"
#include "sidecar/exec/process/descendants.h"
#include "sidecar/exec/process/guard.h"
#include "sidecar/exec/process/own_children.h"
#include "sidecar/exec/process/watchdog.h"
#include "sidecar/support/base/deadline.h"
#include "sidecar/support/base/error.h"
#include "sidecar/support/base/instant.h"

namespace tenure::exec {

class CommandRun {
 public:
  // `say_done`: see Watchdog::Start.
  CommandRun(Command command, std::function<void()> say_done);

  Result<void> Start(const Deadline& kill_at);

  // To be polled; -1: none.
  int fd() const { return watchdog_ ? watchdog_->fd() : -1; }
  // Whether the watchdog ended before it said that nothing is left.
  bool orphaned() const { return watchdog_ && watchdog_->fd() < 0; }

  // The watchdog kills at this instant, too.
  void SetDeadline(const Deadline& kill_at);
  void CarryOut(const GuardOrders& orders, const Instant& now, Guard* guard);
  // Reads what the watchdog said.
  void TakeNews(const Instant& now, Guard* guard);
  // A child of ours was reaped.
  void NoteReaped(pid_t pid);
  // Ends and reaps the watchdog, once nothing is left of the command.
  void ReapWatchdog();

  // Names one killed process that does not end, and why; "" if there is none.
  std::string WhyItLives() const;

  // Why the command could not be executed, as errno; 0: it was.
  int start_error() const { return start_error_; }

  // The exit code of a run that is over. If it is not the command's own, `say`
  // gets the reason. `noun` is what the command ran under: "lease".
  int ExitCode(const Guard& guard, const std::string& noun,
               const std::function<void(const std::string&)>& say) const;
  // Whether processes outlived a successful command, and were told to stop.
  bool signalled_leftovers() const { return signalled_leftovers_; }

 private:
  void KillAll(const Instant& now, Guard* guard);
  void KillBelowWatchdog(const Instant& now);
  void SpareOthers();

  Command command_;
  const std::function<void()> say_done_;
  // Processes below this one that do not belong to the command, such as our own
  // sidecar. They were there before it.
  Spared others_;
  std::optional<Watchdog> watchdog_;
  bool watchdog_reaped_ = false;
  int start_error_ = 0;          // errno: why the command could not be run
  bool ended_watchdog_ = false;  // by us
  std::optional<Deadline> with_watchdog_;  // until then both of us kill
  KillRounds rounds_;
  int empty_looks_ = 0;
  bool signalled_leftovers_ = false;
};

}  // namespace tenure::exec

#endif  // TENURE_EXEC_PROCESS_COMMAND_RUN_H_
