#include "sidecar/exec/group/schedule_run.h"

#include <algorithm>
#include <chrono>
#include <csignal>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "sidecar/exec/group/grant_link.h"
#include "sidecar/exec/group/grant_response.h"
#include "sidecar/exec/group/grant_run.h"
#include "sidecar/exec/group/schedule_outcome.h"
#include "sidecar/exec/group/unlocker.h"
#include "sidecar/exec/process/claim.h"
#include "sidecar/exec/process/command.h"
#include "sidecar/exec/process/supervisor.h"
#include "sidecar/support/base/deadline.h"
#include "sidecar/support/base/duration_text.h"
#include "sidecar/support/base/exit_code.h"
#include "sidecar/support/base/instant.h"
#include "sidecar/support/base/text.h"
#include "sidecar/support/cron/job_spec.h"
#include "sidecar/support/cron/schedule.h"
#include "sidecar/support/os/clock.h"

namespace tenure::exec {
namespace {

constexpr Duration kAfterRefusal = std::chrono::seconds(1);
// Until the sidecar is reached for the first time.
constexpr Duration kWhileUnreached = std::chrono::milliseconds(50);
constexpr Duration kBetweenWarnings = std::chrono::minutes(1);
// Shorter work may just have begun right before a firing.
constexpr Duration kMayHangAfter = std::chrono::seconds(10);

std::string ScheduleTarget(const std::string& key,
                           const config::ScheduledJob& job) {
  std::string target = "/v1/schedule?key=" + PercentEncoded(key);
  for (const auto& [name, value] : job.parameters) {
    target += "&" + name + "=" + PercentEncoded(value);
  }
  return target;
}

// Exits now, so that a rollout stalls instead of every firing failing later.
// Before that it tells the sidecar, because a new job would not be listed.
class FailedStart : public Claim {
 public:
  FailedStart(const ExecOptions& options, const std::string& key,
              const config::ScheduledJob& job, Supervisor* supervisor)
      : outcome_(*options.failed_start),
        supervisor_(*supervisor),
        awaits_sidecar_(options.waiting.own_sidecar),
        target_(ScheduleTarget(key, job) +
                "&error=" + PercentEncoded(outcome_.message)),
        link_(options.control_socket),
        exit_by_{Supervisor::Now(),
                 awaits_sidecar_ ? kOwnSidecarStarts : kSidecarAnswers} {
    supervisor_.Say("job " + OneLine(key, key.size()) + ": " +
                    outcome_.message);
  }

  void Send() override {
    const Instant now = Supervisor::Now();
    if (link_.busy() || !next_request_.Passed(now)) return;
    link_.Acquire(target_, std::nullopt, now, "Tenure-Error: text");
  }

  std::vector<int> fds() const override { return {link_.fd()}; }

  Duration NextDeadline(const Instant& now) const override {
    return std::min(
        exit_by_.Remaining(now),
        link_.busy() ? link_.NextDeadline(now) : next_request_.Remaining(now));
  }

  void Receive() override {
    const Instant now = Supervisor::Now();
    const std::optional<GrantResponse> response = link_.Receive(now);
    if (!response) return;
    next_request_ = Deadline{now, kWhileUnreached};
    if (response->responded || !awaits_sidecar_) done_ = true;
  }

  void Act() override {
    if (!done_ && !exit_by_.Passed(Supervisor::Now())) return;
    link_.Cancel();
    supervisor_.Exit(outcome_.exit_code);
  }

  void OnSignal(int /*signal*/, bool stops) override { done_ |= stops; }
  void OnSidecarEnd(int /*code*/) override { done_ = true; }

 private:
  static constexpr Duration kSidecarAnswers = std::chrono::seconds(1);
  static constexpr Duration kOwnSidecarStarts = std::chrono::seconds(10);

