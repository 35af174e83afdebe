// ShardMoves: decides whether a shard that keeps failing leaves this pod.
//
// It leaves at once if another pod is likely to do better: one that works and
// has not marked it, or one without marks that lacks its share. Otherwise each
// pod keeps it for a turn, and all turns together last under five minutes. So a
// fault that all pods have moves little, and yet every pod is tried again.
//
// Thread safety: one thread at a time.
#ifndef TENURE_GROUP_SHARDS_SHARD_MOVES_H_
#define TENURE_GROUP_SHARDS_SHARD_MOVES_H_

#include <span>
#include <string>
#include <vector>

#include "sidecar/core/group/agenda.h"
#include "sidecar/core/group/shards/shard_health.h"
#include "sidecar/core/group/shards/shard_plan.h"

namespace tenure::group {

class ShardMoves {
 public:
  // `identities` names the workers.
  void Observe(std::span<const PlannedShard> shards,
               std::span<const PlannedWorker> workers,
               const std::vector<std::string>& identities, Time now);

  // `workers`: as last observed. `next`: the one whose turn would follow.
  // `kept`: our shards that are not draining.
  bool Leaves(const ShardHealth::Relapse& relapse,
              std::span<const PlannedWorker> workers, int self, int next,
              int kept, Time now);

 private:
  struct Work {
    std::string identity;
    int held = 0;
    int failing = 0;            // of those
    Time runs_since = kNever;   // it has held an unmarked shard
    Time works_since = kNever;  // and has marked no further one
  };

  std::vector<Work> work_;  // of each worker
  int shards_ = 0;
  Time next_turn_end_{0};
};

}  // namespace tenure::group

#endif  // TENURE_GROUP_SHARDS_SHARD_MOVES_H_
