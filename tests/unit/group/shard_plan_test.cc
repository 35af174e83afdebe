#include "sidecar/group/shard_plan.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <vector>

#include "sidecar/base/prng.h"

namespace tenure::group {
namespace {

using testing::ElementsAre;

std::vector<ShardNumbers> Healthy(int workers) {
  return std::vector<ShardNumbers>(static_cast<std::size_t>(workers));
}

struct Holdings {
  int workers = 0;
  std::vector<int> owners;

  int Of(int worker) const {
    return static_cast<int>(std::ranges::count(owners, worker));
  }
};

Holdings Draw(std::uint64_t seed) {
  Prng random(seed);
  Holdings drawn;
  drawn.workers = 1 + static_cast<int>(random.Below(12));
  drawn.owners.resize(1 + random.Below(80));
  // The other workers are new, and hold nothing.
  const std::uint64_t holders =
      random.Below(static_cast<std::uint64_t>(drawn.workers) + 1);
  for (int& owner : drawn.owners) {
    owner = kHeldByNoWorker + static_cast<int>(random.Below(holders + 2));
  }
  return drawn;
}

// Every worker takes what its own plan deals to it.
Holdings Dealt(const Holdings& before) {
  Holdings after = before;
  for (int self = 0; self < before.workers; ++self) {
    const ShardPlan plan =
        PlanShards(before.owners, Healthy(before.workers), self);
    EXPECT_TRUE(std::ranges::is_sorted(plan.take));
    for (const std::int32_t shard : plan.take) {
      int& owner = after.owners.at(static_cast<std::size_t>(shard));
      EXPECT_EQ(owner, kFreeShard);
      owner = self;
    }
  }
  return after;
}

TEST(ShardPlan, DealsToTheFewestAndTiesGoByName) {
  const std::vector owners{1, kFreeShard, kFreeShard, kFreeShard, kFreeShard};
  EXPECT_THAT(PlanShards(owners, Healthy(3), 0).take, ElementsAre(1, 3));
  EXPECT_THAT(PlanShards(owners, Healthy(3), 1).take, ElementsAre(4));
  EXPECT_THAT(PlanShards(owners, Healthy(3), 2).take, ElementsAre(2));
}

TEST(ShardPlan, ABrokenWorkerGetsNoShare) {
  const std::vector owners{0, 0, 0, 1, kFreeShard, kFreeShard, 2};
  const std::vector<ShardNumbers> failing{{}, {0, 1, 3}, {}};
  const ShardPlan broken = PlanShards(owners, failing, 1);
  EXPECT_THAT(broken.take, ElementsAre());
  EXPECT_THAT(broken.give, ElementsAre(3));
  EXPECT_EQ(broken.quota, 1);
  EXPECT_THAT(PlanShards(owners, failing, 2).take, ElementsAre(4, 5));
  EXPECT_EQ(PlanShards(owners, failing, 0).quota, 3);
}

TEST(ShardPlan, IfAllWorkersAreBrokenTheyShareAndGiveNothingAway) {
  const std::vector owners{0, 1, kFreeShard, kFreeShard};
  const std::vector<ShardNumbers> failing{{0, 2}, {1}};
  const ShardPlan plan = PlanShards(owners, failing, 0);
  EXPECT_THAT(plan.take, ElementsAre(3));
  EXPECT_THAT(plan.give, ElementsAre());
  EXPECT_EQ(plan.quota, 2);
}

TEST(ShardPlan, DealsEachFreeShardToExactlyOneWorker) {
  for (std::uint64_t seed = 0; seed < 300; ++seed) {
    SCOPED_TRACE(seed);
    EXPECT_EQ(Dealt(Draw(seed)).Of(kFreeShard), 0);
  }
}

TEST(ShardPlan, OneRoundOfDrainsBalancesWithTheFewestMoves) {
  for (std::uint64_t seed = 0; seed < 300; ++seed) {
    SCOPED_TRACE(seed);
    Holdings drawn = Draw(seed);
    std::ranges::replace(drawn.owners, kHeldByNoWorker, kFreeShard);
    const Holdings full = Dealt(drawn);
    const int shards = static_cast<int>(full.owners.size());
    const int fewest = shards / full.workers;
    Holdings drained = full;
    int quotas = 0;
    int above_fewest = 0;
    int workers_above = 0;
    for (int self = 0; self < full.workers; ++self) {
      const int quota =
          PlanShards(full.owners, Healthy(full.workers), self).quota;
      quotas += quota;
      above_fewest += std::max(full.Of(self) - fewest, 0);
      workers_above += full.Of(self) > fewest ? 1 : 0;
      while (drained.Of(self) > quota) {
        *std::ranges::find(drained.owners, self) = kFreeShard;
      }
    }
    EXPECT_EQ(quotas, shards);
    EXPECT_EQ(drained.Of(kFreeShard),
              above_fewest - std::min(workers_above, shards % full.workers));
    const Holdings balanced = Dealt(drained);
    for (int self = 0; self < full.workers; ++self) {
      EXPECT_THAT(balanced.Of(self), testing::AnyOf(fewest, fewest + 1));
      EXPECT_EQ(PlanShards(balanced.owners, Healthy(full.workers), self).quota,
                balanced.Of(self));
    }
  }
}

}  // namespace
}  // namespace tenure::group
