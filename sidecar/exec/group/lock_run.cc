#include "sidecar/exec/group/lock_run.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "sidecar/exec/group/grant_link.h"
#include "sidecar/exec/group/grant_run.h"
#include "sidecar/exec/group/grant_waiter.h"
#include "sidecar/exec/group/skip_pipe.h"
#include "sidecar/exec/group/unlocker.h"
#include "sidecar/exec/process/claim.h"
#include "sidecar/exec/process/run_outcome.h"
#include "sidecar/exec/process/supervisor.h"
#include "sidecar/support/base/duration_text.h"
#include "sidecar/support/base/exit_code.h"
#include "sidecar/support/base/text.h"

namespace tenure::exec {
namespace {

// The code of an unlock whose work never began, or may be half done.
constexpr int kNotDone = 1;

// Waits for the lock (waiter_), runs the command (command_), and then unlocks
// (unlocker_) or has the run recorded (recording_).
class LockClaim : public Claim {
 public:
  LockClaim(const ExecOptions& options, const LockOptions& lock,
            Supervisor* supervisor)
      : options_(options),
        lock_(lock),
        run_id_(options.waiting.once),
        supervisor_(*supervisor),
        subject_("lock " + OneLine(lock.key, lock.key.size())),
        waiter_(options.waiting, subject_, Supervisor::Now()),
        link_(options.control_socket),
        unlocker_(options.control_socket),
        skips_(lock.outer_pipe, lock.nests) {}

  void Send() override {
    const Instant now = Supervisor::Now();
    unlocker_.Send(now);
    if (command_) return command_->Send();
    if (exit_code_ || recording_) return;
    if (const auto wait = waiter_.TakeRequest(now)) Request(*wait, now);
  }

  std::vector<int> fds() const override {
    std::vector<int> all = unlocker_.fds();
    all.push_back(command_ ? command_->fd() : link_.fd());
    return all;
  }

  Duration NextDeadline(const Instant& now) const override {
    const Duration next = unlocker_.NextDeadline(now);
    if (command_) return std::min(next, command_->NextDeadline(now));
    if (exit_code_) return next;
    const Duration due = !recording_  ? waiter_.NextDeadline(now)
                         : record_by_ ? record_by_->Remaining(now)
                                      : Duration::max();
    return std::min({next, link_.NextDeadline(now), due});
  }

  void Receive() override {
    const Instant now = Supervisor::Now();
    if (const std::string why = unlocker_.Receive(now); !why.empty()) {
      supervisor_.Say("could not unlock, so " + subject_ +
                      " is free only after a lease duration: " + why);
    }
    if (command_) return command_->Receive();
    const std::optional<GrantResponse> response = link_.Receive(now);
    if (!response) return;
    if (recording_) return Finish(OutcomeOfUnlock(run_id_, *response));
    if (response->status == 200) return OnGranted(*response, now);
    if (response->reason == "busy" &&
        std::ranges::count(lock_.enclosing, lock_.key) != 0) {
      waiter_.End({kExitUsage,
                   "nothing was run: an enclosing `tenure exec` "
                   "holds " +
                       subject_ +
                       " until this one ends; run the inner "
                       "command without `tenure exec`"});
    }
    waiter_.OnRefusal(*response, now);
  }

  void Act() override {
    const Instant now = Supervisor::Now();
    if (command_) ActOnCommand(now);
    if (recording_ && record_by_ && record_by_->Passed(now)) {
      Finish(
          Unrecorded(run_id_, "a stop signal ended the wait for the record"));
    }
    if (Waiting()) ActWaiting(now);
    if (exit_code_ && unlocker_.idle()) supervisor_.Exit(*exit_code_);
  }

  void OnSignal(int signal, bool stops) override {
    if (!stops) return;
    waiter_.OnSignal(signal);
    stopped_ = true;
    if (command_) GiveBack(kExitSignal + signal);
    if (recording_ && !record_by_) {
      record_by_ = Deadline{Supervisor::Now(), kRecordAfterSignal};
    }
  }

  void OnCommandGone() override { command_->OnCommandGone(); }

  void OnSidecarEnd(int code) override {
    if (Waiting()) supervisor_.Exit(code);
  }

 private:
  bool Waiting() const { return !command_ && !recording_ && !exit_code_; }

