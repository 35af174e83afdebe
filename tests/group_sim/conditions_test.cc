// The outcome contract under the conditions of real deployments. Each scenario
// returns what went wrong, or "". Each test first runs it without the
// condition.
#include "tests/group_sim/conditions.h"

#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "sidecar/core/group/canary.h"
#include "tests/group_sim/scene.h"

namespace tenure::group_sim {
namespace {

using Outcome = group::Reply::Outcome;
using Verb = group::Call::Verb;

std::string Unless(Outcome expected, const group::Reply& reply) {
  if (reply.outcome == expected) return "";
  return "outcome " + std::to_string(static_cast<int>(reply.outcome)) + ": " +
         reply.error;
}

void ShareTwelveShards(Scene* scene) {
  for (int i = 0; i < 3; ++i)
    scene->world().AddWorker(scene->Joined(), 12, 100ms);
  scene->world().Run(60s);
  scene->world().CheckShares(12, 3);
}

std::size_t WorkingShards(const World& world) {
  std::size_t working = 0;
  for (const Worker& worker : world.workers) working += worker.Working().size();
  return working;
}

std::string BrokenPodJoinsAfter(Duration downtime) {
  Scene scene;
  World& world = scene.world();
  ShareTwelveShards(&scene);
  FailDependency(&world, downtime);
  world.Run(downtime + 20s);
  Sidecar* const broken = scene.Joined();
  world.AddWorker(broken, 12, 100ms)->Break([](std::int32_t) { return true; });
  world.Run(1min);  // It has been given its share.
  for (int second = 0; second < 300; ++second) {
    if (WorkingShards(world) == 12) return "";
    world.Run(1s);
  }
  return broken->stats().shards_held > 0
             ? "a broken pod keeps shards that healthy pods could run"
             : "shards have no owner";
}

TEST(DependencyDown, ABrokenPodThatJoinsLaterStallsNoShard) {
  ASSERT_EQ(BrokenPodJoinsAfter(0s), "");
  EXPECT_EQ(BrokenPodJoinsAfter(10s), "");
}

std::string HealthyPodJoinsAfter(Duration downtime) {
  Scene scene;
  World& world = scene.world();
  ShareTwelveShards(&scene);
  FailDependency(&world, downtime);
  world.Run(downtime + 20s);
  world.AddWorker(scene.Joined(), 12, 100ms);
  world.Run(1min);
  if (WorkingShards(world) != 12) return "shards have no owner";
  for (const Worker& worker : world.workers) {
    if (worker.Working().size() != 3) {
      return "shares are uneven after the work has recovered";
    }
  }
  return "";
}

TEST(DependencyDown, AHealthyPodThatJoinsLaterTakesOnlyItsShare) {
  ASSERT_EQ(HealthyPodJoinsAfter(0s), "");
  EXPECT_EQ(HealthyPodJoinsAfter(10s), "");
}

std::string JobsAfterAnOwnersDeath(const SidecarSettings& settings,
                                   Duration timeout) {
  Scene scene;
  World& world = scene.world();
  Sidecar* const dead = scene.Joined(settings);
  scene.Call(dead, Verb::kLock, "a");
  dead->Kill();
  for (int tick = 0; tick < 5; ++tick) {
    const Sidecar* const pod =
        StartJobPod(&world, {.key = "a", .wait = timeout}, settings);
    world.Run(3min);
    if (pod->stats().granted > 0) return "";
  }
  return world.server.objects().contains(dead->lease())
             ? "no short-lived pod gets a dead owner's lock"
             : "the dead owner is gone, yet no job runs";
}

TEST(ShortTimeout, ALaterPodWithAShortGracePeriodGetsADeadOwnersLock) {
  SidecarSettings settings;
  settings.drain_timeout = 6s;
  ASSERT_EQ(JobsAfterAnOwnersDeath(settings, 30s), "");
  EXPECT_EQ(JobsAfterAnOwnersDeath(settings, 5s), "");
}

TEST(ShortTimeout, ALaterPodWithALongLeaseGetsADeadOwnersLock) {
  SidecarSettings settings;
  settings.times = {90, 60s, 12s};
  ASSERT_EQ(JobsAfterAnOwnersDeath(settings, 2min), "");
  EXPECT_EQ(JobsAfterAnOwnersDeath(settings, 30s), "");
}

// S23. A pod leaves a note about an owner that is cut off, renews once more and
// is cut off again. The owner's watch stalls, so the note stays.
std::vector<std::string> ViolationsAfterAnOutdatedNote(group::Canary canary) {
  World world(1, Versions::kCounted);
  SidecarSettings settings;
  settings.times = {90, 80s, 2s};
  Sidecar* const owner = world.AddSidecar(settings);
  world.AddLocker(owner,
                  {[] { return Job{.key = "a", .wait = 5s, .work = 1h}; }});
  world.Run(5s);
  group::released_canary = canary;
  LinkFaults& faults = owner->link().faults();
  faults.watch_stalled = faults.only_renewals = world.queue.now() + 1h;
  faults.no_renewals = world.queue.now() + 55s;
  StartJobPod(&world, {.key = "a", .wait = 50s}, settings);
  world.Run(90s);
  faults.no_renewals = world.queue.now() + 1h;
  const Sidecar* const next =
      StartJobPod(&world, {.key = "a", .wait = 2min}, settings);
  world.Run(2min);
  group::released_canary = group::Canary::kNone;
  EXPECT_GT(next->stats().granted, 0);
  return world.checker.violations();
}

TEST(ShortTimeout, TrustingAnOutdatedNoteIsCaught) {
  EXPECT_THAT(ViolationsAfterAnOutdatedNote(group::Canary::kNone),
              testing::IsEmpty());
  EXPECT_THAT(ViolationsAfterAnOutdatedNote(group::Canary::kTrustsAnySilence),
              testing::Contains(testing::StartsWith("record")));
}

std::string WaiterIsDeniedFor(Duration length) {
  Scene scene;
  Sidecar* const holder = scene.Joined();
  Sidecar* const waiter = scene.Joined();
  scene.Call(holder, Verb::kLock, "a");
  const Scene::Place& waited = scene.Ask(waiter, Verb::kLock, "a", 90s);
  scene.world().Run(8s);
  waiter->link().faults().forbidden = scene.world().queue.now() + length;
  scene.Call(holder, Verb::kUnlock, "a");
  const group::Reply reply = scene.Await(waited);
  return reply.outcome == Outcome::kForbidden
             ? "a brief 403 ends a waiting lock call"
             : Unless(Outcome::kOk, reply);
}

TEST(Passing403, DoesNotEndAWaitForALock) {
  ASSERT_EQ(WaiterIsDeniedFor(0s), "");
  EXPECT_EQ(WaiterIsDeniedFor(500ms), "");
  EXPECT_EQ(WaiterIsDeniedFor(30s), "");
}

TEST(Passing403, WorkersThatJoinAgainGetTheirShares) {
  Scene scene;
  ShareTwelveShards(&scene);
  Forbid(&scene.world(), 18s);
  scene.world().Run(17s);
  EXPECT_EQ(WorkingShards(scene.world()), 0);
  scene.world().Run(90s);
  scene.world().CheckShares(12, 3);
}

std::string OneKeyAlternatesIds(bool full) {
  World world(1);
  if (full) FillRuns(&world, "mail:");
  for (const char* const id : {"welcome", "receipt", "welcome"}) {
    StartJobPod(&world, {.key = "mail:1", .run = id});
    world.Run(2s);
  }
  const auto& found = world.checker.violations();
  if (found.size() == 1 && found.front().starts_with("evicted")) {
    return "a recent run is evicted before old ones, and repeats";
  }
  if (!found.empty()) return found.back();
  return world.checker.count("runRecorded") == 2 ? "" : "a run is missing";
}

TEST(OldRecords, AKeysSecondIdDoesNotEvictItsFirst) {
  ASSERT_EQ(OneKeyAlternatesIds(false), "");
  EXPECT_EQ(OneKeyAlternatesIds(true), "");
}

// Its key shares a Lease of runs with every key that begins with "q".
void StartBusyPod(Scene* scene, const std::string& key = "queue") {
  scene->world().AddLocker(
      scene->Joined(), {[key, id = 0]() mutable {
        return Job{.key = key, .pause = 200ms, .run = std::to_string(++id)};
      }});
  scene->world().Run(1s);
}

std::string StartBesideABusyPod(Duration delay) {
  Scene scene;
  Sidecar* const pod = scene.Joined();
  pod->link().faults().delay = delay;
  StartBusyPod(&scene);
  const group::Reply reply = scene.Await(scene.StartRun(pod, "quote", 30s));
  return reply.outcome == Outcome::kUncertain
             ? "a run never starts beside a busy pod"
             : Unless(Outcome::kOk, reply);
}

TEST(FarPod, StartsARunBesideABusyPod) {
  ASSERT_EQ(StartBesideABusyPod(0s), "");
  EXPECT_EQ(StartBesideABusyPod(150ms), "");
}

std::string RecordBesideABusyPod(Duration delay) {
  Scene scene;
  Sidecar* const pod = scene.Joined();
  pod->link().faults().delay = delay;
  const group::Reply run = scene.Await(scene.StartRun(pod, "quote", 30s));
  StartBusyPod(&scene);
  const group::Reply reply = scene.CompleteRun(pod, run);
  return reply.outcome == Outcome::kUnrecorded
             ? "a run is never recorded beside a busy pod"
             : Unless(Outcome::kRecorded, reply);
}

TEST(FarPod, RecordsARunBesideABusyPod) {
  ASSERT_EQ(RecordBesideABusyPod(0s), "");
  EXPECT_EQ(RecordBesideABusyPod(150ms), "");
}

TEST(FarPod, SeveralRecordSuccessesAndFailuresBesideBusyPods) {
  Scene scene;
  World& world = scene.world();
  for (const char* const key : {"q1", "q2", "q3"}) StartBusyPod(&scene, key);
  for (const Duration delay : {100ms, 400ms, 1200ms}) {
    Sidecar* const pod = scene.Joined();
    pod->link().faults().delay = delay;
    const std::string key = "quote" + std::to_string(delay / 1ms);
    world.AddLocker(pod, {[key, id = 0]() mutable {
                      ++id;
                      return Job{.key = key,
                                 .run = std::to_string(id),
                                 .fails = id % 2 == 0};
                    }});
  }
  world.Run(3min);
  EXPECT_EQ(world.checker.count("runUnrecorded"), 0);
  for (const Locker& locker : world.lockers) EXPECT_GE(locker.granted(), 6);
  for (const char* const key : {"quote100", "quote400", "quote1200"}) {
    EXPECT_TRUE(world.checker.WasStored(key, "2")) << key;
  }
}

// The run takes 45 s. The other replica asks for it meanwhile, or afterwards.
std::string RunOutlasts(Duration outage, bool replica_waits) {
  Scene scene;
  Sidecar* const pod = scene.Joined();
  Sidecar* const replica = scene.Joined();
  const group::Reply run = scene.Await(scene.StartRun(pod, "nightly", 0s));
  const Scene::Place* second =
      replica_waits ? &scene.StartRun(replica, "nightly", 1h) : nullptr;
  scene.world().Run(3s);
  WorkThroughOutage(&scene.world(), outage);
  scene.world().Run(42s);
  if (replica->stats().granted > 0) {
    return "a second replica starts beside a live run";
  }
  if (scene.CompleteRun(pod, run).outcome != Outcome::kRecorded) {
    return "a completed run that no other pod took is not recorded";
  }
  if (second == nullptr) second = &scene.StartRun(replica, "nightly", 1h);
  return Unless(Outcome::kDone, scene.Await(*second));
}

TEST(LongWork, KeepsAWaitingReplicaOutThroughAnOutage) {
  ASSERT_EQ(RunOutlasts(0s, true), "");
  ASSERT_EQ(RunOutlasts(8s, true), "");
  for (const Duration outage : {12s, 14s, 16s, 20s, 40s}) {
    EXPECT_EQ(RunOutlasts(outage, true), "") << outage / 1s;
  }
}

TEST(LongWork, IsRecordedAfterAnOutage) {
  ASSERT_EQ(RunOutlasts(0s, false), "");
  EXPECT_EQ(RunOutlasts(20s, false), "");
}

TEST(LongWork, KeepsItsKeyWhileOnlyRenewalsFailInAllPods) {
  Scene scene;
  Sidecar* const pod = scene.Joined();
  const group::Reply run = scene.Await(scene.StartRun(pod, "nightly", 0s));
  const Scene::Place& second = scene.StartRun(scene.Joined(), "nightly", 1h);
  // This pod starts during the outage, and cannot join.
  scene.world().AddSidecar();
  for (Link* const link : scene.world().links) {
    link->faults().no_renewals = scene.world().queue.now() + 1min;
  }
  scene.world().Run(2min);
  EXPECT_EQ(scene.CompleteRun(pod, run).outcome, Outcome::kRecorded);
  EXPECT_EQ(scene.Await(second).outcome, Outcome::kDone);
}

TEST(LongWork, ThatEndsInALongOutageIsNotRepeated) {
  Scene scene;
  Sidecar* const pod = scene.Joined();
  const group::Reply run = scene.Await(scene.StartRun(pod, "nightly", 0s));
  const Scene::Place& second = scene.StartRun(scene.Joined(), "nightly", 1h);
  WorkThroughOutage(&scene.world(), 3min);
  scene.world().Run(20s);
  EXPECT_EQ(scene.CompleteRun(pod, run).outcome, Outcome::kUnrecorded);
  scene.world().Run(3min);
  EXPECT_EQ(second.value().outcome, Outcome::kDone);
}

TEST(LongWork, OfAPodThatAloneIsCutOffIsListedAndCountedAsRepeated) {
  Scene scene;
  Sidecar* const pod = scene.Joined();
  Sidecar* const replica = scene.Joined();
  const group::Reply first = scene.Await(scene.StartRun(pod, "nightly", 0s));
  pod->link().faults().no_requests = scene.world().queue.now() + 20s;
  const group::Reply second =
      scene.Await(scene.StartRun(replica, "nightly", 1h));
  scene.world().Run(20s);
  EXPECT_EQ(scene.CompleteRun(pod, first).outcome, Outcome::kLost);
  EXPECT_EQ(scene.CompleteRun(replica, second).outcome, Outcome::kRecorded);
  const auto& objects = scene.world().server.objects();
  EXPECT_EQ(objects.at(GroupNames().Runs("nightly")).runs.lost.size(), 1);
  EXPECT_EQ(pod->stats().runs_repeated + replica->stats().runs_repeated, 1);
}

}  // namespace
}  // namespace tenure::group_sim
