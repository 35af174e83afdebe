#include "tests/sim/rollout/program.h"

#include <algorithm>

namespace tenure::sim::rollout {
namespace {

constexpr Duration kLongestBackOff = 300s;
constexpr Duration kIdleBetweenTasks = 40s;

bool CrashesAtStart(Surroundings* surroundings, int revision,
                    const Container& container) {
  const Release& release = surroundings->release(revision);
  return release.code == Code::kCrashes ||
         (release.code == Code::kCrashesOnce && release.starts == 0) ||
         container.started < release.secret_at ||
         revision < surroundings->oldest_unbroken ||
         (surroundings->dependency_down &&
          !surroundings->manifest.waits_for_dependency);
}

}  // namespace

void Container::Start(TrueTime now) {
  started = now;
  drained = false;
}

void Container::End(TrueTime now) {
  if (now - started > 2 * kLongestBackOff) back_off = 0s;
  started = kNever;
  starts_at = now + 1s + back_off;
  back_off = std::clamp<Duration>(back_off * 2, 10s, kLongestBackOff);
}

Program::Program(Surroundings* surroundings, const Scene* scene, int revision,
                 const Container& container)
    : surroundings_(surroundings),
      scene_(scene),
      release_(surroundings->release(revision)),
      exit_code_(release_.bad() ? 1 : 0) {
  if (CrashesAtStart(surroundings, revision, container)) {
    exits_at_ = now() + 500ms;
    exit_code_ = 1;
  } else if (release_.code != Code::kNeverListens) {
    listens_at_ = now() + release_.listens_after;
    if (release_.code != Code::kNeverReady)
      ready_at_ = listens_at_ + release_.warms_up;
    if (release_.lives != Duration::max() && release_.code != Code::kBusy)
      exits_at_ = now() + release_.lives;
  }
  if (surroundings->release(revision).starts++ == 0 && release_.breaks_old_code)
    surroundings->oldest_unbroken =
        std::max(surroundings->oldest_unbroken, revision);
}

bool Program::WouldWork(Surroundings* surroundings, int revision,
                        const Container& container) {
  return !surroundings->release(revision).bad() &&
         !CrashesAtStart(surroundings, revision, container) &&
         !surroundings->dependency_down;
}

std::optional<int> Program::Run() {
  const Manifest& manifest = surroundings_->manifest;
  if (surroundings_->dependency_down && ready_at_ != kNever &&
      (manifest.keeps_dependency || now() < ready_at_)) {
    if (!manifest.waits_for_dependency) return 1;
    if (!listened()) listens_at_ = now() + release_.listens_after;
    ready_at_ = std::max(listens_at_, now() + 2 * kTick) + release_.warms_up;
  }
  worked_ |= Works();
  return now() >= exits_at_ ? std::optional(exit_code_) : std::nullopt;
}

void Program::Stop(Duration takes) {
  if (exits_at_ <= now() + takes) return;
  exits_at_ = now() + takes;
  exit_code_ = 143;
}

bool Program::Passes(const probe::ProbeCheck& check,
                     const Container& container) const {
  return check.command.front() == "readiness" ? Works() && !container.drained
                                              : listened();
}

bool Program::Works() const {
  return now() >= std::max(ready_at_, hangs_until_) &&
         (release_.code != Code::kBusy ||
          (now() - ready_at_) % (kIdleBetweenTasks + release_.lives) <
              kIdleBetweenTasks);
}

bool Program::CanWork() const {
  return exit_code_ != 1 && ready_at_ != kNever && now() >= hangs_until_ &&
         (Works() || !surroundings_->dependency_down);
}

bool Program::CrashesWithin(Duration time) const {
  return (exit_code_ == 1 && exits_at_ <= now() + time) ||
         (surroundings_->dependency_down &&
          !surroundings_->manifest.waits_for_dependency &&
          (surroundings_->manifest.keeps_dependency || now() < ready_at_));
}

}  // namespace tenure::sim::rollout
