#include "tests/sim/rollout/pod.h"

#include <algorithm>
#include <utility>

namespace tenure::sim::rollout {
namespace {

constexpr Duration kProbePeriod = 2s;
constexpr Duration kLongestBackOff = 300s;
constexpr int kBySigterm = 143;
constexpr int kBySigkill = 137;

}  // namespace

Pod::Pod(Stage* stage, std::string name, int revision)
    : stage_(*stage),
      name_(std::move(name)),
      revision_(revision),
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

bool Pod::ReportsFailedTrial() const {
  return !sidecars_.empty() && sidecars_.back().alive() &&
         sidecars_.back().snapshot().revision.state == "failed";
}

bool Pod::Works() const {
  return runs() && now() >= command_->ready_at &&
         now() >= command_->hangs_until;
}

bool Pod::CanWork() const {
  if (container_started_ == kNever || deleted_) return false;
  if (runs()) {
    return !command_->crashes && command_->ready_at != kNever &&
           now() >= command_->hangs_until &&
           (Works() || !stage_.dependency_down);
  }
  return !stage_.release(revision_).bad() && !CrashesAtStart() &&
         !stage_.dependency_down;
}

bool Pod::CrashesAtStart() const {
  const Release& release = stage_.release(revision_);
  return release.code == Code::kCrashes ||
         (release.code == Code::kCrashesOnce && release.starts == 0) ||
         revision_ < stage_.oldest_unbroken ||
         (stage_.dependency_down && !stage_.manifest.waits_for_dependency);
}

void Pod::Tick() {
  if (runs()) RunCommand();
  RunKubelet();
  if (now() >= poll_at_) Poll();
}

void Pod::Delete() {
  if (std::exchange(deleted_, true)) return;
  Log("is deleted");
  if (runs()) {
    StopCommand(Stop::kDeletion);
  } else if (container_started_ != kNever) {
    EndContainer();
  }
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
  sidecar_starts_at_ = container_starts_at_ = container_started_ = kNever;
  probe_at_ = now() + 40s;
}

void Pod::BlockContainer(Duration time) {
  Log("cannot run its container for " + Seconds(time));
  blocked_until_ = now() + time;
  if (runs()) {
    command_->stop = Stop::kNone;
    EndCommand(kBySigkill);
  } else if (container_started_ != kNever) {
    EndContainer();
  }
}

void Pod::Hang(Duration time) {
  Log("hangs for " + Seconds(time));
  command_->hangs_until = now() + time;
}

void Pod::RunKubelet() {
  if (now() >= probe_at_) Probe();
  if (lost_ || container_started_ != kNever) return;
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
    container_starts_at_ = now() + stage_.scene.chance.Between(1s, 4s);
    SetReady(false);
  } else if (now() >= std::max(container_starts_at_, blocked_until_) &&
             stage_.release(revision_).code != Code::kNoImage) {
    if (execs_ > 0) Log("restarts its container");
    container_started_ = now();
    earlier_starts_ = starts_;
    probe_at_ = now() + stage_.scene.chance.Between(500ms, kProbePeriod);
    BeginWaiting();
  }
}

void Pod::Probe() {
  probe_at_ = now() + kProbePeriod;
  if (!runs()) return SetReady(container_started_ != kNever && gate_open_);
  const Manifest& manifest = stage_.manifest;
  command_->healthy = !manifest.checked() || Works();
  command_->started_up |= command_->healthy;
  SetReady(command_->healthy && (gate_open_ || manifest.checked()));
  if (manifest.probes == Probes::kStartupAndReadiness &&
      !command_->started_up &&
      now() - command_->started >= kStartupProbeAllows + 4s) {
    StopCommand(Stop::kFailedProbe);
  }
}

void Pod::SetReady(bool is_ready) {
  if (is_ready == ready()) return;
  ready_since_ = is_ready ? now() : kNever;
  Log(is_ready ? "is ready" : "is unready");
}

