// The outcome contract (docs/development/protocol.md) with short-lived and slow
// pods, quotas and rollbacks.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <cstdint>
#include <string>

#include "tests/group_sim/conditions.h"
#include "tests/group_sim/scene.h"

namespace tenure::group_sim {
namespace {

using testing::HasSubstr;
using Outcome = group::Reply::Outcome;
using Verb = group::Call::Verb;

void Leave(Scene* scene, Sidecar* pod) {
  pod->Terminate();
  while (!pod->ended()) scene->world().Run(100ms);
}

// A pod that tries `key` once, and ends.
group::Reply Tick(Scene* scene, const std::string& key) {
  Sidecar* const pod = scene->Joined();
  const group::Reply reply = scene->Call(pod, Verb::kLock, key, 0s, 2s);
  scene->Call(pod, Verb::kUnlock, key);
  Leave(scene, pod);
  scene->world().Run(8s);
  return reply;
}

// L4. The open watch never delivers another event.
TEST(SilentOutage, OfFiveSecondsInterruptsNoLockOrShard) {
  for (const auto fault : {&LinkFaults::connects_hang, &LinkFaults::no_requests,
                           &LinkFaults::no_responses}) {
    for (Duration phase = 0s; phase < 2s; phase += 250ms) {
      Scene scene;
      World& world = scene.world();
      Sidecar* const pod = scene.Joined();
      const Worker* const worker = world.AddWorker(pod, 4, 1s);
      world.AddLocker(pod, {[] { return Job{.key = "a", .work = 1h}; }});
      world.Run(10s + phase);
      pod->link().StopWatch();
      pod->link().faults().*fault = world.queue.now() + 5s;
      for (Duration time = 0s; time < 20s; time += 2ms) {
        world.Run(2ms);
        ASSERT_TRUE(pod->IsHeld()) << phase / 1ms << " ms into the cycle";
      }
      EXPECT_EQ(world.checker.count("lockGranted"), 1);
      EXPECT_EQ(world.checker.count("shardGranted"), 4);
      EXPECT_EQ(worker->Working().size(), 4);
      EXPECT_TRUE(pod->stats().view_fresh);
    }
  }
}

TEST(SilentOutage, OnlyDelaysTheResultOfARun) {
  Scene scene;
  Sidecar* const pod = scene.Joined();
  const group::Reply run = scene.Await(scene.StartRun(pod, "a", 0s));
  pod->link().faults().connects_hang = scene.world().queue.now() + 5s;
  EXPECT_EQ(scene.CompleteRun(pod, run).outcome, Outcome::kRecorded);
}

TEST(ShortLivedPods, EachTakesTheKeyWhoseHoldHasExpired) {
  Scene scene;
  for (int tick = 0; tick < 10; ++tick) {
    EXPECT_EQ(Tick(&scene, "a").outcome, Outcome::kOk) << tick;
  }
}

TEST(ShortLivedPods, RemoveTheExpiredHoldsOfOtherKeys) {
  Scene scene;
  for (int tick = 0; tick < 10; ++tick) Tick(&scene, std::to_string(tick));
  EXPECT_EQ(scene.world().server.objects().size(), 1);
}

TEST(ShortLivedPods, AreNotToldThatADeadOwnerIsBusyAndRemoveIt) {
  Scene scene;
  Sidecar* const dead = scene.Joined();
  scene.Call(dead, Verb::kLock, "a");
  dead->Kill();
  scene.world().Run(10s);
  const group::Reply first = Tick(&scene, "a");
  EXPECT_EQ(first.outcome, Outcome::kUncertain);
  EXPECT_GT(first.blocker.proof, 0s);
  EXPECT_EQ(Tick(&scene, "a").outcome, Outcome::kOk);
}

TEST(ShortLivedPods, RemoveTheHoldOfAnEarlierRelease) {
  Scene scene;
  LeaveUnmarkedHold(&scene.world(), "a");
  EXPECT_EQ(Tick(&scene, "a").outcome, Outcome::kUncertain);
  EXPECT_EQ(Tick(&scene, "a").outcome, Outcome::kOk);
}

TEST(ShortLivedPods, IgnoreTheTicketOfADeadWaiter) {
  Scene scene;
  Sidecar* const holder = scene.Joined();
  Sidecar* const waiter = scene.Joined();
  scene.Call(holder, Verb::kLock, "a");
  scene.Ask(waiter, Verb::kLock, "a", Duration::max());
  scene.world().Run(1s);
  waiter->Kill();
  scene.Call(holder, Verb::kUnlock, "a");
  Leave(&scene, holder);
  scene.world().Run(10s);
  EXPECT_EQ(Tick(&scene, "a").outcome, Outcome::kOk);
}

TEST(Quota, TriesAtABusyKeyUseNone) {
  Scene scene;
  scene.Call(scene.Joined(), Verb::kLock, "a");
  Sidecar* const other = scene.Joined();
  for (int i = 0; i < 50; ++i) {
    ASSERT_EQ(scene.Call(other, Verb::kLock, "a").outcome, Outcome::kBusy);
  }
  EXPECT_EQ(scene.world().server.quota_used(), 3);
}

TEST(Quota, AFullOneIsWaitedOut) {
  Scene scene;
  Sidecar* const pod = scene.Joined();
  scene.world().server.SetQuota(1);
  const group::Reply reply = scene.Call(pod, Verb::kLock, "a");
  EXPECT_EQ(reply.outcome, Outcome::kUncertain);
  EXPECT_THAT(reply.error, HasSubstr("exceeded quota"));
  const Scene::Place& waited = scene.Ask(pod, Verb::kLock, "b", 1h);
  scene.world().Run(30s);
  scene.world().server.SetQuota(2);
  scene.world().Run(5s);
  EXPECT_EQ(waited.value().outcome, Outcome::kOk);
}

TEST(Rollback, EndsAGrantThatItHasErasedAndRefusesLowerGenerations) {
  for (const Duration lost : {10ms, 5000ms}) {
    Scene scene;
    Sidecar* const pod = scene.Joined();
    const Server::Backup backup = scene.world().server.Save();
    for (int i = 0; i < 20; ++i) scene.Ask(pod, Verb::kLock, std::to_string(i));
    scene.world().Run(lost + 20ms);
    scene.world().Restore(backup, false);
    scene.world().Run(5s);
    EXPECT_EQ(scene.Call(pod, Verb::kQuery, "0").outcome, Outcome::kLost);
    const group::Reply refused = scene.Call(pod, Verb::kLock, "a");
    EXPECT_EQ(refused.outcome, Outcome::kForbidden);
    EXPECT_THAT(refused.error, HasSubstr("--generation-offset"));
    EXPECT_GT(pod->stats().generations_refused, 0);
    scene.world().server.CatchUp();
    scene.world().Run(3s);
    EXPECT_EQ(scene.Call(pod, Verb::kLock, "a").outcome, Outcome::kOk);
  }
}

TEST(Rollback, WithRaisedVersionsEndsGrantsAndRefusesNothing) {
  Scene scene;
  Sidecar* const pod = scene.Joined();
  const Server::Backup backup = scene.world().server.Save();
  scene.Call(pod, Verb::kLock, "a");
  scene.world().Run(5s);
  scene.world().Restore(backup, true);
  scene.world().Run(3s);
  EXPECT_EQ(scene.Call(pod, Verb::kQuery, "a").outcome, Outcome::kLost);
  EXPECT_EQ(scene.Call(pod, Verb::kLock, "b").outcome, Outcome::kOk);
}

TEST(Rollback, ThatNoRenewalShowsEndsAGrantWithinALeaseDuration) {
  Scene scene;
  Sidecar* const pod = scene.Joined();
  const Server::Backup backup = scene.world().server.Save();
  scene.Call(pod, Verb::kLock, "a");
  scene.world().Restore(backup, true);
  const TrueTime restored = scene.world().queue.now();
  pod->link().faults().only_renewals = restored + 1min;
  Outcome outcome = Outcome::kOk;
  // The next renewal is up to 2 s away.
  while (outcome == Outcome::kOk &&
         scene.world().queue.now() < restored + 17s) {
    outcome = scene.Call(pod, Verb::kQuery, "a", 1s).outcome;
  }
  EXPECT_EQ(outcome, Outcome::kLost);
}

TEST(Rollback, TheReadsAgainstItCostASlowPodNoneOfManyShards) {
  Scene scene;
  Sidecar* const pod = scene.Joined();
  pod->link().faults().delay = 500ms;
  scene.world().AddWorker(pod, 400, 1s);
  scene.world().Run(80s);
  EXPECT_EQ(pod->stats().shards_held, 400);
  EXPECT_EQ(pod->stats().lost, 0);
}

TEST(SlowPod, GetsALockThatTwoOthersTakeInTurn) {
  Scene scene;
  World& world = scene.world();
  const Locker::Habits habits{[] { return Job{.key = "a", .work = 2s}; }};
  world.AddLocker(scene.Joined(), habits);
  world.AddLocker(scene.Joined(), habits);
  Sidecar* const slow = scene.Joined();
  slow->link().faults().delay = 400ms;
  EXPECT_EQ(scene.Call(slow, Verb::kLock, "a", 20s).outcome, Outcome::kOk);
}

TEST(SlowPod, JoinsWithTheFewestMoves) {
  Scene scene;
  World& world = scene.world();
  for (int i = 0; i < 2; ++i) world.AddWorker(scene.Joined(), 12, 100ms);
  world.Run(60s);
  const std::int64_t before = world.checker.count("shardGranted");
  Sidecar* const slow = scene.Joined();
  slow->link().faults().delay = 900ms;
  world.AddWorker(slow, 12, 100ms);
  world.Run(120s);
  world.CheckShares(12, 3);
  EXPECT_EQ(world.checker.count("shardGranted") - before, 4);
}

}  // namespace
}  // namespace tenure::group_sim
