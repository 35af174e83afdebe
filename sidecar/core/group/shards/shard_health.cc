#include "sidecar/core/group/shards/shard_health.h"

#include <algorithm>
#include <chrono>
#include <cstddef>

namespace tenure::group {
namespace {

using std::chrono::seconds;

constexpr int kFailuresInARow = 3;
// Failures that are further apart are not in a row.
constexpr Duration kLongestInterval = std::chrono::minutes(5);
// `exec` and the clients double the pause before a restart, up to this.
constexpr Duration kLongestRestart = seconds(30);
constexpr Duration kRecovery = kLongestRestart + seconds(10);
// It grows fourfold with each expiry.
constexpr Duration kFirstAvoidance = seconds(30);
constexpr Duration kLongestAvoidance = std::chrono::minutes(32);
constexpr int kMaxExpiries = 3;

}  // namespace

bool ShardHealth::OnResult(std::int32_t shard, bool failed, Time now) {
  std::erase_if(relapses_,
                [shard](const Relapse& one) { return one.shard == shard; });
  if (!failed) {
    Forget(shard);
    return false;
  }
  Shard& one = shards_[shard];
  if (!std::exchange(one.here, true) ||
      now - one.last_failure >= kLongestInterval) {
    one.failures = 0;
  }
  if (one.failures == 0) one.first_failure = one.last_failure = now;
  const Duration interval = now - std::exchange(one.last_failure, now);
  one.marked_until = now + std::max(kRecovery, interval + interval / 2);
  if (one.failures == kFailuresInARow) one.onset = now - one.first_failure;
  one.failures = std::min(one.failures, kFailuresInARow) + 1;
  if (one.failures > kFailuresInARow) {
    const Duration pause =
        std::max(interval, std::min(2 * interval, kLongestRestart));
    relapses_.push_back({shard, one.first_failure, one.onset, now + pause});
  }
  return one.failures >= kFailuresInARow && !std::exchange(one.marked, true);
}

void ShardHealth::OnRebalanced(std::int32_t shard) {
  const auto found = shards_.find(shard);
  if (found != shards_.end()) found->second.rebalanced = true;
}

void ShardHealth::Forget(std::int32_t shard) {
  const auto gone = shards_.extract(shard);
  if (gone.empty() || !gone.mapped().marked) return;
  for (auto& [number, other] : shards_) other.marked &= other.here;
}

bool ShardHealth::Follow(Place place, Time now, Shard* shard) {
  const bool here = place == Place::kHere;
  const bool moved = std::exchange(shard->here, here) != here;
  if (moved) {
    shard->failures = 0;
    if (std::exchange(shard->rebalanced, false)) shard->marked = false;
  }
  if (here) {
    if (moved) shard->marked_until = now + kRecovery;
    // Failures that are far apart go on counting, unless they made a mark.
    return now < shard->marked_until || (!shard->marked && shard->failures > 0);
  }
  if (place == Place::kRecoveredElsewhere) return false;
  if (moved || place == Place::kFailingElsewhere) {
    // The next holder needs about as long to mark it as this one did.
    const Duration first = std::max(kFirstAvoidance, shard->onset * 3 / 2);
    shard->marked_until =
        now + std::min(first * (1 << (2 * shard->expiries)), kLongestAvoidance);
  }
  if (shard->marked && now >= shard->marked_until) {
    shard->marked = false;
    shard->expiries = std::min(shard->expiries + 1, kMaxExpiries);
  }
  return shard->marked || shard->expiries > 0;
}

std::vector<std::int32_t> ShardHealth::Marked(const std::vector<Place>& places,
                                              Time now, Time* next) {
  // A shard of an earlier count may have reported late.
  shards_.erase(shards_.lower_bound(static_cast<std::int32_t>(places.size())),
                shards_.end());
  for (auto one = shards_.begin(); one != shards_.end();) {
    auto& [number, shard] = *one++;
    if (!Follow(places[static_cast<std::size_t>(number)], now, &shard)) {
      Forget(number);
    }
  }
  std::vector<std::int32_t> marked;
  for (const auto& [number, shard] : shards_) {
    if (shard.marked) marked.push_back(number);
    if (now < shard.marked_until) *next = std::min(*next, shard.marked_until);
  }
  return marked;
}

}  // namespace tenure::group
