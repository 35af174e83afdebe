#include "sidecar/exec/lease/exec_run.h"

#include <algorithm>
#include <chrono>
#include <csignal>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "sidecar/core/authority/run_id.h"
#include "sidecar/core/status/error_json.h"
#include "sidecar/core/status/lease_status.h"
#include "sidecar/core/work/attempt.h"
#include "sidecar/exec/lease/lease_trial.h"
#include "sidecar/exec/lease/outcome_text.h"
#include "sidecar/exec/lease/sidecar_talk.h"
#include "sidecar/exec/lease/waiter.h"
#include "sidecar/exec/process/claim.h"
#include "sidecar/exec/process/executable.h"
#include "sidecar/exec/process/guard.h"
#include "sidecar/exec/process/hook_process.h"
#include "sidecar/exec/process/run_outcome.h"
#include "sidecar/exec/process/supervisor.h"
#include "sidecar/exec/process/trial_files.h"
#include "sidecar/support/base/exit_code.h"
#include "sidecar/support/os/clock.h"

namespace tenure::exec {
namespace {

using std::chrono::milliseconds;
using std::chrono::seconds;

// While it waits, exec polls the status. With a stream of events it polls less
// often, only in case an event is missed.
constexpr Duration kPollInterval = milliseconds(500);
constexpr Duration kPollIntervalWithEvents = seconds(2);
constexpr Duration kPollAfterConflict = milliseconds(50);
// These bound the interval once the command has started.
constexpr Duration kShortestPollInterval = milliseconds(20);
constexpr Duration kLongestPollInterval = seconds(5);

// Builds the command and its environment. A nested exec gets `time_left` as its
// --timeout.
Command GrantedCommand(const ExecOptions& options, const WorkRun& self,
                       const status::LeaseStatus& state, Duration time_left) {
  const std::string generation = std::to_string(state.generation);
  Command command = PreparedCommand(options, time_left);
  command.environment.insert(
      command.environment.end(),
      {{"TENURE_LEASE", state.lease},
       {"TENURE_GENERATION", generation},
       {config::GenerationVariable(state.lease), generation},
       {"TENURE_HOLDER", state.identity}});
  if (!command.launcher.empty()) {
    command.environment.emplace_back(kLeaseNamespaceVariable, state.name_space);
  }
  std::vector<Enclosing> enclosing = options.waiting.enclosing;
  enclosing.push_back({state.lease, state.identity, self.by, self.id});
  command.environment.emplace_back(kEnclosingVariable,
                                   EnclosingText(enclosing));
  return command;
}

// The sidecar admits "OUTER.INNER" as a part of the work of OUTER.
WorkRun OwnRun(const ExecOptions& options) {
  WorkRun run = NewWorkRun(options.waiting.once, os::ReadEntropy());
  for (const Enclosing& outer : options.waiting.enclosing) {
    if (options.lease.empty() || outer.lease == options.lease) {
      return WorkRun{run.id, outer.by + "." + run.by};
    }
  }
  return run;
}

// Drives a work::Attempt from outside the sidecar: status documents go in, and
// its commands go out as HTTP requests.
class LeaseClaim : public Claim {
 public:
  LeaseClaim(const ExecOptions& options, Supervisor* supervisor)
      : options_(options),
        supervisor_(*supervisor),
        waiter_(options.waiting, Now()),
        attempt_(
            {options.waiting.once, options.waiting.rerun},
            {.hold_at_least = options.hold_at_least, .outlives_sidecar = true}),
        self_(OwnRun(options)),
        sidecar_(options.control_socket, options.lease, self_,
                 options.waiting.rerun) {
    if (options.waiting.skip_if_held) sidecar_.WorkAlone();
    if (!options.trial) return;
    trial_.emplace(*options.trial);
    trial_files_.emplace(options.probe_state->path());
  }

  // A command that had to be killed may have left files behind, so its
  // container restarts.
  bool WaitsAgain() const {
    return trial_ && trial_->WaitsAgain() && !hurried_ &&
           supervisor_.told_to_stop() == 0 &&
           result_.exit_code != kExitSignal + SIGKILL;
  }

  void Send() override {
    const bool tries = options_.waiting.timeout == Duration{0};
    sidecar_.SetUrgent(IsWaiting() &&
                       (tries || work::IsUrgent(waiter_.TimeLeft(Now()))));
    if (trial_) ReportHealth();
    if (const auto reply = sidecar_.Send(Now())) OnReply(*reply);
  }

