#include "sidecar/exec/group/shard_trial.h"

#include <algorithm>
#include <utility>

#include "sidecar/core/authority/policy/trial_times.h"
#include "sidecar/support/base/deadline.h"

namespace tenure::exec {

// It is busy while workers with another count run, which stop only as new pods
// become ready.
void ShardTrial::OnJoinResponse(const GrantResponse& response) {
  none_due_ = response.reason == "busy";
}

void ShardTrial::OnList(const GrantResponse& list) {
  proof_ = tenure::ProofTime(list.lease_duration);
  timeout_ = list.trial_timeout.value_or(kDefaultTrialTimeout);
  none_due_ = list.spare && list.shards.empty();
  revision_proven_ = list.revision_proven;
  told_ = list.trial;  // so a report that was lost is repeated
  const bool had_shards = !shards_.empty();
  std::erase_if(shards_, [&](const auto& one) {
    return std::ranges::count(list.shards, one.first, &Grant::id) == 0;
  });
  if (!shards_.empty()) return;
  needs_restart_ |= had_shards && failed_ && !IsReady();
  OnNoShards();
}

void ShardTrial::OnNoShards() {
  shards_.clear();
  healthy_ = false;
  first_pass_.reset();
}

void ShardTrial::OnStarted(const std::string& grant, const Instant& now) {
  if (shards_.empty()) started_ = unready_since_ = now;
  std::optional<Instant>& runs_since = shards_[grant];
  if (!runs_since) runs_since = now;
}

void ShardTrial::OnFailed(const std::string& grant, const Instant& now) {
  if (const auto shard = shards_.find(grant); shard != shards_.end())
    shard->second.reset();
  if (std::ranges::any_of(shards_, [&](const auto& one) {
        return one.second && Deadline{*one.second, proof_}.Passed(now);
      })) {
    return;
  }
  state_ = WorkerTrial::kPending;
  failed_ = true;
}

void ShardTrial::OnHealth(bool healthy, Duration start_limit,
                          const Instant& now) {
  start_limit_ = start_limit;
  if (std::exchange(healthy_, healthy) != healthy) unready_since_ = now;
  if (healthy && !first_pass_) first_pass_ = now;
}

std::optional<WorkerTrial> ShardTrial::Advance(const Instant& now) {
  if (!HasTrials()) return std::nullopt;
  if (state_ == WorkerTrial::kProven || ProofIn(now) == Duration{0}) {
    state_ = WorkerTrial::kProven;
    failed_ = false;
  } else if (TimeoutIn(now) == Duration{0}) {
    state_ = WorkerTrial::kUnready;
  } else {
    state_ = WorkerTrial::kPending;
  }
  if (!told_ || told_ == state_) return std::nullopt;
  return told_ = state_;
}

// Failing shards move away, which must not make a new worker ready.
ReadinessGate ShardTrial::Gate() const {
  if (state_ == WorkerTrial::kProven || revision_proven_)
    return ReadinessGate::kProven;
  return !HasTrials() || (none_due_ && !failed_) ? ReadinessGate::kOpen
                                                 : ReadinessGate::kClosed;
}

Duration ShardTrial::NextDeadline(const Instant& now) const {
  if (!HasTrials() || state_ != WorkerTrial::kPending) return Duration::max();
  return std::min(ProofIn(now), TimeoutIn(now));
}

Duration ShardTrial::ProofIn(const Instant& now) const {
  Duration next = Duration::max();
  for (const auto& [grant, runs_since] : shards_) {
    if (runs_since && IsHealthy())
      next = std::min(next, Deadline{*runs_since, proof_}.Remaining(now));
  }
  if (!checked_) return next;
  return std::max(next,
                  Deadline{first_pass_.value_or(now), proof_}.Remaining(now));
}

Duration ShardTrial::TimeoutIn(const Instant& now) const {
  if (shards_.empty() || IsHealthy() || revision_proven_) {
    return Duration::max();
  }
  const Duration after_start =
      std::min(start_limit_, Duration::max() - timeout_) + timeout_;
  return std::max(Deadline{started_, after_start}.Remaining(now),
                  Deadline{unready_since_, timeout_}.Remaining(now));
}

}  // namespace tenure::exec