void Pod::EndContainer() {
  sidecar().Step(ExecLeft{exec_.by});
  if (now() - container_started_ > 2 * kLongestBackOff) back_off_ = 0s;
  container_started_ = kNever;
  container_starts_at_ = now() + 1s + back_off_;
  back_off_ = std::clamp<Duration>(back_off_ * 2, 10s, kLongestBackOff);
  SetReady(false);
}

void Pod::BeginWaiting() {
  exec_ = {"", "exec" + std::to_string(++execs_)};
  poll_at_ = now();
}

void Pod::Poll() {
  if (container_started_ == kNever) return;
  const Manifest& manifest = stage_.manifest;
  const bool healthy =
      runs() && !displaced() && (command_->healthy || !manifest.checked());
  sidecar().Step(KeepRun{exec_, healthy, manifest.StartLimit()});
  const RevisionSnapshot& revision = sidecar().snapshot().revision;
  proven_ = revision.state == "proven";
  gate_open_ = revision.ready || proven_;
  const CertaintyAnswer answer = sidecar().Certainty();
  const bool held = answer.certainty == Certainty::kHeld;
  poll_at_ = now() + (!runs() ? 2s : proven_ && healthy ? 4s : 500ms);
  if (held) poll_at_ = std::min(poll_at_, now() + answer.until_renew_by);
  if (!runs()) {
    if (held) StartCommand(answer.generation);
  } else if (!held || answer.generation != command_->generation) {
    StopCommand(Stop::kLostLease);
  } else if (!revision.stop.empty()) {
    StopCommand(Stop::kSidecar);
  }
}

void Pod::StartCommand(std::int64_t generation) {
  poll_at_ = now();
  if (!sidecar().Step(StartWork{generation, exec_})) return;
  Release& release = stage_.release(revision_);
  Command command{.generation = generation, .started = now()};
  command.crashes = CrashesAtStart() || release.bad();
  if (CrashesAtStart()) {
    command.exits_at = now() + 500ms;
  } else {
    if (release.code != Code::kNeverReady)
      command.ready_at = now() + release.ready_after;
    if (release.lives != Duration::max())
      command.exits_at = now() + release.lives;
  }
  command_ = command;
  ++starts_;
  if (release.starts++ == 0 && release.breaks_old_code)
    stage_.oldest_unbroken = std::max(stage_.oldest_unbroken, revision_);
  Log("starts its command");
}

void Pod::RunCommand() {
  const Manifest& manifest = stage_.manifest;
  Command& command = *command_;
  if (stage_.dependency_down && command.ready_at != kNever &&
      (manifest.keeps_dependency || now() < command.ready_at)) {
    if (!manifest.waits_for_dependency) {
      command.crashes = true;
      command.exits_at = now();
    }
    command.ready_at = now() + stage_.release(revision_).ready_after;
  }
  if (now() < command.exits_at) return;
  if (command.stop != Stop::kNone) return EndCommand(kBySigterm);
  EndCommand(command.crashes ? 1 : 0);
}

void Pod::StopCommand(Stop why) {
  if (command_->stop != Stop::kNone) return;
  command_->stop = why;
  command_->exits_at =
      std::min(command_->exits_at, now() + stage_.scene.chance.Between(0s, 1s));
  if (why == Stop::kSidecar)
    Log("stops: " + sidecar().snapshot().revision.stop);
  if (why == Stop::kLostLease) Log("stops: the lease is lost");
  if (why == Stop::kFailedProbe) Log("stops: its startup probe has failed");
}

void Pod::EndCommand(int code) {
  const Command command = *std::exchange(command_, std::nullopt);
  Log("ends its command with " + std::to_string(code));
  if (!proven_) gate_open_ = false;
  const bool failed = code != 0 && (command.stop == Stop::kNone ||
                                    command.stop == Stop::kFailedProbe);
  sidecar().Step(FinishWork{command.generation, exec_, failed, code});
  if (command.stop != Stop::kSidecar || deleted_) return EndContainer();
  sidecar().Step(ExecLeft{exec_.by});
  BeginWaiting();
}

}  // namespace tenure::sim::rollout