  std::vector<int> fds() const override {
    return {sidecar_.link_fd(), sidecar_.feed_fd()};
  }

  Duration NextDeadline(const Instant& now) const override {
    return std::min(
        {sidecar_.NextDeadline(now), attempt_.NextDeadline(now),
         MayGiveUp() ? waiter_.NextDeadline(now) : Duration::max()});
  }

  void Receive() override {
    if (const auto reply = sidecar_.Receive(Now())) OnReply(*reply);
  }

  void Act() override {
    if (MayGiveUp()) {
      if (const auto end = waiter_.Decide(Now())) GiveUp(*end);
    }
    Step();
    if (MayGiveUp()) supervisor_.Say(waiter_.TakeLine(Now()).value_or(""));
  }

  void OnSignal(int signal, bool stops) override {
    if (!stops) return;
    hurried_ = true;
    return IsWaiting() ? waiter_.OnSignal(signal) : attempt_.Hurry(Now());
  }

  void OnCommandGone() override {
    const Guard& guard = supervisor_.guard();
    const bool lost = !guard.loss().empty();
    int code = supervisor_.CommandExitCode("lease");
    if (options_.in_recorded_run) code = CodeInRun(code, guard);
    stopped_ = code == 0 || lost || supervisor_.Forwarded(code - kExitSignal);
    if (trial_) {
      checks_.Kill();
      trial_->OnChecks(trial_files_->Results(supervisor_.started()));
      stopped_ =
          !trial_->OnCommandGone(!stopped_, supervisor_.told_to_stop() != 0);
      SetGate();
    }
    const int signal = InterruptingSignal(supervisor_.told_to_stop(), guard);
    result_ = code == 0 && signal != 0 && !self_.id.empty()
                  ? Interrupted(self_.id, signal)
                  : RunOutcome{code, ""};
    reported_code_ = result_.exit_code;
    const work::End end =
        reported_code_ == 0 ? work::End::kSucceeded : work::End::kFailed;
    attempt_.Finish(Lease(), lost ? work::End::kLost : end);
    // The queue must tell a stopped server from a finished job, whatever it
    // returned. A failed liveness check can also end it through a preStop hook.
    if ((supervisor_.told_to_stop() != 0 && self_.id.empty()) ||
        (trial_ && (trial_->displaced() || (code == 0 && !stopped_))))
      reported_code_ = kExitSignal + SIGTERM;
  }

  void OnSidecarEnd(int code) override {
    if (IsWaiting()) supervisor_.Exit(code);
  }

  void OnChildEnd(pid_t pid, int /*status*/) override {
    if (checks_.NoteReaped(pid)) sidecar_.AskAgain(Now(), Duration{0});
  }

 private:
  using Kind = work::Command::Kind;

  static Instant Now() { return Supervisor::Now(); }
  bool IsWaiting() const { return attempt_.phase() == work::Phase::kWaiting; }
  // A registration is awaited, because only its reply says what to undo.
  bool MayGiveUp() const {
    return IsWaiting() && attempt_.pending() != Kind::kRegister;
  }

  work::LeaseView Lease() const {
    work::LeaseView lease = work::ViewOf(status_, Now());
    // The enclosing work has started already, and this is only a part of it.
    if (waiter_.nested()) {
      lease.closing = false;
      lease.renewal_error = {};
    }
    return lease;
  }

  void Step() {
    const work::Command command = attempt_.Step(Lease());
    if (attempt_.phase() == work::Phase::kFinishing) sidecar_.StopAsking();
    if (attempt_.phase() == work::Phase::kFinished) {
      const RunOutcome end = FinalExit(attempt_, result_);
      supervisor_.Say(end.message);
      supervisor_.Exit(end.exit_code);
    }
    const auto request = [&](SidecarReply::Kind kind) {
      sidecar_.AskControl(kind, command.generation, registered_lease_,
                          reported_code_, stopped_);
    };
    switch (command.kind) {
      case Kind::kNone:
        return;
      case Kind::kRegister:
        registered_lease_ = status_.lease;
        return request(SidecarReply::Kind::kWork);
      case Kind::kStart:
        return StartCommand();
      case Kind::kRecord:
        return request(SidecarReply::Kind::kRun);
      case Kind::kUnregister:
        return request(SidecarReply::Kind::kDone);
    }
  }

