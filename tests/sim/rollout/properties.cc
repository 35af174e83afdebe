#include "tests/sim/rollout/properties.h"

#include <algorithm>
#include <utility>

#include "sidecar/authority/kernel/timing.h"
#include "sidecar/authority/policy/revisions_text.h"
#include "sidecar/authority/policy/trial_times.h"

namespace tenure::sim::rollout {

void Properties::Violate(const std::string& property, const std::string& how) {
  if (violations_.try_emplace(property, how).second)
    stage_.Log("VIOLATED", property + ": " + how);
}

void Properties::Judge() {
  FollowRollout();
  TrueTime able_since = kNever;
  const Pod* running = nullptr;
  for (const Pod* pod : controller_.pods()) {
    Follow(*pod);
    able_since = std::min(able_since, seen_[pod].able_since);
    if (pod->runs() && std::exchange(running, pod) != nullptr)
      Violate("overlap", pod->name() + " runs beside another command");
  }
  if (able_since == kNever) in_vain_.clear();
  if (running != nullptr) {
    JudgeCommand(*running, able_since);
  } else {
    JudgeIdleness(able_since);
  }
  JudgeBadRelease();
}

void Properties::Follow(const Pod& pod) {
  Seen& seen = seen_[&pod];
  seen.able_since = pod.CanWork() && !stage_.api_down
                        ? std::min(seen.able_since, stage_.now())
                        : kNever;
  const bool displaced = std::exchange(seen.displaced, pod.displaced());
  const bool worked = std::exchange(seen.worked, pod.Works() && pod.CanWork());
  if (displaced || !pod.displaced()) return;
  const std::string request =
      ReadRevisions(*stage_.api.lease(0).lease()).request;
  if (request.empty()) return;
  const int revision = request[0] - 'a';
  const Release& release = stage_.release(revision);
  if (release.starts == 0 && in_vain_[&pod] > 0) --in_vain_[&pod];
  if (!worked || timed_out_) return;
  if (++interruptions_[revision] > 2 * release.sidecars && release.bad())
    Violate("interrupts", "revision " + request + " stops " + pod.name());
}

void Properties::JudgeIdleness(TrueTime able_since) {
  const TrueTime now = stage_.now();
  const std::optional<LeaseRecord>& lease = stage_.api.lease(0).lease();
  if (able_since == kNever || !lease) return;
  holder_died_ |= !lease->holder.empty() &&
                  std::ranges::none_of(controller_.pods(), [&](const Pod* pod) {
                    return pod->HasSidecar(lease->holder);
                  });
  const LeaseTimes times = stage_.manifest.Times();
  TrueTime since = std::max(able_since, last_ran_);
  if (holder_died_)
    since += TakeOverWait(times.lease_duration_seconds, times.drift_ppm);
  if (now - since > 10s)
    Violate("idle", "no command has run for " + Seconds(now - last_ran_));
}

void Properties::JudgeCommand(const Pod& pod, TrueTime able_since) {
  const TrueTime now = last_ran_ = stage_.now();
  holder_died_ = false;
  if (std::exchange(seen_[&pod].starts, pod.starts()) != pod.starts())
    OnStart(pod, able_since != kNever);
  if (pod.Works()) {
    unready_since_ = kNever;
    works_since_ = std::min(works_since_, now);
    if (pod.CanWork() || now - works_since_ >= 15s) in_vain_.clear();
    // A probe and a renewal have shown it by then.
    if (now - works_since_ >= 5s) {
      unready_before_ = 0;
      timed_out_ = false;
    }
    if (now - works_since_ >= 15s)
      longest_start_ = std::max(longest_start_, works_since_ - started_);
    if (now - works_since_ >= 15s + 5s) proven_.insert(pod.revision());
    return;
  }
  works_since_ = kNever;
  unready_since_ = std::min(unready_since_, now);
  Duration timeout = stage_.manifest.Timeout();
  timed_out_ |= now - unready_since_ >= timeout - 2s;
  if (timeout == kDefaultTrialTimeout)
    timeout = std::max(timeout, (longest_start_ + 3s) * 2);
  const TrueTime replaceable = ReplaceableSince(pod);
  if (replaceable == kNever || pod.CanWork()) return;
  const TrueTime due = std::max(
      replaceable, unready_since_ + DoubledTimeout(timeout, unready_before_));
  if (now > due + 15s) {
    Violate("unready", pod.name() + " has led unready for " +
                           Seconds(now - unready_since_));
  }
}

TrueTime Properties::ReplaceableSince(const Pod& pod) {
  TrueTime since = kNever;
  for (const Pod* other : controller_.pods()) {
    if (other->revision() != pod.revision() || proven_.contains(pod.revision()))
      since = std::min(since, seen_[other].able_since);
  }
  return since;
}

void Properties::OnStart(const Pod& pod, bool another_can_work) {
  started_ = stage_.now();
  unready_since_ = works_since_ = kNever;
  if (std::exchange(timed_out_, false)) ++unready_before_;
  if (another_can_work && !pod.CanWork() && ++in_vain_[&pod] > 2)
    Violate("vain",
            pod.name() + " starts a third time, while another can work");
}

void Properties::FollowRollout() {
  if (std::exchange(target_, controller_.target()) != controller_.target()) {
    may_replace_all_ = in_rollout_;
    target_has_crashed_ = false;
  }
  bool fault = stage_.api_down;
  std::set<int> revisions;
  for (const Pod* pod : controller_.pods()) {
    revisions.insert(pod->revision());
    fault |= pod->unreachable() && pod->ready();
    target_has_crashed_ |=
        pod->revision() == target_ && pod->runs() &&
        pod->starts() == seen_[pod].starts &&
        stage_.now() - started_ + 500ms >= stage_.release(target_).lives;
  }
  in_rollout_ = revisions.size() > 1;
  may_replace_all_ |= fault && !target_has_crashed_;
}

void Properties::JudgeBadRelease() {
  const Manifest& manifest = stage_.manifest;
  const auto is_late = [this](int revision) {
    return stage_.release(revision).code == Code::kCrashesLate;
  };
  bool has_fallback = false;
  for (const Pod* pod : controller_.pods()) {
    if (!pod->Available()) continue;
    has_fallback |= pod->revision() != target_ && pod->CanWork();
    const bool may_hide_gap =
        pod->runs_again() && (manifest.label_pod || manifest.checked());
    if (stage_.release(pod->revision()).bad() && !is_late(pod->revision()) &&
        !pod->unreachable() && !may_hide_gap) {
      Violate("bad", pod->name() + " is available");
    }
  }
  // A StatefulSet of one deletes its pod before it knows anything.
  if (std::exchange(had_fallback_, has_fallback) && !has_fallback &&
      is_late(target_) && !may_replace_all_ && controller_.retired_old_pod() &&
      !(manifest.stateful_set && manifest.replicas == 1)) {
    Violate("bad", "a release that crashes late has replaced every old pod");
  }
}

}  // namespace tenure::sim::rollout
