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
    for (int variant = 0; variant < 8; ++variant) {
      base.replicas = replicas;
      base.kind = static_cast<Kind>(variant % 4);
      base.label_pod = variant >= 4;
      base.ride_out = (variant / 2 + variant + replicas) % 2 != 0;
      if (testing::Test::HasFailure()) return;
      // It has no old pod beside a new one.
      if (base.kind != Kind::kDeployment && replicas == 1) continue;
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
         (manifest.kind == Kind::kDeployment ? manifest.replicas / 4 : 1);
}

void ExpectAStallWithOldPodsAtWork(Cluster& cluster, int attempts) {
  EXPECT_FALSE(cluster.Finishes(12min));
  EXPECT_EQ(cluster.controller.Available(0),
            OldPodsThatStay(cluster.stage.manifest));
  EXPECT_EQ(cluster.Working(), 0);
  EXPECT_GE(cluster.stage.release(1).starts, attempts);
  EXPECT_LE(cluster.properties.Interruptions(1), attempts);
}

void ExpectOneStart(const Manifest& manifest, const Release& release) {
  ForEachRunningWorkload(manifest, {1, 3}, [&](Cluster& cluster) {
    cluster.Deploy(release);
    EXPECT_TRUE(cluster.Finishes(1h));
    cluster.Run(15min);
    EXPECT_EQ(cluster.stage.release(1).starts, 1);
  });
}

// The parameter is the number of probes: none, readiness, and startup too.
class Rollout : public testing::TestWithParam<int> {
 protected:
  static Manifest Probed(Manifest manifest = {}) {
    manifest.readiness = GetParam() > 0;
    manifest.startup_allows = GetParam() > 1 ? 40s : 0s;
    return manifest;
  }
};

TEST_P(Rollout, OfAGoodReleaseStopsTheWorkBriefly) {
  ForEachRunningWorkload(Probed(), {1, 2, 5}, [](Cluster& cluster) {
    cluster.Deploy(kGood);
    EXPECT_TRUE(cluster.Finishes(5min));
    EXPECT_EQ(cluster.stage.release(1).starts, 1);
    EXPECT_LE(cluster.without_work, 5s);
  });
}

TEST(RollbackOfOneReplica, DuringATrialFinishesOnceTheUnreadyPodIsDeleted) {
  Cluster cluster(1, {.replicas = 1, .readiness = true});
  cluster.Deploy(kGood);
  ASSERT_TRUE(cluster.Finishes(10min));
  cluster.Deploy(kGood);
  ASSERT_TRUE(WorksWithin(cluster, 1, 1min));
  cluster.Run(5s);
  cluster.RollBack(0);
  cluster.Run(1min);
  for (Pod* pod : cluster.controller.pods()) {
    if (!pod->ready()) pod->Delete();
  }
  EXPECT_TRUE(cluster.Finishes(2min)) << cluster.stage.timeline;
  EXPECT_EQ(cluster.Working(), 0);
}

