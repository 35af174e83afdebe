// A leader through outages of the API server.
#include <gtest/gtest.h>

#include <cstdint>

#include "tests/sim/rollout/cluster.h"
#include "tests/sim/sweep.h"

namespace tenure::sim::rollout {
namespace {

// The parameter says how the server fails.
class ApiOutage : public testing::TestWithParam<bool Link::*> {
 protected:
  static std::uint64_t Seeds() {
    return static_cast<std::uint64_t>(Setting("TENURE_SIM_SEEDS", 200)) / 4;
  }
  // Each seed puts the outage at another phase of the renewals.
  static void Settle(Cluster& cluster) {
    cluster.Deploy({.listens_after = 0s});
    cluster.Run(60s + cluster.stage.scene.chance.Between(0s, 2s));
    cluster.without_work = 0s;
  }
  static bool ResumesInTime(Cluster& cluster, Duration outage) {
    cluster.TakeApiServerDown(outage, GetParam());
    cluster.Run(outage);
    // Work that is about to stop must be back by then, too.
    cluster.Run(5s);
    const Duration before = cluster.without_work;
    cluster.Run(20s);
    return cluster.without_work == before;
  }
};

TEST_P(ApiOutage, OfAMinuteStopsNoWorkWithRideOut) {
  for (std::uint64_t seed = 1; seed <= Seeds() / 4; ++seed) {
    Cluster cluster(seed, {.ride_out = true});
    Settle(cluster);
    cluster.TakeApiServerDown(1min, GetParam());
    cluster.Run(3min);
    ASSERT_EQ(cluster.without_work, 0s) << cluster.stage.timeline;
  }
}

TEST_P(ApiOutage, EndsAtMostFiveSecondsBeforeTheWorkResumes) {
  for (std::uint64_t seed = 1; seed <= Seeds(); ++seed) {
    const bool ride_out = seed % 2 == 0;
    Cluster cluster(seed, {.replicas = static_cast<int>(seed % 3) + 1,
                           .ride_out = ride_out});
    Settle(cluster);
    const Duration outage = (ride_out ? 60s : 5s) +
                            cluster.stage.scene.chance.LongTail(16s, 5min) - 8s;
    ASSERT_TRUE(ResumesInTime(cluster, outage)) << cluster.stage.timeline;
  }
}

// Each lost lease restarts a container, so the kubelet's back-off grows.
TEST_P(ApiOutage, DoesNotLeaveAStandbyWaitingForAHolderWithoutWork) {
  for (std::uint64_t seed = 1; seed <= Seeds() / 4; ++seed) {
    Cluster cluster(seed, {.ride_out = seed % 2 == 0});
    Settle(cluster);
    const Duration outage = cluster.stage.manifest.Times().renew_deadline +
                            cluster.stage.scene.chance.Between(5s, 60s);
    Pod* const holder = cluster.Leader();
    cluster.stage.scene.queue.In(outage - 2s,
                                 [holder] { holder->BlockContainer(1h); });
    ASSERT_TRUE(ResumesInTime(cluster, outage)) << cluster.stage.timeline;
  }
}

INSTANTIATE_TEST_SUITE_P(RefusedOrSwallowed, ApiOutage,
                         testing::Values(&Link::refused, &Link::partitioned,
                                         &Link::half_open));

}  // namespace
}  // namespace tenure::sim::rollout
