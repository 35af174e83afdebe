#include "tests/sim/rollout/pod.h"

#include <algorithm>
#include <utility>

#include "sidecar/exec/probe/probe_verdict.h"

namespace tenure::sim::rollout {
namespace {

constexpr int kBySigterm = 143;
constexpr int kBySigkill = 137;

exec::CommandTrial SettingsOf(const Manifest& manifest) {
  exec::CommandTrial trial;
  trial.checked = manifest.checked();
  trial.startup_allowance = manifest.startup_allows;
  trial.liveness_delay = manifest.liveness_delay.value_or(0s);
  trial.hook_changes_container = manifest.hook == Hook::kDrains;
  return trial;
}

}  // namespace

Pod::Pod(Stage* stage, std::string name, int revision)
    : stage_(*stage),
      name_(std::move(name)),
      revision_(revision),
      readiness_{.readiness = true,
                 .startup = stage->manifest.Startup(),
                 .own = stage->manifest.Readiness(),
                 .trial = true,
                 .routes = stage->manifest.Routes()},
      liveness_{.startup = stage->manifest.Startup(),
                .own = stage->manifest.Liveness()},
      settings_(SettingsOf(stage->manifest)),
      sidecar_starts_at_(now() + stage->scene.chance.Between(500ms, 3s)) {
  ++stage_.release(revision).pods;
  Log("is created with revision " + RevisionName(revision));
}

bool Pod::Available() const {
  return ready() && !deleted_ &&
         now() - ready_since_ >= stage_.manifest.MinReady();
}

bool Pod::HasSidecar(const std::string& identity) const {
  return !sidecars_.empty() && sidecars_.back().alive() &&
         sidecars_.back().snapshot().identity == identity;
}

bool Pod::ReportsRevisionAs(std::string_view state) const {
  return !sidecars_.empty() && sidecars_.back().alive() &&
         sidecars_.back().snapshot().revision.state == state;
}

bool Pod::PassesChecks() const {
  const Manifest& manifest = stage_.manifest;
  if (manifest.readiness) return Works();
  return !manifest.checked() || command_->program.listened();
}

bool Pod::Fails() const {
  return command_->missed_startup || command_->history.liveness_left == 0 ||
         command_->program.CrashesWithin(2 * kTick);
}

bool Pod::GetsRequestsEarly() const {
  const Sidecar& own = sidecars_.back();
  const bool had_passed =
      stage_.manifest.readiness ? command_->program.worked() : PassesChecks();
  return stage_.manifest.label_pod && !had_passed && own.snapshot().serves &&
         own.Certainty().certainty == Certainty::kHeld;
}

Duration Pod::StartTook() const {
  const Manifest& manifest = stage_.manifest;
  return std::max(manifest.liveness_delay.value_or(0s),
                  std::min(manifest.startup_allows,
                           command_->program.listens_at() - command_->started));
}

bool Pod::CanWork() const {
  if (!container_.runs() || deleted_) return false;
  return runs() ? command_->program.CanWork()
                : Program::WouldWork(&stage_, revision_, container_);
}

void Pod::Tick() {
  if (runs()) RunCommand();
  RunKubelet();
  if (now() >= poll_at_) Poll();
}

void Pod::Delete() {
  if (std::exchange(deleted_, true)) return;
  Log("is deleted");
  KillContainer();
}

void Pod::Lose(Duration removed_after) {
  Log("is lost with its node");
  KillAll();
  lost_ = true;
  gone_at_ = now() + removed_after;
}

void Pod::Reboot(Duration down) {
  Log("dies, and its node reboots");
  KillAll();
  sidecar_starts_at_ = now() + down;
}

void Pod::KillAll() {
  if (!sidecars_.empty()) sidecar().Kill();
  command_.reset();
  sidecar_starts_at_ = container_.starts_at = container_.started = kNever;
  probe_at_ = now() + 40s;
}

void Pod::BlockContainer(Duration time) {
  Log("cannot run its container for " + Seconds(time));
  blocked_until_ = now() + time;
  if (runs()) {
    sidecar().Step(FinishWork{command_->generation, exec_, true, kBySigkill});
    command_.reset();
  }
  if (container_.runs()) EndContainer();
}

void Pod::Hang(Duration time) {
  Log("hangs for " + Seconds(time));
  command_->program.Hang(time);
}

void Pod::RunKubelet() {
  if (now() >= probe_at_) {
    probe_at_ = now() + probe::kTrialProbePeriod;
    SetReady(container_.runs() && Passes(readiness_));
  }
  if (container_.runs()) return ProbeLiveness();
  if (lost_) return;
  if (deleted_) {
    // A native sidecar gets its SIGTERM when the containers have ended.
    if (sidecars_.empty() || !sidecar().alive()) {
      gone_at_ = std::min(gone_at_, now() + 1s);
    } else if (!sidecar().snapshot().draining) {
      sidecar().Step(Drain{});
      stage_.scene.queue.In(kDrainTimeout, [this] { sidecar().Kill(); });
    }
  } else if (now() >= sidecar_starts_at_) {
    sidecars_.emplace_back(&stage_, name_, revision_, [this] { Poll(); });
    ++stage_.release(revision_).sidecars;
    sidecar_starts_at_ = kNever;
    container_.starts_at = now() + stage_.scene.chance.Between(1s, 4s);
    SetReady(false);
  } else if (now() >= std::max(container_.starts_at, blocked_until_) &&
             stage_.release(revision_).code != Code::kNoImage) {
    if (execs_ > 0) Log("restarts its container");
    container_.Start(now());
    earlier_starts_ = starts_;
    liveness_failures_ = 0;
    probe_at_ =
        now() + stage_.scene.chance.Between(500ms, probe::kTrialProbePeriod);
    BeginWaiting();
  }
}

bool Pod::Passes(const probe::WrappedProbe& probe) {
  probe::ProbeHistory none;
  probe::CommandView view{.gate = gate_};
  if (runs()) view = {command_->phase, now() - command_->started, gate_};
  const auto run = [this](const probe::ProbeCheck& check) {
    return command_->program.Passes(check, container_);
  };
  return ProbeFailure(probe, view, run, runs() ? &command_->history : &none)
      .empty();
}

void Pod::ProbeLiveness() {
  if (deleted_ || now() < liveness_at_) return;
  liveness_at_ = now() + 10s;
  liveness_failures_ = Passes(liveness_) ? 0 : liveness_failures_ + 1;
  if (liveness_failures_ != (liveness_.own ? liveness_.own->failures : 1))
    return;
  Log("fails its liveness probe");
  KillContainer();
}

void Pod::SetReady(bool is_ready) {
  if (is_ready == ready()) return;
  ready_since_ = is_ready ? now() : kNever;
  Log(is_ready ? "is ready" : "is unready");
}

void Pod::KillContainer() {
  if (runs()) {
    command_->told_to_stop = true;
    StopCommand(/*with_hook=*/true);
  } else if (container_.runs()) {
    EndContainer();
  }
}

void Pod::EndContainer() {
  sidecar().Step(ExecLeft{exec_.by});
  container_.End(now());
  SetReady(false);
}

void Pod::BeginWaiting() {
  exec_ = {"", "exec" + std::to_string(++execs_)};
  trial_.emplace(settings_);
  poll_at_ = now();
}

void Pod::ReportHealth() {
  if (runs()) {
    const probe::ProbeHistory& history = command_->history;
    exec::CheckResults results{history.ready, std::nullopt,
                               history.liveness_left == 0};
    if (history.started_up) results.started_up = 1s * *history.started_up;
    trial_->OnChecks(results);
  }
  sidecar().Step(KeepRun{exec_, trial_->IsHealthy(), trial_->StartLimit()});
}

void Pod::Poll() {
  if (!container_.runs()) return;
  ReportHealth();
  const RevisionSnapshot revision = sidecar().snapshot().revision;
  const exec::LeaseTrial::Orders orders = trial_->OnStatus(
      revision, 1s * stage_.manifest.Times().lease_duration_seconds,
      runs() ? std::optional(now() - command_->started) : std::nullopt);
  gate_ = trial_->gate().value_or(gate_);
  if (!orders.line.empty()) Log(orders.line);
  const CertaintyAnswer answer = sidecar().Certainty();
  const bool held = answer.certainty == Certainty::kHeld;
  poll_at_ = now() + (!runs() ? 2s : trial_->IsUndecided() ? 500ms : 4s);
  if (held) poll_at_ = std::min(poll_at_, now() + answer.until_renew_by);
  if (!runs()) {
    if (orders.stop) return EndContainer();
    if (held) StartCommand(answer.generation);
  } else if (!held || answer.generation != command_->generation) {
    if (!std::exchange(command_->lost_lease, true)) Log("loses the lease");
    StopCommand(/*with_hook=*/false);
  } else if (orders.stop) {
    command_->missed_startup = !trial_->displaced();
    StopCommand(/*with_hook=*/true);
  }
}

void Pod::StartCommand(std::int64_t generation) {
  poll_at_ = now();
  if (!sidecar().Step(StartWork{generation, exec_})) return;
  command_.emplace(Program(&stage_, &stage_.scene, revision_, container_),
                   generation, now());
  if (settings_.checked) command_->own_check_at = now();
  ++starts_;
  Log("starts its command");
}

void Pod::RunCommand() {
  Command& command = *command_;
  if (now() >= command.hook_ends) StopCommand(/*with_hook=*/false);
  if (const auto code = command.program.Run()) return EndCommand(*code);
  if (now() < command.own_check_at) return;
  Passes(readiness_);
  command.own_check_at =
      now() + probe::PauseBetweenChecks(now() - command.started);
  if (!command.history.was_ready) return;
  command.own_check_at = kNever;
  poll_at_ = now();
}

void Pod::StopCommand(bool with_hook) {
  Command& command = *command_;
  command.own_check_at = kNever;
  if (command.phase == Phase::kEnded) return;
  if (with_hook && stage_.manifest.hook != Hook::kNone) {
    container_.drained = stage_.manifest.hook == Hook::kDrains;
    command.phase = Phase::kStopping;
    command.hook_ends = std::min(command.hook_ends, now() + kHookTakes);
    return;
  }
  command.phase = Phase::kEnded;
  command.program.Stop(stage_.scene.chance.Between(0s, 1s));
}

void Pod::EndCommand(int code) {
  ReportHealth();
  const Command command = *command_;
  command_.reset();
  Log("ends its command with " + std::to_string(code));
  const bool failed = trial_->OnCommandGone(
      code != 0 && code != kBySigterm && !command.lost_lease,
      command.told_to_stop);
  gate_ = trial_->gate().value_or(gate_);
  if (command.told_to_stop || trial_->displaced()) code = kBySigterm;
  sidecar().Step(FinishWork{command.generation, exec_, failed, code});
  if (!trial_->WaitsAgain() || command.told_to_stop) return EndContainer();
  sidecar().Step(ExecLeft{exec_.by});
  BeginWaiting();
}

}  // namespace tenure::sim::rollout