  void Request(Duration wait, const Instant& now) {
    const std::string key = "?key=" + PercentEncoded(lock_.key);
    if (!run_id_.empty()) {
      return link_.Acquire("/v1/once" + key + "&run=" + PercentEncoded(run_id_),
                           wait, now);
    }
    // The header ends the hold also if we are killed and the grant lapses.
    link_.Acquire("/v1/lock" + key +
                      "&holdAtLeast=" + FormatDuration(options_.hold_at_least),
                  wait, now, "Tenure-Hold: success");
  }

  void OnGranted(const GrantResponse& response, const Instant& now) {
    link_.Cancel();
    const Grant& grant = response.grant;
    grant_ = grant.id;
    if (stopped_) return GiveBack(kNotDone);
    Command command = PreparedCommand(options_, waiter_.TimeLeft(now));
    AddLockVariables(lock_, response, run_id_, &command);
    skips_.PassTo(&command);
    command_.emplace(
        options_, &supervisor_, "lock", grant, std::move(command),
        [this] { UnlockAndWait(options_.control_socket, grant_); });
  }

  // Only 0 keeps a hold: after work that was not done, its retry would skip.
  void GiveBack(int code) {
    unlocker_.Add(grant_, code);
    command_.reset();
  }

  void ActOnCommand(const Instant& now) {
    if (command_->state() == GrantRun::State::kEnded) {
      int code = command_->exit_code();
      if (code == 0 && options_.in_recorded_run) {
        code = CodeInRun(code, supervisor_.guard());
      }
      if (code == 0) return run_id_.empty() ? OnSuccess() : OnRunSuccess(now);
      exit_code_ = code;
      GiveBack(code);
    } else if (command_->state() == GrantRun::State::kNotConfirmed) {
      waiter_.OnGivenBack(now);
      GiveBack(kNotDone);
    }
  }

  void OnSuccess() {
    exit_code_ = kExitOk;
    const bool skipped = skips_.InnerSkipped();
    if (skipped) skips_.TellOuter();
    // Many programs exit with 0 when they are told to stop.
    GiveBack(skipped || supervisor_.told_to_stop() != 0 ? kNotDone : kExitOk);
  }

  void OnRunSuccess(const Instant& now) {
    if (const int signal = InterruptingSignal(supervisor_.told_to_stop(),
                                              supervisor_.guard())) {
      Finish(Interrupted(run_id_, signal));
      return GiveBack(kExitSignal + signal);
    }
    command_.reset();
    recording_ = true;
    link_.ReportSuccess(grant_, now);
  }

  void Finish(const RunOutcome& outcome) {
    link_.Cancel();
    recording_ = false;
    supervisor_.Say(outcome.message);
    exit_code_ = outcome.exit_code;
  }

  void ActWaiting(const Instant& now) {
    if (const auto end = waiter_.Decide(now)) {
      Finish({end->exit_code, end->message});
      skips_.TellOuter();
    } else if (const auto line = waiter_.TakeLine(now)) {
      supervisor_.Say(*line);
    }
  }

  const ExecOptions& options_;
  const LockOptions& lock_;
  const std::string& run_id_;  // "": no --once
  Supervisor& supervisor_;
  const std::string subject_;
  GrantWaiter waiter_;
  GrantLink link_;  // for the requests of waiter_, and for the record
  Unlocker unlocker_;
  SkipPipe skips_;
  std::string grant_;
  std::optional<GrantRun> command_;
  bool recording_ = false;
  std::optional<Deadline> record_by_;  // after a stop signal
  bool stopped_ = false;               // by a signal
  std::optional<int> exit_code_;       // once the unlock is done
};

}  // namespace

void AddLockVariables(const LockOptions& lock, const GrantResponse& granted,
                      const std::string& run_id, Command* command) {
  const std::string name = LockVariable(lock.enclosing.size());
  command->environment.insert(
      command->environment.end(),
      {{"TENURE_LOCK", lock.key},
       {name, lock.key},
       {name + "_GENERATION", std::to_string(granted.grant.generation)},
       {name + "_GROUP", granted.group},
       {name + "_NAMESPACE", granted.name_space},
       {name + "_HOLDER", granted.grant.holder}});
  if (!run_id.empty()) command->environment.emplace_back(name + "_RUN", run_id);
}

int RunUnderLock(const ExecOptions& options, const LockOptions& lock) {
  Supervisor supervisor(options);
  LockClaim claim(options, lock, &supervisor);
  return supervisor.Run(&claim);
}

}  // namespace tenure::exec