  const RunOutcome outcome_;
  Supervisor& supervisor_;
  const bool awaits_sidecar_;
  const std::string target_;
  GrantLink link_;
  const Deadline exit_by_;
  Deadline next_request_;
  bool done_ = false;
};

// In turn, it waits for an attempt, runs the command (command_), and reports
// the attempt's end (end_).
class ScheduleClaim : public Claim {
 public:
  ScheduleClaim(const ExecOptions& options, const LockOptions& lock,
                const config::ScheduledJob& job, Supervisor* supervisor)
      : options_(options),
        lock_(lock),
        schedule_(job.schedule),
        supervisor_(*supervisor),
        target_(ScheduleTarget(lock.key, job)),
        link_(options.control_socket),
        next_warning_{Supervisor::Now(), kAfterRefusal},
        reach_by_(Deadline{Supervisor::Now(), options.waiting.patience}) {
    for (const auto& [name, value] : job.parameters) {
      has_max_runtime_ |= name == "maxRuntime";
    }
    if (std::ranges::count(lock.enclosing, lock.key) != 0) {
      Say("an enclosing `tenure exec` holds this key, so no firing could run; "
          "use another key");
      Stop(kExitUsage);
      return;
    }
    Say(cron::NextFiringsText(job.schedule, os::ReadClocks().wall));
  }

  void Send() override {
    if (command_) return command_->Send();
    const Instant now = Supervisor::Now();
    if (exit_code_ || link_.busy() || !next_request_.Passed(now)) return;
    // With this header, an attempt counts only from GrantRun's first query.
    link_.Acquire(target_, std::nullopt, now, "Tenure-Lapse: yes");
    if (link_.fd() >= 0) reach_by_.reset();
  }

  std::vector<int> fds() const override {
    return {command_ ? command_->fd() : link_.fd()};
  }

  Duration NextDeadline(const Instant& now) const override {
    if (command_) return command_->NextDeadline(now);
    if (!link_.busy()) return next_request_.Remaining(now);
    return std::min(link_.NextDeadline(now),
                    exit_by_ ? exit_by_->Remaining(now) : Duration::max());
  }

  void Receive() override {
    if (command_) {
      WarnOfBlockedFiring();
      // After a stop signal, a confirmation must not start the command.
      if (supervisor_.running() || !exit_code_) command_->Receive();
      return;
    }
    const Instant now = Supervisor::Now();
    const std::optional<GrantResponse> response = link_.Receive(now);
    if (!response) return;
    if (end_) return OnReported(*response, now);
    if (response->status == 200) return OnGranted(*response);
    OnRefusal(*response, now);
  }

  void Act() override {
    const Instant now = Supervisor::Now();
    if (command_) ActBeforeStart();
    if (!exit_code_) return;
    if (end_) {
      if (!exit_by_) exit_by_ = Deadline{now, kRecordAfterSignal};
      if (!exit_by_->Passed(now)) return;
      GrantResponse none;
      none.error = "the sidecar had not confirmed it before the exit";
      OnReported(none, now);
    }
    link_.Cancel();
    supervisor_.Exit(*exit_code_);
  }

  void OnSignal(int signal, bool stops) override {
    if (stops || signal == SIGTERM) Stop(kExitOk);
  }

  void OnCommandGone() override {
    command_->OnCommandGone();
    // With --reload-signal TERM the work is complete, but the pod still ends.
    if (supervisor_.told_to_stop() != 0 || supervisor_.Forwarded(SIGTERM)) {
      Stop(kExitOk);
    }
    const int error = supervisor_.start_error();
    const std::string name = OneLine(options_.command.front(), 80);
    Report(error != 0
               ? NotStarted(name, error)
               : EndOfCommand(supervisor_.guard(), supervisor_.told_to_stop(),
                              options_.launcher.empty()
                                  ? name
                                  : name + " or a step before it"));
    if (end_ && cron::IsInterruption(end_->code) &&
        supervisor_.Forwarded(SIGTERM) && supervisor_.guard().loss().empty()) {
      Say("SIGTERM interrupted the attempt; to let short work finish during a "
          "rollout, make it ignore the signal (in a script: trap '' TERM) and "
          "set --reload-signal=TERM");
    }
    supervisor_.ForgetCommand();
  }

  void OnSidecarEnd(int code) override { Stop(code); }

 private:
  void Say(const std::string& text) {
    supervisor_.Say("job " + OneLine(lock_.key, lock_.key.size()) + ": " +
                    text);
  }

  void Stop(int code) {
    if (!exit_code_) exit_code_ = code;
  }