  // A command that could not start reports none, so it displaces no other.
  void ReportHealth() {
    std::optional<bool> healthy;
    if (supervisor_.running())
      trial_->OnChecks(trial_files_->Results(supervisor_.started()));
    if (!IsWaiting() ||
        RecordedExecutableProblem(trial_files_->probe_state()).empty()) {
      healthy = trial_->IsHealthy();
    }
    sidecar_.SetHealth(healthy, trial_->StartLimit());
  }

  void FollowTrial() {
    std::optional<Duration> running;
    if (supervisor_.running())
      running = ShortestElapsed(supervisor_.started(), Now());
    const LeaseTrial::Orders orders =
        trial_->OnStatus(status_.revision, status_.lease_duration, running);
    SetGate();
    supervisor_.Say(orders.line);
    if (!orders.stop) return;
    checks_.Kill();
    if (running) return supervisor_.StopCommand();
    GiveUp({kExitNotInTime, ""});
  }

  void SetGate() {
    if (const auto gate = trial_->gate()) trial_files_->SetGate(*gate);
  }

  // The kubelet's probe comes too seldom to decide when the label is set. It
  // still does if this process cannot be forked.
  void BeginTrial() {
    const CommandTrial& trial = *options_.trial;
    if (trial.checked) {
      checks_.Start([&] { return trial.await_checks(supervisor_.started()); },
                    options_.signals);
    }
    sidecar_.AskAgain(Now(), Duration{0});
  }

  void GiveUp(const NotRun& end) {
    supervisor_.Say(end.message);
    result_.exit_code = end.exit_code;
    attempt_.Withdraw();
  }

  void StartCommand() {
    sidecar_.Follow(registered_lease_);
    sidecar_.KeepRun();
    supervisor_.Say(ShortenedMargin(options_.guarding, status_));
    const Result<void> started = supervisor_.Start(
        GrantedCommand(options_, self_, status_, waiter_.TimeLeft(Now())),
        status_, [this] {
          TellDone(options_.control_socket, registered_lease_, self_,
                   attempt_.generation());
        });
    if (started && trial_) BeginTrial();
    if (started) return SchedulePoll();
    GiveUp({kExitOwnFailure, started.error().message});
    Step();
  }

  void OnReply(const SidecarReply& reply) {
    switch (reply.kind) {
      case SidecarReply::Kind::kState:
        return OnStatus(reply);
      case SidecarReply::Kind::kWork:
        return OnRegistered(reply);
      case SidecarReply::Kind::kRun:
        return OnRecorded(reply);
      case SidecarReply::Kind::kDone:
        return OnUnregistered(reply);
    }
  }

  void OnStatus(const SidecarReply& reply) {
    Result<status::LeaseStatus> read =
        status::ReadStatus(reply.text, reply.asked);
    if (!read) {
      // Once the command runs, a lost reply does not move its deadline.
      if (IsWaiting()) OnNoStatus(reply);
      return sidecar_.AskAgain(Now(), kPollInterval);
    }
    status_ = *std::move(read);
    if (IsWaiting()) waiter_.OnReport(status_);
    if (supervisor_.running()) supervisor_.OnReport(status_, Now());
    if (trial_) FollowTrial();
    SchedulePoll();
  }

  void OnNoStatus(const SidecarReply& reply) {
    const std::string error = status::ReadError(reply.text);
    AwaitNewStatus(kPollInterval);
    if (status::SidecarHasOnlyGroup(reply.text)) {
      waiter_.OnRefused(
          "it has a group and no lease; add --lock KEY or --shards N, or give "
          "the sidecar a --lease");
    } else if (reply.status == 400 && error.starts_with("no parameter \"by")) {
      waiter_.OnRefused("this is its status socket; name its control socket");
    } else if (reply.status >= 400 && reply.status < 500) {
      waiter_.OnRefused(
          error + (options_.lease.empty() ? "; name one with --lease" : ""));
    } else {
      waiter_.OnUnreachable(error, Now());
    }
  }

