// S17 with --keep-lost-locks: blocks that ignore their stop signal.
#include <gtest/gtest.h>

#include <algorithm>
#include <cstdint>

#include "tests/group_sim/conditions.h"
#include "tests/group_sim/scene.h"

namespace tenure::group_sim {
namespace {

// Pods that take turns at one key.
class Contenders {
 public:
  Contenders(World* world, bool keep, const SidecarSettings& settings = {}) {
    for (int pod = 0; pod < 3; ++pod) {
      world->AddLocker(
          world->AddSidecar(settings),
          {.next =
               [world, keep] {
                 return Job{.key = "a",
                            .work = world->chance.Between(60s, 120s),
                            .keeps_key = keep,
                            .ignores_loss = true};
               },
           .on_granted =
               [this, world] {
                 ++grants;
                 if (std::ranges::count_if(world->lockers, &Locker::working) >
                     1) {
                   ++overlaps;
                 }
               }});
    }
  }

  int grants = 0;
  int overlaps = 0;
};

int OverlapsAfterOutages(std::uint64_t seed, bool keep) {
  World world(seed, Versions::kCounted);
  SidecarSettings settings;
  // With these timings, a lock can lapse before its member's term ends.
  if (seed % 2 == 0) settings.times = {15, 3s, 1s};
  const Contenders pods(&world, keep, settings);
  for (int outage = 0; outage < 4; ++outage) {
    world.Run(world.chance.Between(30s, 90s));
    const TrueTime end = world.queue.now() + world.chance.Between(4s, 45s);
    for (Link* const link : world.links) link->faults().no_requests = end;
    world.Run(end - world.queue.now());
  }
  const int before = pods.grants;
  world.Run(3min);
  EXPECT_GT(pods.grants, before) << "seed " << seed;
  EXPECT_THAT(world.checker.violations(), testing::IsEmpty())
      << "seed " << seed;
  return pods.overlaps;
}

TEST(KeptLocks, DoNotOverlapAfterOutagesOfAllPods) {
  int by_default = 0;
  for (std::uint64_t seed = 1; seed <= 10; ++seed) {
    EXPECT_EQ(OverlapsAfterOutages(seed, true), 0) << "seed " << seed;
    by_default += OverlapsAfterOutages(seed, false);
  }
  EXPECT_GT(by_default, 0);
}

// Returns whether another pod has the key half a minute after `fault`.
template <typename Fault>
bool IsReplacedAfter(Fault fault) {
  Scene scene;
  World& world = scene.world();
  Sidecar* const pod = scene.Joined();
  Locker* const holder = world.AddLocker(
      pod, {[] {
        return Job{
            .key = "a", .work = 1h, .keeps_key = true, .ignores_loss = true};
      }});
  world.Run(1s);
  const Scene::Place& next =
      scene.Ask(scene.Joined(), group::Call::Verb::kLock, "a", 1h);
  fault(&world, pod, holder);
  world.Run(30s);
  return next && next->outcome == group::Reply::Outcome::kOk;
}

TEST(KeptLocks, AreFreedWhenTheirCallerDies) {
  EXPECT_FALSE(IsReplacedAfter([](World* world, Sidecar*, Locker*) {
    WorkThroughOutage(world, 20s);
    world->Run(1min);
  }));
  EXPECT_TRUE(IsReplacedAfter([](World* world, Sidecar*, Locker* holder) {
    WorkThroughOutage(world, 20s);
    world->Run(1min);
    holder->Kill(true);
  }));
}

TEST(KeptLocks, OfAFrozenCallerOrOfOnePodThatIsCutOffAreReplaced) {
  EXPECT_TRUE(IsReplacedAfter(
      [](World*, Sidecar*, Locker* holder) { holder->thread().Pause(1h); }));
  EXPECT_TRUE(IsReplacedAfter([](World* world, Sidecar* pod, Locker*) {
    pod->link().faults().no_requests = world->queue.now() + 1h;
  }));
}

}  // namespace
}  // namespace tenure::group_sim
