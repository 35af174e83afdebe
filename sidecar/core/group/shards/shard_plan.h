// The plan: which worker takes which free shard, and how many each may keep.
// Every member computes it from its own view. Views that differ cost a conflict
// or an extra move, never a second holder.
//
// A free shard goes to the worker with the fewest that has not marked it and
// does not rest. If there is none, a failing shard visits the workers in turn.
// From its second move on, the turn also decides between such workers.
//
// No worker gets more than its limit. If all are full, the shard stays free.
//
// A worker rests while shards fail only there and it runs no other. It then
// gets no shard for balance. Resting never keeps a failing shard from moving.
//
// A revision is on trial while none of its workers is proven, and a worker of
// another revision is. It is then due one shard, and otherwise its workers
// rest. Workers without a revision are never on trial.
//
// Thread safety: pure functions.
#ifndef TENURE_GROUP_SHARDS_SHARD_PLAN_H_
#define TENURE_GROUP_SHARDS_SHARD_PLAN_H_

#include <algorithm>
#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <vector>

namespace tenure::group {

inline constexpr int kFreeShard = -1;
inline constexpr int kHeldByNoWorker = -2;  // its worker has left

using ShardNumbers = std::vector<std::int32_t>;  // ascending

// Workers are numbered from 0 in the order of their names.
struct PlannedShard {
  int owner = kFreeShard;  // a worker, or a constant above
  // Of a free shard that failed in its last holder: the worker that has gone
  // longest without it.
  std::optional<int> next_turn = std::nullopt;
  bool moved_before = false;  // it was marked when it came to that holder
};

struct PlannedWorker {
  ShardNumbers marked;          // as failing
  std::int32_t max_shards = 0;  // 0: no limit
  std::string revision{};       // NOLINT(readability-redundant-member-init)
  bool proven = false;

  bool IsFullWith(int held) const {
    return max_shards != 0 && held >= max_shards;
  }

  bool Marks(std::int32_t shard) const {
    return std::ranges::binary_search(marked, shard);
  }
};

struct ShardPlan {
  ShardNumbers take;
  std::int32_t quota = 0;
  // Held, and a worker below its quota has not marked it.
  ShardNumbers movable;
  // Failing shards have left a worker without any, and this worker runs the
  // most. It gives up one of them, whatever its quota.
  bool donates = false;
  // A revision on trial lacks its shard, and this worker runs the most.
  bool starts_trial = false;
  // A worker of another revision has room, and does not rest.
  bool other_revision_takes = false;
};

// The plan for the worker `self`.
// REQUIRES: `self` is a worker, and workers mark only shards of `shards`.
ShardPlan PlanShards(std::span<const PlannedShard> shards,
                     std::span<const PlannedWorker> workers, int self);

}  // namespace tenure::group

#endif  // TENURE_GROUP_SHARDS_SHARD_PLAN_H_
