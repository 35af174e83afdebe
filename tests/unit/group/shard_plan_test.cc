#include "sidecar/core/group/shards/shard_plan.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <vector>

#include "sidecar/support/base/prng.h"

namespace tenure::group {
namespace {

using testing::ElementsAre;

std::vector<ShardNumbers> Healthy(int workers) {
  return std::vector<ShardNumbers>(static_cast<std::size_t>(workers));
}

ShardPlan Plan(const std::vector<int>& owners,
               const std::vector<ShardNumbers>& marks, int self) {
  std::vector<PlannedShard> shards;
  shards.reserve(owners.size());
  for (const int owner : owners) shards.push_back({owner});
  std::vector<PlannedWorker> workers;
  workers.reserve(marks.size());
  for (const ShardNumbers& marked : marks) workers.push_back({marked});
  return PlanShards(shards, workers, self);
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
    const ShardPlan plan = Plan(before.owners, Healthy(before.workers), self);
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
  EXPECT_THAT(Plan(owners, Healthy(3), 0).take, ElementsAre(1, 3));
  EXPECT_THAT(Plan(owners, Healthy(3), 1).take, ElementsAre(4));
  EXPECT_THAT(Plan(owners, Healthy(3), 2).take, ElementsAre(2));
}

TEST(ShardPlan, TheOrderInWhichDrainsEndChangesNoQuota) {
  for (std::uint64_t seed = 0; seed < 200; ++seed) {
    Holdings now = Dealt(Draw(seed));
    std::ranges::replace(now.owners, kHeldByNoWorker, 0);
    const Holdings before = now;
    const auto quota = [](const Holdings& holdings, int worker) {
      return Plan(holdings.owners, Healthy(holdings.workers), worker).quota;
    };
    for (std::size_t shard = 0; shard < now.owners.size(); ++shard) {
      const int owner = now.owners[shard];
      if (now.Of(owner) <= quota(now, owner)) continue;
      ASSERT_EQ(quota(now, owner), quota(before, owner)) << "seed " << seed;
      now.owners[shard] = kFreeShard;
      now = Dealt(now);
    }
  }
}

TEST(ShardPlan, ARestingWorkerGetsNoShare) {
  const std::vector owners{0, 0, 0, 1, kFreeShard, kFreeShard, 2};
  const std::vector<ShardNumbers> marks{{}, {0, 1, 3}, {}};
  EXPECT_THAT(Plan(owners, marks, 1).take, ElementsAre());
  EXPECT_EQ(Plan(owners, marks, 1).quota, 1);
  EXPECT_THAT(Plan(owners, marks, 2).take, ElementsAre(4, 5));
  EXPECT_EQ(Plan(owners, marks, 0).quota, 3);
}

TEST(ShardPlan, AShardThatFailsInItsHolderTooCountsAgainstNoWorker) {
  const std::vector owners{0, 0, 0, 0};
  EXPECT_THAT(Plan(owners, {{3}, {3}}, 0).movable, ElementsAre(0, 1, 2));
  EXPECT_THAT(Plan(owners, {{}, {3}}, 0).movable, ElementsAre());
}

TEST(ShardPlan, IfAllWorkersRestTheyShareAndMoveNothingForBalance) {
  const ShardPlan plan = Plan({0, 0, 0, 1}, {{0, 1, 2}, {3}}, 0);
  EXPECT_EQ(plan.quota, 2);
  EXPECT_THAT(plan.movable, ElementsAre());
}

TEST(ShardPlan, AShardThatAllHaveMarkedGoesToTheWorkerWhoseTurnItIs) {
  const std::vector<PlannedWorker> workers(3, {{0}});
  for (int next = 0; next < 3; ++next) {
    const std::vector<PlannedShard> shards{{kFreeShard, next}};
    EXPECT_THAT(PlanShards(shards, workers, next).take, ElementsAre(0));
  }
  EXPECT_THAT(Plan({kFreeShard}, {{0}, {0}}, 0).take, ElementsAre(0));
}

TEST(ShardPlan, WorkersThatMarkTheSameShardRestIfItRunsInItsHolder) {
  EXPECT_EQ(Plan({0, 0, 0}, {{}, {0}, {0}}, 1).quota, 0);
  EXPECT_EQ(Plan({0, 0, 0}, {{0}, {0}, {0}}, 1).quota, 1);
}

TEST(ShardPlan, ARestingWorkerGetsAFailingShardOnlyInItsTurn) {
  const std::vector<PlannedShard> shards{{kFreeShard, 1}, {0}};
  const std::vector<PlannedWorker> workers{{{0}}, {{0}}, {{1}}};
  EXPECT_THAT(PlanShards(shards, workers, 1).take, ElementsAre(0));
  EXPECT_THAT(PlanShards(shards, workers, 2).take, ElementsAre());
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
      const int quota = Plan(full.owners, Healthy(full.workers), self).quota;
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
      EXPECT_EQ(Plan(balanced.owners, Healthy(full.workers), self).quota,
                balanced.Of(self));
    }
  }
}

