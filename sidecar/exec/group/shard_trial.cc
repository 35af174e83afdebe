#include "sidecar/exec/group/shard_trial.h"

#include <algorithm>

namespace tenure::exec {

// It is busy while workers with another count run, which stop only as new pods
// become ready.
void ShardTrial::OnJoinResponse(const GrantResponse& response) {
  none_due_ = response.reason == "busy";
  proven_at_.clear();
}

void ShardTrial::OnList(const GrantResponse& list) {
  lease_duration_ = list.lease_duration;
  none_due_ = list.spare && list.shards.empty();
  std::erase_if(proven_at_, [&](const auto& one) {
    return std::ranges::count(list.shards, one.first, &Grant::shard) == 0;
  });
}

void ShardTrial::OnStarted(int shard, const Instant& now) {
  proven_at_.try_emplace(shard, Deadline{now, lease_duration_});
}

void ShardTrial::OnFailed(int shard) {
  proven_at_.erase(shard);
  failed_ = true;
}

// Failing shards move away, which must not make the worker ready.
bool ShardTrial::IsReady(const Instant& now) {
  proven_ = proven_ || NextDeadline(now) == Duration{0};
  return proven_ || (none_due_ && !failed_);
}

Duration ShardTrial::NextDeadline(const Instant& now) const {
  Duration next = Duration::max();
  for (const auto& [shard, proven_at] : proven_at_) {
    if (!proven_) next = std::min(next, proven_at.Remaining(now));
  }
  return next;
}

}  // namespace tenure::exec