  // The responses to the grant's queries wake the loop often enough for this.
  void WarnOfBlockedFiring() {
    if (!warn_at_ || os::ReadClocks().wall < *warn_at_ ||
        ShortestElapsed(began_, Supervisor::Now()) < kMayHangAfter) {
      return;
    }
    warn_at_.reset();
    Say("the next firing is due, and waits for the running command; if the "
        "command can hang, set --max-runtime (tenure.dev/max-runtime)");
  }

  void OnRefusal(const GrantResponse& response, const Instant& now) {
    next_request_ = Deadline{now, reach_by_ ? kWhileUnreached : kAfterRefusal};
    if (exit_code_) return;
    if (const auto error = SetupError(response)) {
      Say(error->message);
      return Stop(error->exit_code);
    }
    if (reach_by_ && options_.waiting.own_sidecar) return;  // It is starting.
    if (reach_by_ && reach_by_->Passed(now)) {
      Say(response.error);
      return Stop(kExitUnreachable);
    }
    if (!next_warning_.Passed(now)) return;
    next_warning_ = Deadline{now, kBetweenWarnings};
    Say("asking the sidecar again: " + response.error);
  }

  void OnGranted(const GrantResponse& response) {
    link_.Cancel();
    granted_ = response;
    began_ = Supervisor::Now();
    if (!has_max_runtime_) warn_at_ = schedule_.Next(os::ReadClocks().wall);
    Command command = PreparedCommand(options_, Duration::max());
    AddLockVariables(lock_, response, response.scheduled_time, &command);
    // All are set, to replace those of an enclosing exec.
    command.environment.insert(
        command.environment.end(),
        {{"TENURE_RUN_ID", response.scheduled_time},
         {"TENURE_SCHEDULED_TIME", response.scheduled_time},
         {"TENURE_LAST_SUCCESS", response.last_success},
         {"TENURE_ATTEMPT", std::to_string(response.attempt)}});
    command_.emplace(
        options_, &supervisor_, "lock", response.grant, std::move(command),
        [this] { UnlockAndWait(options_.control_socket, granted_.grant.id); });
  }

  void ActBeforeStart() {
    if (exit_code_) return Report(Withdrawn("exec is stopping"));
    if (command_->state() == GrantRun::State::kNotConfirmed) {
      Report(Withdrawn("the lock was lost before the command could start"));
    } else if (command_->state() == GrantRun::State::kEnded) {
      Stop(command_->exit_code());
      Report(Withdrawn("the command could not be supervised"));
    }
  }

  void Report(AttemptEnd end) {
    const Instant now = Supervisor::Now();
    command_.reset();
    took_ = ShortestElapsed(began_, now);
    link_.EndAttempt(granted_.grant.id, end, now);
    end_ = std::move(end);
  }

  void OnReported(const GrantResponse& response, const Instant& now) {
    Say("firing " + granted_.scheduled_time + ", attempt " +
        std::to_string(granted_.attempt) + " (" + TimeText(took_) + ") " +
        EndText(*end_) + UnlockText(*end_, response));
    // A withdrawn attempt is due again at once, so other pods go first.
    next_request_ =
        Deadline{now, end_->withdrawn ? kAfterRefusal : Duration{0}};
    end_.reset();
  }

  const ExecOptions& options_;
  const LockOptions& lock_;
  const cron::Schedule schedule_;
  bool has_max_runtime_ = false;
  Supervisor& supervisor_;
  std::string target_;
  GrantLink link_;  // for the wait, and for the report
  Deadline next_request_;
  Deadline next_warning_;
  std::optional<Deadline> reach_by_;  // none: the sidecar has been reached

  GrantResponse granted_;  // of the latest attempt
  Instant began_;
  std::optional<WallTime> warn_at_;  // the first firing after began_
  Duration took_{0};
  std::optional<GrantRun> command_;
  std::optional<AttemptEnd> end_;

  std::optional<int> exit_code_;
  std::optional<Deadline> exit_by_;  // even if the report has no response
};

}  // namespace

int RunOnSchedule(const ExecOptions& options, const LockOptions& lock,
                  const config::ScheduledJob& job) {
  Supervisor supervisor(options);
  if (options.failed_start) {
    FailedStart claim(options, lock.key, job, &supervisor);
    return supervisor.Run(&claim);
  }
  ScheduleClaim claim(options, lock, job, &supervisor);
  return supervisor.Run(&claim);
}

}  // namespace tenure::exec