TEST_P(Rollout, ThatFailsOnceBesideIdleSidecarsWorksWithinTenSeconds) {
  ForEachRunningWorkload(Probed(), {2, 3}, [](Cluster& cluster) {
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
  ForEachRunningWorkload(Probed(), {1, 2, 3, 5}, [](Cluster& cluster) {
    cluster.Deploy({.code = Code::kCrashesOnce, .breaks_old_code = true});
    ASSERT_TRUE(HasStarted(cluster, 1));
    // The old pods go first, until the kubelet's back-off holds them all.
    EXPECT_TRUE(WorksWithin(cluster, 1, 30s));
  });
}

TEST_P(Rollout, FinishesUnaidedIfItsSecretIsFiveMinutesLate) {
  for (const Duration late : {10s, 100s, 300s}) {
    ForEachRunningWorkload(Probed(), {1, 2, 5}, [&](Cluster& cluster) {
      cluster.Deploy({.code = Code::kNeedsSecret,
                      .secret_at = cluster.stage.now() + late});
      EXPECT_TRUE(cluster.Finishes(10min));
    });
  }
}

TEST_P(Rollout, FinishesUnaidedAfterTheApiServerWasAway) {
  for (Duration after = 0s; after < 30s; after += 2500ms) {
    ForEachRunningWorkload(Probed(), {2}, [&](Cluster& cluster) {
      cluster.Deploy(kGood);
      cluster.Run(after);
      cluster.TakeApiServerDown(80s, &Link::refused);
      EXPECT_TRUE(cluster.Finishes(6min));
    });
  }
}

TEST_P(Rollout, FinishesUnaidedAfterTheDatabaseWasAway) {
  for (const Duration away : {2s, 20s, 100s, 300s}) {
    for (int program = 0; program < 4; ++program) {
      const Manifest manifest =
          Probed({.waits_for_dependency = (program & 1) != 0,
                  .keeps_dependency = (program & 2) != 0});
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
      Probed({.stated_min_ready = 45s}), {1, 2, 3, 5}, [](Cluster& cluster) {
        cluster.Deploy({.code = Code::kCrashesLate, .lives = 25s});
        ExpectAStallWithOldPodsAtWork(cluster, 4);
      });
}

TEST_P(Rollout, KeepsAllOldPodsIfTheReleaseCrashesInItsTrial) {
  for (const Duration lives : {4s, 14s}) {
    ForEachRunningWorkload(Probed(), {1, 2, 5}, [&](Cluster& cluster) {
      cluster.Deploy({.code = Code::kCrashesInProof, .lives = lives});
      ExpectAStallWithOldPodsAtWork(cluster, 4);
    });
  }
}

TEST_P(Rollout, IsRolledBackWithinTenSecondsAfterAPassedTrial) {
  ForEachRunningWorkload(Probed(), {1, 2, 3}, [](Cluster& cluster) {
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
        cluster.stage.manifest.kind == Kind::kDeployment ? 10s : 35s));
    EXPECT_TRUE(WorksWithin(cluster, 0, 5s));
    EXPECT_TRUE(cluster.Finishes(5min));
  });
}

INSTANTIATE_TEST_SUITE_P(Probes, Rollout, testing::Range(0, 3));

TEST(SlowRollout, AMigrationOrWarmUpOfSomeMinutesStartsOnce) {
  ExpectOneStart({}, {.listens_after = 9min});
  ExpectOneStart({.startup_allows = 30s}, {.warms_up = 9min});
  ExpectOneStart({.startup_allows = 20min},
                 {.listens_after = 19min, .warms_up = 9min});
  ExpectOneStart({.liveness_delay = 15min},
                 {.listens_after = 14min, .warms_up = 9min});
}

TEST(SlowRollout, ALeaderThatIsUnreadyWhileBusyStartsOnce) {
  ExpectOneStart({.startup_allows = 10s, .stated_timeout = 30s},
                 {.code = Code::kBusy, .lives = 12min});
}

TEST(BadRollout, ThatIsNeverReadyCostsItsTimeoutOnce) {
  for (const Duration stated : {0s, 30s}) {
    // The time counts from when the startup probe has passed.
    const Manifest manifest{.startup_allows = 5min, .stated_timeout = stated};
    ForEachRunningWorkload(manifest, {1, 2, 5}, [&](Cluster& cluster) {
      cluster.Deploy(kNeverReady);
      ExpectAStallWithOldPodsAtWork(cluster, 1);
      EXPECT_GE(cluster.without_work, manifest.Timeout());
      EXPECT_LE(cluster.without_work, manifest.Timeout() + 10s);
    });
  }
}

TEST(BadRollout, ThatNeverPassesItsStartupProbeCostsTheAllowanceFourTimes) {
  ForEachRunningWorkload({.startup_allows = 10s, .liveness_delay = 0s},
                         {1, 2, 5}, [](Cluster& cluster) {
                           cluster.Deploy({.code = Code::kNeverListens});
                           ExpectAStallWithOldPodsAtWork(cluster, 4);
                           EXPECT_LE(cluster.without_work, 4 * (10s + 5s));
                         });
}

TEST(BadRollout, AfterAHookThatDrainsCostsAtMostOneOldPodForEachAttempt) {
  ForEachRunningWorkload({.hook = Hook::kDrains}, {1, 7}, [](Cluster& cluster) {
    cluster.Deploy({.code = Code::kCrashes});
    cluster.Run(12min);
    const Manifest& manifest = cluster.stage.manifest;
    const bool deletes = manifest.kind >= Kind::kParallel;
    EXPECT_GE(cluster.controller.Available(0),
              OldPodsThatStay(manifest) - (deletes ? 4 : 0));
    EXPECT_EQ(cluster.Working(), 0);
    EXPECT_TRUE(cluster.Leader()->ready());
  });
}

TEST(BadRollout, KeepsOldPodsThatStartSlowly) {
  ForEachWorkload({}, {3}, [](Cluster& cluster) {
    cluster.Deploy({.listens_after = 8s});
    ASSERT_TRUE(cluster.Finishes(10min));
    cluster.Deploy({.code = Code::kCrashes});
    ExpectAStallWithOldPodsAtWork(cluster, 4);
  });
}

TEST(UnreadyLeader, OfAProvenRevisionRunsOnUntilAFixArrives) {
  ForEachRunningWorkload({.stated_timeout = 30s}, {2, 3}, [](Cluster& cluster) {
    cluster.Leader()->Hang(2h);
    cluster.Run(20min);
    EXPECT_EQ(cluster.stage.release(0).starts, 1);
    // An ordered StatefulSet replaces no pod while one is unready.
    if (cluster.stage.manifest.kind == Kind::kOrdered) return;
    cluster.Deploy(kGood);
    EXPECT_TRUE(WorksWithin(cluster, 1, 15s));
  });
}

TEST(UnreadyLeader, OfAFirstInstallationYieldsAtOnceToAFix) {
  Cluster cluster(1, {.replicas = 3});
  cluster.Deploy(kNeverReady);
  cluster.Run(1min);
  cluster.Deploy(kGood);
  EXPECT_TRUE(WorksWithin(cluster, 1, 12s));
  EXPECT_TRUE(cluster.Finishes(3min));
  EXPECT_EQ(cluster.stage.release(0).starts, 1) << cluster.stage.timeline;
}

TEST(UncheckedRollout, OfALoopThatExitsWithZeroFinishes) {
  ForEachWorkload({.readiness = false}, {1, 2, 3}, [](Cluster& cluster) {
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
