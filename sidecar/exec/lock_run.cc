#include "sidecar/exec/lock_run.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "sidecar/base/duration_text.h"
#include "sidecar/base/exit_code.h"
#include "sidecar/base/text.h"
#include "sidecar/exec/claim.h"
#include "sidecar/exec/grant_link.h"
#include "sidecar/exec/grant_run.h"
#include "sidecar/exec/grant_waiter.h"
#include "sidecar/exec/skip_pipe.h"
#include "sidecar/exec/supervisor.h"
#include "sidecar/exec/unlocker.h"

namespace tenure::exec {
namespace {

class LockClaim : public Claim {
 public:
  LockClaim(const ExecOptions& options, const LockOptions& lock,
            Supervisor* supervisor)
      : options_(options),
        lock_(lock),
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
    if (exit_code_) return;
    if (const auto wait = waiter_.TakeRequest(now)) {
      link_.Acquire(Target(), *wait, now);
    }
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
    return std::min({next, link_.NextDeadline(now), waiter_.NextDeadline(now)});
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
    if (!command_ && !exit_code_) ActWaiting(now);
    if (exit_code_ && unlocker_.idle()) supervisor_.Exit(*exit_code_);
  }

  void OnSignal(int signal, bool stops) override {
    if (!stops) return;
    waiter_.OnSignal(signal);
    stopped_ = true;
    if (command_) GiveBack(/*worked=*/false);
  }

  void OnCommandGone() override { command_->OnCommandGone(); }

  void OnSidecarEnd(int code) override {
    if (!command_ && !exit_code_) supervisor_.Exit(code);
  }

 private:
  std::string Target() const {
    return "/v1/lock?key=" + PercentEncoded(lock_.key) +
           "&holdAtLeast=" + FormatDuration(options_.ending.hold_at_least);
  }

  void OnGranted(const GrantResponse& response, const Instant& now) {
    link_.Cancel();
    const Grant& grant = response.grant;
    grant_ = grant.id;
    if (stopped_) return GiveBack(/*worked=*/false);
    Command command = PreparedCommand(options_, waiter_.TimeLeft(now));
    const std::string name = LockVariable(lock_.enclosing.size());
    command.environment.insert(
        command.environment.end(),
        {{"TENURE_LOCK", lock_.key},
         {name, lock_.key},
         {name + "_GENERATION", std::to_string(grant.generation)},
         {name + "_GROUP", response.group},
         {name + "_HOLDER", grant.holder}});
    skips_.PassTo(&command);
    command_.emplace(
        options_, &supervisor_, "lock", grant, std::move(command),
        [this] { UnlockAndWait(options_.control_socket, grant_); });
  }

  // A hold after work that was not done would make its retry skip.
  void GiveBack(bool worked) {
    unlocker_.Add(grant_, !worked);
    command_.reset();
  }

  void ActOnCommand(const Instant& now) {
    if (command_->state() == GrantRun::State::kEnded) {
      exit_code_ = command_->exit_code();
      const bool skipped = skips_.InnerSkipped();
      if (skipped) skips_.TellOuter();
      // Many programs exit with 0 when they are told to stop.
      GiveBack(exit_code_ == 0 && !skipped && supervisor_.told_to_stop() == 0);
    } else if (command_->state() == GrantRun::State::kNotConfirmed) {
      waiter_.OnGivenBack(now);
      GiveBack(/*worked=*/false);
    }
  }

  void ActWaiting(const Instant& now) {
    if (const auto end = waiter_.Decide(now)) {
      link_.Cancel();
      supervisor_.Say(end->message);
      exit_code_ = end->exit_code;
      skips_.TellOuter();
    } else if (const auto line = waiter_.TakeLine(now)) {
      supervisor_.Say(*line);
    }
  }

  const ExecOptions& options_;
  const LockOptions& lock_;
  Supervisor& supervisor_;
  const std::string subject_;
  GrantWaiter waiter_;
  GrantLink link_;  // for the requests of waiter_
  Unlocker unlocker_;
  SkipPipe skips_;
  std::string grant_;
  std::optional<GrantRun> command_;
  bool stopped_ = false;          // by a signal
  std::optional<int> exit_code_;  // once the unlock is done
};

}  // namespace

std::string LockVariable(std::size_t index) {
  return "TENURE_LOCK_" + std::to_string(index + 1);
}

int RunUnderLock(const ExecOptions& options, const LockOptions& lock) {
  Supervisor supervisor(options);
  LockClaim claim(options, lock, &supervisor);
  return supervisor.Run(&claim);
}

}  // namespace tenure::exec
