// Shards: admits this pod's worker (S19), and takes and drains its shards
// according to the plan.
//
// Thread safety: one thread at a time.
#ifndef TENURE_GROUP_SHARDS_SHARDS_H_
#define TENURE_GROUP_SHARDS_SHARDS_H_

#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include "sidecar/core/group/context.h"
#include "sidecar/core/group/grants/grants.h"
#include "sidecar/core/group/records.h"
#include "sidecar/core/group/shards/shard_grants.h"
#include "sidecar/core/group/shards/shard_health.h"
#include "sidecar/core/group/shards/shard_moves.h"
#include "sidecar/core/group/shards/shard_plan.h"
#include "sidecar/core/group/shards/trial_tries.h"
#include "sidecar/core/group/view.h"
#include "sidecar/core/group/view_feed.h"

namespace tenure::group {

class Shards {
 public:
  Shards(Context* context, View* view, ViewFeed* feed, Grants* grants,
         Records* records);

  void Join(const Call& call);
  void Advance();
  void OnResult(const Call& call);

 private:
  struct Shard {
    Time free_since = kNever;
    Time take_after{0};  // we have just requested it
    // The last holder, and those before it for as long as a worker marks the
    // shard. The newest is last. They are hashes of identities.
    std::vector<std::size_t> holders;
    bool failed_there = false;  // in the last holder
  };

  void Verify(WorkerGrant* worker);
  // These return when they are due again.
  Time Balance(WorkerGrant* worker);
  Time PublishHealth(const WorkerGrant& worker,
                     const std::vector<PlannedShard>& owners);
  Time TakeFree(WorkerGrant* worker, const std::vector<PlannedShard>& owners,
                const ShardPlan& plan);
  Time DrainExcess(WorkerGrant* worker, const ShardPlan& plan);
  Time StartTrial(const WorkerGrant& worker);
  // When a shard may move for balance or, if `trial`, for a trial.
  Time MoveAt(bool trial);
  void FollowTry(const WorkerGrant& worker, bool revision_proven);
  void EndTry();
  void DrainUnready(const WorkerGrant& worker);
  void DrainFailing(const WorkerGrant& worker,
                    const std::vector<PlannedShard>& owners);

  // Updates `identities_`, `workers_`, `self_` and `live_until_`.
  void ReadWorkers(std::int32_t count);
  std::vector<PlannedShard> ReadOwners(const WorkerGrant& worker) const;
  bool IsMarked(std::int32_t number) const;  // by any worker
  int NextTurn(const Shard& shard,
               const std::vector<PlannedShard>& owners) const;
  int WorkerNamed(const std::string& identity) const;
  const PlannedWorker& own() const {
    return workers_[static_cast<std::size_t>(self_)];
  }
  // Those that are granted, and neither draining nor lost.
  static std::vector<ShardGrant*> KeptShards(const WorkerGrant& worker);
  void Take(WorkerGrant* worker, std::int32_t number);

  Context* const context_;
  View* const view_;
  ViewFeed* const feed_;
  Grants* const grants_;
  Records* const records_;
  const std::string worker_name_;
  std::uint64_t list_requested_for_ = 0;  // the version of a worker record
  std::vector<std::string> identities_;   // of the workers, sorted
  std::vector<PlannedWorker> workers_;    // as each of them has published
  int self_ = 0;
  Time live_until_{0};     // all the others have renewed recently
  Time renewed_since_{0};  // all the others
  Time took_overdue_{0};   // a shard that was dealt to another worker
  Time workers_changed_{0};
  Time unbalanced_since_ = kNever;
  Time next_plan_{0};
  std::vector<Shard> shards_;
  ShardHealth health_;
  TrialTries tries_;
  ShardMoves moves_;
  std::int32_t health_for_ = 0;  // a count of shards
  bool had_worker_ = false;
  bool spare_ = false;  // there are too few shards for this worker
};

}  // namespace tenure::group

#endif  // TENURE_GROUP_SHARDS_SHARDS_H_
