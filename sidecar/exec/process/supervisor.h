// Supervisor: the event loop of `tenure exec`. It runs one command at a time
// for a Claim, forwards signals to it, and kills it by the guard's deadline.
//
// Thread safety: the main thread of a process that has no other: it forks.
// Invariants: the claim hears that the command is gone only when nothing is
// left of it (S10).
#ifndef TENURE_EXEC_PROCESS_SUPERVISOR_H_
#define TENURE_EXEC_PROCESS_SUPERVISOR_H_

#include <unistd.h>

#include <functional>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "sidecar/core/status/lease_status.h"
#include "sidecar/exec/process/boot_timer.h"
#include "sidecar/exec/process/claim.h"
#include "sidecar/exec/process/command.h"
#include "sidecar/exec/process/command_run.h"
#include "sidecar/exec/process/error_output.h"
#include "sidecar/exec/process/guard.h"
#include "sidecar/exec/process/hook_process.h"
#include "sidecar/exec/process/options.h"
#include "sidecar/exec/process/own_sidecar.h"
#include "sidecar/support/base/deadline.h"
#include "sidecar/support/base/error.h"
#include "sidecar/support/os/clock.h"
#include "sidecar/support/os/signals.h"

namespace tenure::exec {

// The command of `options`, with the variables that every kind of claim sets.
// A nested exec gets `time_left` as its --timeout.
Command PreparedCommand(const ExecOptions& options, Duration time_left);

class Supervisor {
 public:
  explicit Supervisor(const ExecOptions& options);

  // Returns the code given to Exit. If that is the code of a SIGINT that was
  // received, the signal is left pending.
  int Run(Claim* claim);

  static Instant Now() { return os::ReadClocks().instant; }
  // Writes a line to stderr, unless `text` is empty.
  void Say(const std::string& text);
  // The first call counts. REQUIRES: no command runs.
  void Exit(int code);

  // Starts the command, which may run for as long as `grant` says. `say_done`:
  // see Watchdog::Start. REQUIRES: it is the first call since ForgetCommand.
  Result<void> Start(Command command, const status::LeaseStatus& grant,
                     std::function<void()> say_done);
  bool running() const { return running_; }
  // Returns to the state before Start. REQUIRES: the command is gone.
  void ForgetCommand();

  // REQUIRES for the following: Start has succeeded.
  // Passes the report to the guard, and its deadline to the watchdog.
  void OnReport(const status::LeaseStatus& report, const Instant& now);
  // Stops the command as the kubelet would: by its preStop hook and then its
  // stop signal, within one grace period. This process goes on.
  // REQUIRES: options.trial is set.
  void StopCommand();
  const Instant& started() const { return started_; }
  Guard& guard() { return *guard_; }
  // Of a command that is gone. Explains a code that is not the command's own;
  // `noun` is "lease", "lock" or "shard".
  int CommandExitCode(const std::string& noun);
  int start_error() const { return run_ ? run_->start_error() : 0; }
  // The last stop signal that was forwarded; 0: none.
  int told_to_stop() const { return told_to_stop_; }
  bool Forwarded(int signal) const { return passed_on_.contains(signal); }

 private:
  void Act();
  bool WasSignalled() const;
  void FollowHook(const Instant& now);
  void SendStopSignal(Duration grace, const Instant& now);
  void Wait();
  void Poll(const std::vector<int>& readable, Duration most);
  void PassSignalsOn();
  void Reap(int most);
  void EndOwnSidecar();
  void SayLastLines();
  bool WaitForSignals(Duration most);

  const ExecOptions& options_;
  Claim* claim_ = nullptr;
  OwnSidecar own_sidecar_;
  ErrorOutput errors_{STDERR_FILENO};
  os::SignalSource signals_;
  BootTimer timer_;
  std::optional<Guard> guard_;
  std::optional<CommandRun> run_;
  HookProcess hook_;
  // The end of the grace period, while the stop signal waits for the hook.
  std::optional<Deadline> hook_until_;
  Instant started_;
  bool running_ = false;
  bool more_dead_ = false;    // children that were not reaped yet
  bool interrupted_ = false;  // by Ctrl-C
  bool said_stuck_ = false;
  int told_to_stop_ = 0;
  std::set<int> passed_on_;  // signals
  std::optional<int> exit_code_;
};

}  // namespace tenure::exec

#endif  // TENURE_EXEC_PROCESS_SUPERVISOR_H_
