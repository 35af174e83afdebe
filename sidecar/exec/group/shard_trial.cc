#include "sidecar/exec/group/shard_trial.h"

#include <algorithm>
#include <chrono>
#include <utility>

#include "sidecar/authority/policy/trial_times.h"
#include "sidecar/base/deadline.h"

namespace tenure::exec {
namespace {

// The sidecar takes 40 s without a report for a recovery. After the timeout, it
// considers a move at each report.
constexpr Duration kBetweenUnreadyReports = std::chrono::seconds(10);
constexpr Duration kBetweenOverdueReports = std::chrono::seconds(2);

}  // namespace

// It is busy while workers with another count run, which stop only as new pods
// become ready.
void ShardTrial::OnJoinResponse(const GrantResponse& response) {
  none_due_ = response.reason == "busy";
}

void ShardTrial::OnList(const GrantResponse& list) {
  proof_ = tenure::ProofTime(list.lease_duration);
  stated_timeout_ = list.trial_timeout;
  none_due_ = list.spare && list.shards.empty();
  std::erase_if(shards_, [&](const auto& one) {
    return std::ranges::count(list.shards, one.first, &Grant::id) == 0;
  });
  if (shards_.empty()) healthy_ = timed_out_ = false;
}

void ShardTrial::OnStarted(const std::string& grant, const Instant& now) {
  Shard& shard = shards_.try_emplace(grant, Shard{now, now}).first->second;
  if (!shard.runs_since) shard.runs_since = now;
}

void ShardTrial::OnFailed(const std::string& grant, const Instant& now) {
  if (const auto shard = shards_.find(grant); shard != shards_.end())
    shard->second.runs_since.reset();
  failed_ = true;
  proven_ = ProofIn(now) == Duration{0};
}

void ShardTrial::OnHealth(bool healthy, const Instant& now) {
  if (std::exchange(healthy_, healthy) == healthy ||
      start_limit_ == Duration{0}) {
    return;
  }
  timed_out_ = false;
  for (auto& [grant, shard] : shards_) {
    shard.unready_since = now;
    shard.reported = Duration{0};
    if (shard.runs_since) shard.runs_since = now;
  }
}

std::vector<ShardResult> ShardTrial::TakeUnready(const Instant& now) {
  std::vector<ShardResult> due;
  for (auto& [grant, shard] : shards_) {
    if (ReportIn(shard, now) > Duration{0}) continue;
    shard.reported = LongestElapsed(shard.unready_since, now);
    due.push_back({grant, 1, shard.reported, timeout()});
    if (shard.reported < timeout()) continue;
    timed_out_ = failed_ = true;
    proven_ = false;
  }
  return due;
}

// Failing shards move away, which must not make a new worker ready. One that
// has worked before may never get another shard to prove itself with.
bool ShardTrial::IsReady(const Instant& now) {
  proven_ = proven_ || ProofIn(now) == Duration{0};
  was_proven_ |= proven_;
  return !HasTrials() || proven_ || (none_due_ && (!failed_ || was_proven_));
}

Duration ShardTrial::NextDeadline(const Instant& now) const {
  Duration next = proven_ ? Duration::max() : ProofIn(now);
  for (const auto& [grant, shard] : shards_)
    next = std::min(next, ReportIn(shard, now));
  return next;
}

Duration ShardTrial::ProofIn(const Instant& now) const {
  Duration next = Duration::max();
  for (const auto& [grant, shard] : shards_) {
    if (shard.runs_since && IsHealthy())
      next = std::min(next, Deadline{*shard.runs_since, proof_}.Remaining(now));
  }
  return next;
}

Duration ShardTrial::ReportIn(const Shard& shard, const Instant& now) const {
  if (!HasTrials() || IsHealthy()) return Duration::max();
  const Duration at =
      shard.reported < timeout()
          ? std::min(shard.reported + kBetweenUnreadyReports, timeout())
          : shard.reported + kBetweenOverdueReports;
  return Deadline{shard.unready_since, at}.Remaining(now);
}

}  // namespace tenure::exec