  void SchedulePoll() {
    Duration interval = kPollInterval;
    if (IsWaiting()) {
      // No event announces another holder's renewal or another start's end.
      const bool notified = sidecar_.feed_fd() >= 0 && !waiter_.UnderWay() &&
                            !options_.waiting.skip_if_held;
      if (notified) interval = kPollIntervalWithEvents;
    } else if (supervisor_.running()) {
      interval = supervisor_.guard().Certain(Now()) / 2;
      if (trial_ && trial_->IsUndecided())
        interval = std::min(interval, kPollInterval);
    } else if (const work::LeaseView lease = Lease(); lease.term != 0) {
      interval = lease.valid_for / 2;
    }
    sidecar_.AskAgain(Now(), std::clamp(interval, kShortestPollInterval,
                                        kLongestPollInterval));
  }

  // The last status is known to be outdated, so nothing is registered by it.
  void AwaitNewStatus(Duration delay) {
    status_.certainty = Certainty::kUncertain;
    sidecar_.AskAgain(Now(), delay);
  }

  void OnRegistered(const SidecarReply& reply) {
    Result<status::LeaseStatus> grant =
        reply.status == 200 ? status::ReadStatus(reply.text, reply.asked)
                            : Fail(ErrorCode::kUnavailable, reply.text);
    if (!grant || grant->certainty != Certainty::kHeld) {
      attempt_.OnReply(Now(), work::Reply::kTryAgain);
      const std::string error = status::ReadError(reply.text);
      // This is not a control socket, so asking again would not help.
      if (reply.status == 404) return waiter_.OnRefused(error);
      waiter_.OnWorkRefused(error);
      // With 503, too much work runs or the sidecar is stopping. That lasts.
      return AwaitNewStatus(reply.status == 503 ? kPollInterval
                                                : kPollAfterConflict);
    }
    attempt_.OnReply(Now(), work::Reply::kAccepted);
    // The reply lacks the sidecar's settings, and lists our own run.
    grant->lease = registered_lease_;
    grant->name_space = status_.name_space;
    grant->identity = status_.identity;
    grant->lease_duration = status_.lease_duration;
    grant->runs_under_way.clear();
    status_ = *std::move(grant);
    waiter_.OnReport(status_);
  }

  // Recording a run twice does no harm, so a lost reply is retried.
  void OnRecorded(const SidecarReply& reply) {
    work::Reply result = work::Reply::kTryAgain;
    if (reply.status == 200) {
      result = work::Reply::kAccepted;
    } else if (reply.status == 409) {
      sidecar_.AskAgain(Now(), Duration{0});  // The term has ended.
    } else if (reply.status >= 400 && reply.status < 500) {
      result = work::Reply::kRejected;
    }
    attempt_.OnReply(Now(), result, status::ReadError(reply.text));
  }

  // The sidecar counts each request, so only one that was not sent is retried.
  void OnUnregistered(const SidecarReply& reply) {
    attempt_.OnReply(
        Now(), reply.sent ? work::Reply::kAccepted : work::Reply::kTryAgain);
    if (IsWaiting()) return AwaitNewStatus(Duration{0});
    if (reply.sent && reply.status != 200) {
      supervisor_.Say(
          "the sidecar rejected the report that the work is done: " +
          status::ReadError(reply.text));
    }
  }

  const ExecOptions& options_;
  Supervisor& supervisor_;
  Waiter waiter_;
  work::Attempt attempt_;
  const WorkRun self_;
  SidecarTalk sidecar_;
  std::optional<LeaseTrial> trial_;
  std::optional<TrialFiles> trial_files_;  // with `trial_`
  HookProcess checks_;
  status::LeaseStatus status_;
  // With slots, a later status can be that of another lease.
  std::string registered_lease_;
  // It is replaced when the command ends or the wait is given up.
  RunOutcome result_{kExitOwnFailure, ""};
  int reported_code_ = 0;  // The sidecar gets 0 if the command never ran.
  bool stopped_ = false;   // The command did not fail by itself.
  bool hurried_ = false;   // A stop signal came while no command ran.
};

}  // namespace

int RunExec(const ExecOptions& options) {
  while (true) {
    Supervisor supervisor(options);
    LeaseClaim claim(options, &supervisor);
    const int code = supervisor.Run(&claim);
    if (!claim.WaitsAgain()) return code;
    options.probe_state->MarkWaiting();
  }
}

}  // namespace tenure::exec
