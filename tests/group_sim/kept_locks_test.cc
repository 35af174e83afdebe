// S17: bound locks and shards whose work ignores its stop signal.
#include <gtest/gtest.h>

#include <algorithm>
#include <cstdint>
#include <string>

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
  int unbound = 0;
  for (std::uint64_t seed = 1; seed <= 10; ++seed) {
    EXPECT_EQ(OverlapsAfterOutages(seed, true), 0) << "seed " << seed;
    unbound += OverlapsAfterOutages(seed, false);
  }
  EXPECT_GT(unbound, 0);
}

// Returns whether another pod has the key half a minute after `fault`.
template <typename Fault>
bool IsReplacedAfter(Fault fault, Duration time = 30s) {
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
  world.Run(time);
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

TEST(KeptLocks, OfASilentCallerAreReplacedAfterTenMinutes) {
  const auto freeze = [](World*, Sidecar*, Locker* holder) {
    holder->thread().Pause(1h);
  };
  EXPECT_FALSE(IsReplacedAfter(freeze, 9min + 55s));
  EXPECT_TRUE(IsReplacedAfter(freeze, 10min + 5s));
}

TEST(KeptLocks, OfOnePodThatIsCutOffAreReplaced) {
  EXPECT_TRUE(IsReplacedAfter([](World* world, Sidecar* pod, Locker*) {
    pod->link().faults().no_requests = world->queue.now() + 1h;
  }));
}

// A bound worker that has the only shard, and never unlocks it.
class StubbornWorker {
 public:
  explicit StubbornWorker(std::uint64_t seed)
      : world(seed, Versions::kCounted) {
    sidecar_ = world.AddSidecar({});
    group::Call join;
    join.verb = group::Call::Verb::kJoin;
    join.grant = "stubborn";
    join.shards = 1;
    join.wait = Duration::max();
    join.bound = true;
    sidecar_->Submit(join, &thread, [this](const group::Reply&) { Ask(); });
    world.Run(5s);
    other_ = world.AddWorker(world.AddSidecar({}), 1, 0s);
    world.Run(world.chance.Between(5s, 10s));
  }

  void Outage(Duration length) {
    const TrueTime end = world.queue.now() + length;
    for (Link* const link : world.links) link->faults().no_requests = end;
    world.Run(length);
  }
  void Unlock() {
    world.checker.OnStopped(shard_);
    group::Call call;
    call.verb = group::Call::Verb::kUnlock;
    call.grant = shard_;
    sidecar_->Submit(call, &thread, [](const group::Reply&) {});
  }
  bool IsReplacedWithin(Duration time) {
    world.Run(time);
    EXPECT_THAT(world.checker.violations(), testing::IsEmpty());
    return !other_->Working().empty();
  }

  World world;
  Thread thread{&world.queue};
  bool told = false;

 private:
  void Ask() {
    group::Call call;
    call.verb = group::Call::Verb::kShards;
    call.grant = "stubborn";
    sidecar_->Submit(call, &thread, [this](const group::Reply& reply) {
      if (!reply.shards.empty()) shard_ = reply.shards.front().grant;
      told = reply.outcome == group::Reply::Outcome::kLost;
      thread.In(1s, [this] { Ask(); });
    });
  }

  Sidecar* sidecar_;
  Worker* other_;
  std::string shard_;
};

TEST(KeptShards, MoveAfterAnOutageOfAllPodsOnlyWhenTheyAreUnlocked) {
  for (std::uint64_t seed = 1; seed <= 20; ++seed) {
    SCOPED_TRACE(seed);
    StubbornWorker worker(seed);
    worker.Outage(worker.world.chance.Between(16s, 60s));
    EXPECT_FALSE(worker.IsReplacedWithin(2min));
    EXPECT_TRUE(worker.told);
    worker.Unlock();
    EXPECT_TRUE(worker.IsReplacedWithin(1s));
  }
}

TEST(KeptShards, MoveAfterTenMinutes) {
  StubbornWorker worker(1);
  worker.Outage(20s);
  EXPECT_FALSE(worker.IsReplacedWithin(9min + 45s));
  EXPECT_TRUE(worker.IsReplacedWithin(15s));
}

TEST(KeptShards, OfAFrozenWorkerMoveAfterALeaseDuration) {
  for (const Duration outage : {0s, 20s}) {
    StubbornWorker worker(1);
    worker.Outage(outage);
    EXPECT_FALSE(worker.IsReplacedWithin(30s));
    worker.thread.Pause(1h);
    EXPECT_TRUE(worker.IsReplacedWithin(16s));
  }
}

}  // namespace
}  // namespace tenure::group_sim
