// Replicas that only poll: a long round keeps the lease, a broken pod loses it.
#include <gtest/gtest.h>

#include <algorithm>
#include <cstdint>

#include "tests/sim/calm_world.h"

namespace tenure::sim {
namespace {

using namespace std::chrono_literals;  // NOLINT(google-build-using-namespace)

// The standby polls every 2 s. The test polls for the holder.
class PollingPair {
 public:
  explicit PollingPair(std::uint64_t seed) : world_(Plan(seed)) {
    world_.RunUntil(30s + world_.scene().chance.Between(0s, 2s));
    holder_ = HolderOf(world_, 2);
  }

  SimNode& holder() { return world_.node(holder_); }
  bool HolderPolls() { return IsToldHeld(holder_); }
  // The two pods change roles.
  void RestartHolder() {
    holder().Crash(30s);
    world_.RunUntil(world_.scene().now() + 40s);
    holder_ = 1 - holder_;
    EXPECT_EQ(HolderOf(world_, 2), holder_);
  }
  // Returns how long the standby polled in vain, at most `limit`.
  Duration StandbyWaits(Duration limit) {
    const TrueTime began = world_.scene().now();
    for (Duration waited = 0s; waited < limit; waited += 2s) {
      if (IsToldHeld(1 - holder_)) return waited;
      world_.RunUntil(began + std::min(waited + 2s, limit));
    }
    return limit;
  }

 private:
  static WorldPlan Plan(std::uint64_t seed) {
    WorldPlan plan = CalmPlan(2, 2h);
    plan.seed = seed;
    plan.watch = seed % 4 != 0;
    plan.traits.applications.assign(2, Application::kNeverAsks);
    return plan;
  }
  bool IsToldHeld(int pod) {
    const auto answer = world_.node(pod).Ask(0);
    return answer && answer->certainty == Certainty::kHeld;
  }

  World world_;
  int holder_ = 0;
};

class APollingStandby : public testing::TestWithParam<std::uint64_t> {
 protected:
  PollingPair pods_{GetParam()};
};

TEST_P(APollingStandby, LeavesTheHolderARoundOfUpToTwoMinutes) {
  for (const Duration longest : {14s, 25s, 60s, 119s, 25s}) {
    for (int round = 1; round <= 6; ++round) {
      const Duration length = round == 6 ? longest : 2s;
      ASSERT_TRUE(pods_.HolderPolls());
      ASSERT_EQ(pods_.StandbyWaits(length), length);
    }
  }
}

TEST_P(APollingStandby, ReplacesAHungHolderAfterTwoMinutes) {
  ASSERT_TRUE(pods_.HolderPolls());
  const Duration waited = pods_.StandbyWaits(10min);
  EXPECT_GE(waited, 2min);
  EXPECT_LE(waited, 2min + 12s);
}

// It polls at each start, and the kubelet doubles the pauses.
TEST_P(APollingStandby, ReplacesACrashLoopingHolder) {
  Duration waited = 0s;
  for (Duration pause = 10s; pods_.HolderPolls();
       pause = std::min<Duration>(pause * 2, 5min)) {
    waited += pods_.StandbyWaits(pause);
    ASSERT_LE(waited, 4min + 42s);
  }
}

TEST_P(APollingStandby, DoesNotWaitForAHolderThatNeverPolled) {
  EXPECT_LE(pods_.StandbyWaits(10min), 18s);
}

// Its application died before its sidecar acquired, so it is in no round.
TEST_P(APollingStandby, DoesNotWaitForAHolderThatPolledOnlyAsAStandby) {
  ASSERT_EQ(pods_.StandbyWaits(4s), 4s);
  pods_.RestartHolder();
  EXPECT_LE(pods_.StandbyWaits(10min), 18s);
}

TEST_P(APollingStandby, DoesNotWaitForAPodThatEnds) {
  ASSERT_TRUE(pods_.HolderPolls());
  pods_.holder().Drain();
  EXPECT_LE(pods_.StandbyWaits(10min), 14s);
}

TEST_P(APollingStandby, DoesNotWaitForAPodThatDies) {
  ASSERT_TRUE(pods_.HolderPolls());
  pods_.holder().Crash(1h);
  EXPECT_LE(pods_.StandbyWaits(10min), 18s);
}

INSTANTIATE_TEST_SUITE_P(Seeds, APollingStandby,
                         testing::Range<std::uint64_t>(1, 9));

}  // namespace
}  // namespace tenure::sim
