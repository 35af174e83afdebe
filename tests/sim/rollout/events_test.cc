// The ordinary events of a leader's life, each with its target.
#include <gtest/gtest.h>

#include <cstdint>
#include <functional>
#include <vector>

#include "tests/sim/rollout/cluster.h"

namespace tenure::sim::rollout {
namespace {

constexpr Release kGood;
constexpr Release kNeverReady{.code = Code::kNeverReady};

// Runs `story` for variants of `base`, and stops at the first that fails.
void ForEachWorkload(Manifest base, const std::vector<int>& sizes,
                     const std::function<void(Cluster&)>& story) {
  std::uint64_t seed = 0;
  for (const int replicas : sizes) {
    for (int variant = 0; variant < 4; ++variant) {
      base.replicas = replicas;
      base.stateful_set = (variant & 1) != 0;
      base.label_pod = (variant & 2) != 0;
      base.ride_out = (variant / 2 + variant + replicas) % 2 != 0;
      if (testing::Test::HasFailure()) return;
      // It has no old pod beside a new one.
      if (base.stateful_set && replicas == 1) continue;
      Cluster cluster(++seed, base);
      story(cluster);
      EXPECT_TRUE(cluster.properties.violations().empty());
      EXPECT_FALSE(testing::Test::HasFailure()) << cluster.stage.timeline;
    }
  }
}

// The same, when revision 0 has been running for a while.
void ForEachRunningWorkload(const Manifest& base, const std::vector<int>& sizes,
                            const std::function<void(Cluster&)>& story) {
  ForEachWorkload(base, sizes, [&](Cluster& cluster) {
    cluster.Deploy(kGood);
    ASSERT_TRUE(cluster.Finishes(10min));
    cluster.Run(30s);
    cluster.without_work = 0s;
    story(cluster);
  });
}

bool WorksWithin(Cluster& cluster, int revision, Duration limit) {
  return cluster.RunUntil([&] { return cluster.Working() == revision; }, limit);
}

bool HasStarted(Cluster& cluster, int revision) {
  return cluster.RunUntil(
      [&] { return cluster.stage.release(revision).starts > 0; }, 2min);
}

// A controller takes these old pods down before any new one is available.
int OldPodsThatStay(const Manifest& manifest) {
  return manifest.replicas -
         (manifest.stateful_set ? 1 : manifest.replicas / 4);
}

void ExpectAStallWithOldPodsAtWork(Cluster& cluster) {
  EXPECT_FALSE(cluster.Finishes(8min));
  EXPECT_EQ(cluster.controller.Available(0),
            OldPodsThatStay(cluster.stage.manifest));
  EXPECT_EQ(cluster.Working(), 0);
  EXPECT_LE(cluster.properties.Interruptions(1), 1);
}

class Rollout : public testing::TestWithParam<Probes> {};

TEST_P(Rollout, OfAGoodReleaseStopsTheWorkBriefly) {
  ForEachRunningWorkload({.probes = GetParam()}, {1, 2, 5},
                         [](Cluster& cluster) {
                           cluster.Deploy(kGood);
                           EXPECT_TRUE(cluster.Finishes(5min));
                           EXPECT_EQ(cluster.stage.release(1).starts, 1);
                           EXPECT_LE(cluster.without_work, 5s);
                         });
}

TEST_P(Rollout, ThatFailsOnceBesideIdleSidecarsWorksWithinTenSeconds) {
  ForEachRunningWorkload({.probes = GetParam()}, {2, 3}, [](Cluster& cluster) {
    const std::vector<Pod*> old_pods = cluster.controller.pods();
    cluster.Deploy({.code = Code::kCrashesOnce});
    ASSERT_TRUE(HasStarted(cluster, 1));
    for (Pod* pod : old_pods) {
      if (!pod->terminating()) pod->BlockContainer(1h);
    }
    EXPECT_TRUE(WorksWithin(cluster, 1, 10s));
  });
}

TEST_P(Rollout, ThatFailsOnceAndBreaksTheOldCodeTakesOver) {
  ForEachRunningWorkload(
      {.probes = GetParam()}, {1, 2, 3, 5}, [](Cluster& cluster) {
        cluster.Deploy({.code = Code::kCrashesOnce, .breaks_old_code = true});
        ASSERT_TRUE(HasStarted(cluster, 1));
        EXPECT_TRUE(WorksWithin(cluster, 1, 10s));
      });
}

// It must outlast the handover to the old code, or nothing tells it from a
// crash.
TEST_P(Rollout, FinishesUnaidedAfterTheDatabaseWasAway) {
  for (const Duration away : {20s, 100s, 400s}) {
    for (int program = 0; program < 4; ++program) {
      const Manifest manifest{.probes = GetParam(),
                              .waits_for_dependency = (program & 1) != 0,
                              .keeps_dependency = (program & 2) != 0};
      ForEachRunningWorkload(manifest, {2}, [&](Cluster& cluster) {
        cluster.TakeDependencyDown(away);
        cluster.Deploy(kGood);
        EXPECT_TRUE(cluster.Finishes(away + 15min));
      });
    }
  }
}

TEST_P(Rollout, StallsIfTheReleaseDiesWithinMinReadySeconds) {
  ForEachRunningWorkload(
      {.probes = GetParam(), .stated_min_ready = 45s}, {1, 2, 3, 5},
      [](Cluster& cluster) {
        cluster.Deploy({.code = Code::kCrashesLate, .lives = 25s});
        ExpectAStallWithOldPodsAtWork(cluster);
      });
}

TEST_P(Rollout, KeepsAllOldPodsIfTheReleaseCrashesInItsTrial) {
  for (const Duration lives : {4s, 14s}) {
    ForEachRunningWorkload(
        {.probes = GetParam()}, {1, 2, 5}, [&](Cluster& cluster) {
          cluster.Deploy({.code = Code::kCrashesInProof, .lives = lives});
          ExpectAStallWithOldPodsAtWork(cluster);
        });
  }
}

TEST_P(Rollout, IsRolledBackWithinTenSecondsAfterAPassedTrial) {
  ForEachRunningWorkload(
      {.probes = GetParam()}, {1, 2, 3}, [](Cluster& cluster) {
        cluster.Deploy(kGood);
        ASSERT_TRUE(cluster.Finishes(5min));
        cluster.Run(1min);
        cluster.RollBack(0);
        // The pod's own start takes up to 9 s here. A StatefulSet first waits
        // until the standby that has taken over is available again.
        ASSERT_TRUE(cluster.RunUntil(
            [&] {
              return cluster.controller.pods().back()->CanWork() &&
                     cluster.controller.pods().back()->revision() == 0;
            },
            cluster.stage.manifest.stateful_set ? 35s : 10s));
        EXPECT_TRUE(WorksWithin(cluster, 0, 5s));
        EXPECT_TRUE(cluster.Finishes(5min));
      });
}

INSTANTIATE_TEST_SUITE_P(Probes, Rollout,
                         testing::Values(Probes::kNone, Probes::kReadiness,
                                         Probes::kStartupAndReadiness));

class CheckedRollout : public testing::TestWithParam<Probes> {};

TEST_P(CheckedRollout, ThatIsNeverReadyCostsItsTimeoutOnce) {
  ForEachRunningWorkload(
      {.probes = GetParam()}, {1, 2, 5}, [](Cluster& cluster) {
        const Duration allowed = GetParam() == Probes::kReadiness ? 2min : 40s;
        cluster.Deploy(kNeverReady);
        ExpectAStallWithOldPodsAtWork(cluster);
        EXPECT_GE(cluster.without_work, allowed);
        EXPECT_LE(cluster.without_work, allowed + 10s);
      });
}

TEST_P(CheckedRollout, ReplacesALeaderThatStaysUnready) {
  ForEachRunningWorkload({.probes = GetParam()}, {2, 3}, [](Cluster& cluster) {
    const Duration timeout = cluster.stage.manifest.Timeout();
    cluster.Leader()->Hang(1h);
    EXPECT_FALSE(WorksWithin(cluster, 0, timeout));
    EXPECT_TRUE(WorksWithin(cluster, 0, 10s));
  });
}

INSTANTIATE_TEST_SUITE_P(Probes, CheckedRollout,
                         testing::Values(Probes::kReadiness,
                                         Probes::kStartupAndReadiness));

TEST(UnreadyLeaders, GetTwiceTheTimeOfTheOneBefore) {
  const Manifest manifest{.stated_timeout = 30s,
                          .waits_for_dependency = true,
                          .keeps_dependency = true};
  ForEachRunningWorkload(manifest, {2, 3}, [](Cluster& cluster) {
    cluster.TakeDependencyDown(1h);
    for (const Duration timeout : {30s, 60s, 120s, 240s}) {
      const Pod* const leader = cluster.Leader();
      const auto replaced = [&] {
        return cluster.Leader() != nullptr && cluster.Leader() != leader;
      };
      EXPECT_FALSE(cluster.RunUntil(replaced, timeout - 5s));
      ASSERT_TRUE(cluster.RunUntil(replaced, 17s));
    }
  });
}

TEST(UncheckedRollout, OfALoopThatExitsWithZeroFinishes) {
  ForEachWorkload({.probes = Probes::kNone}, {1, 2, 3}, [](Cluster& cluster) {
    // Kubernetes counts no pod as available that restarts within that time.
    if (cluster.stage.manifest.MinReady() > 0s) return;
    for (int release = 0; release < 2; ++release) {
      cluster.Deploy(
          {.code = Code::kLoops,
           .lives = cluster.stage.manifest.replicas == 1 ? 5s : 60s});
      EXPECT_TRUE(cluster.Finishes(20min));
    }
  });
}

}  // namespace
}  // namespace tenure::sim::rollout