TEST(ShardPlan, TheWorkerThatRunsMostDonatesToOneThatFailuresLeftIdle) {
  const std::vector<ShardNumbers> marks{{}, {3}, {3}};
  EXPECT_TRUE(Plan({0, 0, 1, 1}, marks, 0).donates);
  EXPECT_FALSE(Plan({0, 0, 1, 1}, marks, 1).donates);
  EXPECT_TRUE(Plan({0, 1, 1, 1}, marks, 1).donates);
  EXPECT_FALSE(Plan({0, 0, 1, 2}, marks, 0).donates);
}

TEST(ShardPlan, ADonorNeedsOneShardThatNobodyMarks) {
  EXPECT_FALSE(Plan({0, 0, 1, 1}, {{3}, {3}, {0, 1, 3}, {3}}, 0).donates);
  EXPECT_TRUE(Plan({0, 0, 1, 1}, {{3}, {3}, {1, 3}, {3}}, 0).donates);
}

TEST(ShardPlan, ADonatedShardArrivesAlthoughTheFailingOneCameFirst) {
  EXPECT_THAT(Plan({0, kFreeShard, 1}, {{2}, {2}}, 1).take, ElementsAre(1));
}

TEST(ShardPlan, NoWorkerDonatesWhileAShardIsOnItsWay) {
  EXPECT_FALSE(Plan({0, 0, kHeldByNoWorker, 0}, {{3}, {3}}, 0).donates);
}

TEST(ShardPlan, AShardThatFailedAgainGoesInTurnAlthoughMarksHaveEnded) {
  const std::vector<PlannedShard> shards{{kFreeShard, 2, true}, {2}};
  std::vector<PlannedWorker> workers{{{0}}, {}, {}};
  EXPECT_THAT(PlanShards(shards, workers, 2).take, ElementsAre(0));
  workers[2].marked = {0};
  EXPECT_THAT(PlanShards(shards, workers, 1).take, ElementsAre(0));
}

TEST(ShardPlan, NoWorkerDonatesItsOnlyShardThatRuns) {
  EXPECT_FALSE(Plan({0, 0}, {{1}, {1}}, 0).donates);
}

TEST(ShardPlan, NoWorkerDonatesToOneThatRestsOrHasNoMarks) {
  EXPECT_FALSE(Plan({0, 0, 0}, {{}, {2}}, 0).donates);
  EXPECT_FALSE(Plan({0, 0, 0}, {{2}, {}}, 0).donates);
}

TEST(ShardLimits, AFullWorkerMissesItsTurnAndTheOthersDivideTheRest) {
  const std::vector<PlannedWorker> workers{{{}, 1}, {{1}}};
  const std::vector<PlannedShard> shards{{0}, {kFreeShard, 0}, {1}, {1}};
  EXPECT_EQ(PlanShards(shards, workers, 0).quota, 1);
  EXPECT_EQ(PlanShards(shards, workers, 1).quota, 3);
  EXPECT_THAT(PlanShards(shards, workers, 1).take, ElementsAre(1));
}

}  // namespace
}  // namespace tenure::group
