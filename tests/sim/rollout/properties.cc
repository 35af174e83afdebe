#include "tests/sim/rollout/properties.h"

#include <algorithm>
#include <utility>

#include "sidecar/core/authority/kernel/timing.h"

namespace tenure::sim::rollout {

void Properties::Violate(const std::string& property, const std::string& how) {
  if (findings_.violations.try_emplace(property, how).second)
    stage_.Log("VIOLATED", property + ": " + how);
}

void Properties::Judge() {
  FollowRollout();
  if (interruption_ &&
      (stage_.api_down || interruption_->leader->unreachable())) {
    ++cut_short_[interruption_->revision];
    interruption_.reset();
  }
  TrueTime able_since = kNever;
  const Pod* running = nullptr;
  for (const Pod* pod : controller_.pods()) {
    Follow(*pod);
    able_since = std::min(able_since, seen_[pod].able_since);
    if (pod->runs() && std::exchange(running, pod) != nullptr)
      Violate("overlap", pod->name() + " runs beside another command");
  }
  if (running != nullptr) {
    JudgeCommand(*running);
  } else {
    JudgeIdleness(able_since);
  }
  JudgeBadRelease();
}

StoredRevisions Properties::Stored() const {
  const std::optional<LeaseRecord>& lease = stage_.api.lease(0).lease();
  return lease ? ReadRevisions(*lease) : StoredRevisions{};
}

void Properties::Follow(const Pod& pod) {
  if (!seen_.contains(&pod) && interruptions_[pod.revision()] > 1) {
    const auto retries = Stored().retries;
    if (retries && retries->revision != RevisionName(pod.revision()))
      ++lost_counts_[pod.revision()];
  }
  Seen& seen = seen_[&pod];
  seen.able_since = pod.CanWork() && !stage_.api_down
                        ? std::min(seen.able_since, stage_.now())
                        : kNever;
  const bool displaced = std::exchange(seen.displaced, pod.displaced());
  const bool worked = std::exchange(seen.worked, pod.Works() && pod.CanWork());
  if (worked && !displaced && pod.displaced()) JudgeInterruption(pod);
  const bool ran = std::exchange(seen.ran, pod.runs());
  if (ran && (pod.runs() ? pod.Fails() : pod.blocked())) {
    Attempts& attempts = attempts_[pod.revision()];
    attempts.crashed_late |=
        stage_.now() - started_ >= 2min - 1s &&
        stage_.now() - attempts.last_on_trial <= 10min + 1s;
  }
}

void Properties::JudgeInterruption(const Pod& leader) {
  const std::string request = Stored().request;
  if (request.empty()) return;
  const int revision = request[0] - 'a';
  const Release& release = stage_.release(revision);
  interruption_ = {&leader, revision};
  const int excess =
      ++interruptions_[revision] - (3 * release.deployments) - release.sidecars;
  if (excess <= 0 || !release.bad()) return;
  if (excess <= cut_short_[revision]) {
    findings_.excuses.insert("a dead node or an outage cut an attempt short");
  } else if (excess <= cut_short_[revision] + (3 * lost_counts_[revision])) {
    findings_.known_failures.insert(
        "two failed revisions overwrite each other's retries");
  } else {
    Violate("interrupts", "revision " + request + " stops " + leader.name());
  }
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

void Properties::JudgeCommand(const Pod& pod) {
  const TrueTime now = last_ran_ = stage_.now();
  Attempts& attempts = attempts_[pod.revision()];
  holder_died_ = false;
  if (std::exchange(seen_[&pod].starts, pod.starts()) != pod.starts()) {
    attempts.last = last_worked_ = started_ = now;
    attempts.first = std::min(attempts.first, now);
    works_since_ = kNever;
    interruption_.reset();
    if (last_revision_ != pod.revision()) ++attempts_[last_revision_].ended;
    last_revision_ = pod.revision();
    if (pod.drained()) Violate("drained", pod.name() + " can never be ready");
  }
  if (!pod.ReportsRevisionAs("proven")) attempts.last_on_trial = now;
  if (pod.GetsRequestsEarly()) Violate("early", pod.name() + " gets requests");
  if (!pod.PassesChecks()) {
    works_since_ = kNever;
    return JudgeUnready(pod);
  }
  last_worked_ = now;
  works_since_ = std::min(works_since_, now);
  // A failure takes the readiness probe 4 s to notice.
  if (now - works_since_ >= 15s - 6s) proven_.insert(pod.revision());
}

void Properties::JudgeUnready(const Pod& pod) {
  const Manifest& manifest = stage_.manifest;
  const TrueTime now = stage_.now();
  const TrueTime timeout =
      std::max(last_worked_, started_ + pod.StartTook()) + manifest.Timeout();
  attempts_[pod.revision()].timed_out |= now >= timeout - 1s;
  if (proven_.contains(pod.revision())) return;
  for (const Pod* other : controller_.pods()) {
    if (other->revision() != pod.revision() && other->Available() &&
        now - 15s > std::max(timeout, seen_[other].able_since)) {
      Violate("unready", pod.name() + " has led unready for " +
                             Seconds(now - last_worked_));
    }
  }
}

std::string Properties::Excuse(int revision) const {
  const auto found = attempts_.find(revision);
  if (found == attempts_.end()) return "";
  const Attempts& attempts = found->second;
  if (attempts.timed_out) return "it was unready for the timeout";
  if (attempts.crashed_late) return "it failed after more than two minutes";
  if (attempts.ended >= 4 && attempts.last - attempts.first >= 6min)
    return "its three retries failed";
  return "";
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
  bool lacks_dependency = false;
  for (const Pod* pod : controller_.pods()) {
    if (!pod->Available()) continue;
    if (pod->revision() != target_) {
      has_fallback |= pod->CanWork();
      lacks_dependency = had_fallback_ && stage_.dependency_down;
    }
    const bool may_hide_gap =
        pod->runs_again() && (manifest.label_pod || manifest.checked());
    if (stage_.release(pod->revision()).bad() && !is_late(pod->revision()) &&
        !pod->unreachable() && !may_hide_gap) {
      Violate("bad", pod->name() + " is available");
    }
  }
  const bool lost_fallback =
      std::exchange(had_fallback_, has_fallback || lacks_dependency) &&
      !has_fallback;
  // The other kinds delete their only pod before they know anything.
  if (!lost_fallback || !is_late(target_) || may_replace_all_ ||
      !controller_.retired_old_pod() ||
      (manifest.kind != Kind::kDeployment && manifest.replicas == 1)) {
    return;
  }
  if (lacks_dependency) {
    findings_.excuses.insert("the old pods lacked their dependency");
  } else {
    Violate("bad", "a release that crashes late has replaced every old pod");
  }
}

}  // namespace tenure::sim::rollout
