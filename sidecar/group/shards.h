// Shards: admits this pod's worker (S19), and takes and drains its shards
// according to the plan.
//
// Thread safety: one thread at a time.
#ifndef TENURE_GROUP_SHARDS_H_
#define TENURE_GROUP_SHARDS_H_

#include <cstdint>
#include <string>
#include <vector>

#include "sidecar/group/context.h"
#include "sidecar/group/grants.h"
#include "sidecar/group/records.h"
#include "sidecar/group/shard_health.h"
#include "sidecar/group/shard_plan.h"
#include "sidecar/group/view.h"
#include "sidecar/group/view_feed.h"

namespace tenure::group {

class Shards {
 public:
  Shards(Context* context, View* view, ViewFeed* feed, Grants* grants,
         Records* records);

  void Advance();
  void OnResult(const Call& call);

 private:
  struct Shard {
    Time free_since = kNever;
    Time take_after{0};  // we have just requested it
  };

  void Verify(Grant* worker);
  // These return when they are due again.
  Time Balance(Grant* worker);
  Time PublishFailing(const std::vector<int>& owners, int self);
  Time TakeFree(Grant* worker, const std::vector<int>& owners,
                const ShardPlan& plan);
  Time DrainExcess(Grant* worker, const ShardPlan& plan);

  // Updates `workers_`, `failing_` and `live_until_`. Returns our own index in
  // it.
  int ReadWorkers(std::int32_t count);
  std::vector<int> ReadOwners(const Grant& worker, int self) const;
  void Take(Grant* worker, std::int32_t number);

  Context* const context_;
  View* const view_;
  ViewFeed* const feed_;
  Grants* const grants_;
  Records* const records_;
  const std::string worker_name_;
  std::uint64_t list_requested_for_ = 0;  // the version of a worker record
  std::vector<std::string> workers_;      // identities, sorted
  std::vector<ShardNumbers> failing_;     // as each of them has published
  Time live_until_{0};  // all the others have renewed recently
  Time workers_changed_{0};
  Time unbalanced_since_ = kNever;
  Time next_plan_{0};
  std::vector<Shard> shards_;
  ShardHealth health_;
  std::int32_t health_for_ = 0;  // a count of shards
  bool spare_ = false;           // there are too few shards for this worker
};

}  // namespace tenure::group

#endif  // TENURE_GROUP_SHARDS_H_
