// The plan: which worker takes which free shard, and how many each may keep.
// Every member computes it from its own view. Views that differ cost a conflict
// or an extra move, never a second holder.
//
// A worker avoids a shard that fails there, unless it fails at every worker.
// A worker that avoids more shards than it runs without failures is broken, and
// gets no share while there is one that is not.
//
// Thread safety: pure functions.
#ifndef TENURE_GROUP_SHARD_PLAN_H_
#define TENURE_GROUP_SHARD_PLAN_H_

#include <cstdint>
#include <span>
#include <vector>

namespace tenure::group {

inline constexpr int kFreeShard = -1;
inline constexpr int kHeldByNoWorker = -2;  // its worker has left

using ShardNumbers = std::vector<std::int32_t>;  // ascending

struct ShardPlan {
  ShardNumbers take;
  std::int32_t quota = 0;
  ShardNumbers avoid;
  ShardNumbers give;    // avoided, held, and another worker can try it
  ShardNumbers pinned;  // failing somewhere, so not moved for balance
};

// The plan for the worker `self`. Workers are numbered from 0 in the order of
// their names, and `owners` has one such number, or a constant above, for each
// shard. `failing` has the failing shards of each worker.
// REQUIRES: `self` is a worker, and `failing` names only shards of `owners`.
ShardPlan PlanShards(std::span<const int> owners,
                     std::span<const ShardNumbers> failing, int self);

}  // namespace tenure::group

#endif  // TENURE_GROUP_SHARD_PLAN_H_
