#include "sidecar/group/shard_health.h"

#include <algorithm>
#include <chrono>
#include <cstddef>

namespace tenure::group {
namespace {

using std::chrono::minutes;

constexpr int kFailuresInARow = 3;
// Failures that are further apart are not in a row.
constexpr Duration kLongestInterval = minutes(5);
// A shard has recovered after this long without a failure, or twice its last
// interval. Restarts are up to 30 s apart.
constexpr Duration kRecovery = minutes(1);
// For how long a pod avoids a shard that it has given away. It doubles with
// each further round of failures.
constexpr Duration kFirstAvoidance = minutes(10);
constexpr int kMaxRounds = 6;

}  // namespace

bool ShardHealth::OnResult(std::int32_t shard, bool failed, Time now) {
  if (!failed) {
    shards_.erase(shard);
    return false;
  }
  Shard& one = shards_[shard];
  one.interval = std::min(now - one.failed_at, kLongestInterval);
  if (one.interval == kLongestInterval) one.failures = 0;
  one.failures = std::min(one.failures + 1, kFailuresInARow);
  one.failed_at = one.wanted_at = now;
  if (one.failing || one.failures < kFailuresInARow) return false;
  one.failing = true;
  one.rounds = std::min(one.rounds + 1, kMaxRounds);
  return true;
}

std::vector<std::int32_t> ShardHealth::Failing(const std::vector<Place>& places,
                                               Time now, Time* next) {
  std::vector<std::int32_t> failing;
  // A shard of an earlier count may have reported late.
  shards_.erase(shards_.lower_bound(static_cast<std::int32_t>(places.size())),
                shards_.end());
  for (auto& [number, one] : shards_) {
    if (!one.failing) continue;
    const Place place = places.at(static_cast<std::size_t>(number));
    // A shard that fails everywhere gains nothing from coming back.
    if (place == Place::kFailingElsewhere) one.wanted_at = now;
    const Time until =
        place == Place::kHere
            ? one.failed_at + std::max(kRecovery, 2 * one.interval)
            : one.wanted_at + kFirstAvoidance * (1 << (one.rounds - 1));
    if (now < until) {
      failing.push_back(number);
      *next = std::min(*next, until);
    } else {
      one.failing = false;
      one.failures = 0;
    }
  }
  return failing;
}

}  // namespace tenure::group
