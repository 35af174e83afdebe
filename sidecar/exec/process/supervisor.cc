#include "sidecar/exec/process/supervisor.h"

#include <poll.h>
#include <sys/prctl.h>
#include <sys/wait.h>

#include <algorithm>
#include <chrono>
#include <csignal>
#include <cstdint>
#include <utility>

#include "sidecar/exec/process/own_children.h"
#include "sidecar/support/base/check.h"
#include "sidecar/support/base/deadline.h"
#include "sidecar/support/base/duration_text.h"
#include "sidecar/support/base/exit_code.h"

namespace tenure::exec {
namespace {

// How long the last lines wait for somebody to read them.
constexpr Duration kLastLines = std::chrono::seconds(1);
// The kubelet leaves a command this long after a hook that used up its time.
constexpr Duration kLeastGraceAfterHook = std::chrono::seconds(2);

}  // namespace

Command PreparedCommand(const ExecOptions& options, Duration time_left) {
  Command command;
  command.words = options.command;
  command.launcher = options.launcher;
  if (options.timeout_word != 0 && time_left != Duration::max()) {
    CHECK(options.timeout_word < command.words.size());
    // 0 would mean not to wait at all.
    const std::int64_t ms = std::max<std::int64_t>(WholeMs(time_left), 1);
    command.words[options.timeout_word] =
        "--timeout=" + std::to_string(ms) + "ms";
  }
  command.signals = options.signals;
  command.terminal_group = options.terminal_group;
  if (!options.run_id.empty()) {
    command.environment.emplace_back("TENURE_RUN_ID", options.run_id);
  }
  if (!options.status_socket.empty()) {
    command.environment.emplace_back("TENURE_SOCKET", options.status_socket);
  }
  return command;
}

Supervisor::Supervisor(const ExecOptions& options)
    : options_(options),
      own_sidecar_(options.own_sidecar, options.own_sidecar_drain) {
  // Orphans come here if the watchdog is killed.
  ::prctl(PR_SET_CHILD_SUBREAPER, 1);
  for (const std::string& warning : options.warnings) Say(warning);
}

int Supervisor::Run(Claim* claim) {
  claim_ = claim;
  while (true) {
    // Check deadlines before reading answers: this process may have been
    // stopped for a long time.
    Act();
    if (exit_code_) break;
    claim_->Send();
    Wait();
    Act();
    PassSignalsOn();
    Reap(kReapsInATurn);
    if (run_) run_->TakeNews(Now(), &*guard_);
    claim_->Receive();
  }
  if (run_) run_->ReapWatchdog();
  Reap(kReapsInATurn);
  EndOwnSidecar();
  SayLastLines();
  // SIGINT is blocked here; it takes effect when the caller unblocks it.
  if (interrupted_ && *exit_code_ == kExitSignal + SIGINT) std::raise(SIGINT);
  return *exit_code_;
}

void Supervisor::Say(const std::string& text) {
  if (!text.empty()) errors_.Add(options_.as_line(text));
}

void Supervisor::Exit(int code) {
  CHECK(!running_);
  if (!exit_code_) exit_code_ = code;
}

Result<void> Supervisor::Start(Command command,
                               const status::LeaseStatus& grant,
                               std::function<void()> say_done) {
  CHECK(!guard_);
  started_ = Now();
  if (options_.probe_state) {
    if (auto ok = options_.probe_state->MarkStarted(started_); !ok) return ok;
  }
  guard_.emplace(options_.guarding, grant);
  run_.emplace(std::move(command), std::move(say_done));
  Result<void> started = run_->Start(guard_->kill_at());
  running_ = started.has_value();
  return started;
}

void Supervisor::ForgetCommand() {
  CHECK(!running_ && run_);
  run_->ReapWatchdog();
  run_.reset();
  guard_.reset();
  said_stuck_ = false;
  told_to_stop_ = 0;
  passed_on_.clear();
  if (options_.probe_state) options_.probe_state->MarkWaiting();
}

void Supervisor::OnReport(const status::LeaseStatus& report,
                          const Instant& now) {
  guard_->OnReport(report, now);
  run_->SetDeadline(guard_->kill_at());
}

void Supervisor::StopCommand() {
  const CommandTrial& trial = *options_.trial;
  const Instant now = Now();
  if (!trial.pre_stop || trial.grace == Duration{0} || WasSignalled())
    return SendStopSignal(trial.grace, now);
  options_.probe_state->MarkStopping();
  guard_->OnStopRequest();
  hook_until_ = Deadline{now, trial.grace};
  if (!hook_.Start(trial.pre_stop, options_.signals))
    Say("the preStop hook failed: cannot start a process");
}

// Whether the kubelet or the guard has already told the command to stop.
bool Supervisor::WasSignalled() const {
  return told_to_stop_ != 0 || !guard_->loss().empty();
}

void Supervisor::FollowHook(const Instant& now) {
  if (!hook_until_) return;
  if (WasSignalled()) {
    hook_.Kill();
  } else if (hook_.running()) {
    if (!hook_until_->Passed(now)) return;
    Say("the preStop hook has not ended within the grace period");
    hook_.Kill();
  }
  SendStopSignal(std::max(hook_until_->Remaining(now), kLeastGraceAfterHook),
                 now);
  hook_until_.reset();
}

void Supervisor::SendStopSignal(Duration grace, const Instant& now) {
  // A liveness check must not kill a command that is shutting down.
  options_.probe_state->MarkEnded();
  guard_->Stop(grace, now);
  // Many programs skip their cleanup at a second signal.
  if (WasSignalled()) return;
  const std::set<int>& signals = options_.stop_signals.stop;
  const int signal = signals.empty() ? SIGTERM : *signals.begin();
  passed_on_.insert(signal);
  guard_->OnSignal(signal);
}

int Supervisor::CommandExitCode(const std::string& noun) {
  const int code = run_->ExitCode(
      *guard_, noun, [this](const std::string& text) { Say(text); });
  // Unfinished work and a stop signal have messages of their own.
  const bool stopped_at_once =
      run_->signalled_leftovers() && !guard_->cut_leftovers() && !told_to_stop_;
  if (code == 0 && options_.in_recorded_run &&
      (guard_->stopped_daemons() || stopped_at_once)) {
    Say("warning: a stopped process may still have been working, but that does "
        "not fail the run; to fail such a run, set --leftover-timeout "
        "(TENURE_LEFTOVER_TIMEOUT) above 0");
  }
  return code;
}

void Supervisor::Act() {
  if (exit_code_) return;
  if (!running_) return claim_->Act();
  const Instant now = Now();
  FollowHook(now);
  const GuardOrders orders = guard_->Decide(now);
  if (orders.kill || run_->orphaned()) Reap(kReapsWhileKilling);
  run_->CarryOut(orders, now, &*guard_);
  if (guard_->gone()) {
    running_ = false;
    hook_.Kill();
    hook_until_.reset();
    if (options_.probe_state) options_.probe_state->MarkEnded();
    claim_->OnCommandGone();
    return claim_->Act();
  }
  if (guard_->Stuck(now) && !std::exchange(said_stuck_, true)) {
    Say(run_->WhyItLives());
  }
}

void Supervisor::Wait() {
  const Instant now = Now();
  Duration next = claim_->NextDeadline(now);
  std::vector<int> readable = claim_->fds();
  // Once the command is gone, the watchdog's EOF would wake us for ever.
  if (running_) {
    next = std::min(next, guard_->NextDeadline(now));
    if (hook_until_) {
      const bool waits = hook_.running() && !WasSignalled();
      next = std::min(next, waits ? hook_until_->Remaining(now) : Duration{0});
    }
    readable.push_back(run_->fd());
  }
  Poll(readable, next);
}

// Also returns when a signal has come, or a line can be written.
void Supervisor::Poll(const std::vector<int>& readable, Duration most) {
  errors_.Write();
  timer_.Arm(most);
  std::vector<pollfd> fds = {pollfd{timer_.fd(), POLLIN, 0},
                             pollfd{signals_.fd(), POLLIN, 0},
                             pollfd{errors_.fd(), POLLOUT, 0}};
  for (const int fd : readable) fds.push_back(pollfd{fd, POLLIN, 0});
  ::poll(fds.data(), fds.size(), more_dead_ ? 0 : -1);
  timer_.Clear();
}

void Supervisor::PassSignalsOn() {
  for (const int signal : signals_.Take()) {
    interrupted_ |= signal == SIGINT;
    const bool stops =
        options_.stop_signals.Stops(signal, signals_.CameFromOutside(signal));
    if (running_) {
      guard_->OnSignal(signal);
      passed_on_.insert(signal);
      if (options_.stop_signals.MayStop(signal)) {
        guard_->OnPossibleStop(signal, Now());
      }
      if (!stops) continue;
      told_to_stop_ = signal;
      guard_->OnStopRequest();
    } else if (signal == SIGTSTP) {
      os::StopOwnJob(SIGTSTP);
    } else {
      claim_->OnSignal(signal, stops);
    }
  }
}

// As PID 1 this process also reaps the orphans of others.
void Supervisor::Reap(int most) {
  const auto reaped = ReapChildren(most, [this](pid_t pid, int status) {
    if (run_) run_->NoteReaped(pid);
    if (hook_.NoteReaped(pid) && status != 0) Say("the preStop hook failed");
    claim_->OnChildEnd(pid, status);
    const auto code = own_sidecar_.NoteEnd(pid, status);
    if (!code || exit_code_) return;
    // A sidecar that exited has said why.
    if (WIFSIGNALED(status)) {
      Say("the sidecar of --direct was killed by signal " +
          std::to_string(WTERMSIG(status)) +
          (WTERMSIG(status) == SIGKILL
               ? "; did its container run out of memory?"
               : ""));
    }
    claim_->OnSidecarEnd(*code);
  });
  more_dead_ = reaped == most;
}

void Supervisor::EndOwnSidecar() {
  bool told = told_to_stop_ != 0 || (!guard_ && *exit_code_ > kExitSignal);
  // After Ctrl-C during the wait, the sidecar must not stay to observe a silent
  // holder. It still gets the time to withdraw its request.
  const bool cancelled =
      interrupted_ && !guard_ && options_.own_sidecar_drain == Duration{0};
  while (own_sidecar_.running()) {
    own_sidecar_.End(Now());
    if (cancelled) own_sidecar_.Hurry(Now());
    if (WaitForSignals(cancelled ? std::chrono::milliseconds(100)
                                 : own_sidecar_.NextDeadline(Now()))) {
      // The first signal may come when we are ending anyway.
      if (std::exchange(told, true)) own_sidecar_.Hurry(Now());
    }
    Reap(kReapsInATurn);
  }
}

// Waits at most a second for somebody to read the last lines, and stops
// waiting at a signal to end.
void Supervisor::SayLastLines() {
  const Deadline limit{Now(), kLastLines};
  errors_.Write();
  while (errors_.waiting() && !limit.Passed(Now())) {
    if (WaitForSignals(limit.Remaining(Now()))) return;
  }
}

// Waits at most `most`, or until a line can be written. True if a signal came
// that ends programs.
bool Supervisor::WaitForSignals(Duration most) {
  Poll({}, most);
  return std::ranges::any_of(signals_.Take(), &os::EndsPrograms);
}

}  // namespace tenure::exec
