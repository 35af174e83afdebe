// Which shards a worker takes, and which it drains for balance.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>

#include "tests/unit/group/shard_scene.h"

namespace tenure::group {
namespace {

using testing::ElementsAre;
using testing::IsEmpty;

TEST(Balancing, AShardDealtToAnotherWorkerIsTakenAfterTenSecondsOneAtATime) {
  MemberScene scene;
  AddWorker(&scene, "x", 4);
  scene.Join("w", 4);
  scene.Pass(9999ms);
  EXPECT_THAT(Numbers(&scene), ElementsAre(0, 2));
  EXPECT_EQ(scene.stats().shards_free, 2);
  scene.Withhold("create");
  scene.Pass(1ms);
  EXPECT_EQ(scene.withheld.size(), 1U);
  scene.Put(LeaseOf("g.shard.9", "x", 4));
  scene.Pass(1s);
  EXPECT_EQ(scene.withheld.size(), 1U);
  scene.Serve();
  EXPECT_THAT(Numbers(&scene), ElementsAre(0, 1, 2, 3));
}

TEST(Balancing, AShardDealtToASilentWorkerIsTakenAfterTwoSeconds) {
  MemberScene scene;
  scene.Put(LeaseOf("g.worker.x", "x", 2));
  scene.Join("w", 2);
  EXPECT_EQ(scene.RunUntilSent("create g.shard.1"), 2s);
}

TEST(Balancing, ASpareWorkerSaysOnceWhyItHasNoShard) {
  MemberScene scene;
  AddWorker(&scene, "x", 1);
  scene.Put(LeaseOf("g.shard.0", "x", 1));
  scene.TakeNotices();
  scene.Join("w", 1);
  Work(&scene, 2s);
  AddWorker(&scene, "y", 1);
  Work(&scene, 2s);
  EXPECT_THAT(Numbers(&scene), IsEmpty());
  EXPECT_THAT(scene.TakeNotices(), ElementsAre("Standing by without a shard"));
}

TEST(Balancing, AShardThatIsFreeAgainIsLeftToItsWorkerAgain) {
  MemberScene scene;
  AddWorker(&scene, "x", 2);
  scene.Join("w", 2);
  Work(&scene, 1s);
  scene.Put(LeaseOf("g.shard.1", "x", 2));
  Work(&scene, 20s);
  scene.Erase("g.shard.1");
  EXPECT_EQ(scene.RunUntilSent("create g.shard.1"), 10s);
}

TEST(Balancing, RecordsThatBelongToNoWorkerChangeNoShare) {
  MemberScene scene;
  scene.AddMember("a");
  scene.AddMember("x");
  scene.Put(LeaseOf("g.worker.x", "x"));
  scene.Put(LeaseOf("g.worker.y", "", 4));
  scene.Put(LeaseOf("g.shard.0", "a", 4));
  scene.Put(LeaseOf("g.shard.1", "x", 4));
  scene.Put(LeaseOf("g.shard.2", "", 4));
  for (const char* const name : {"g.shard.-1", "g.shard.4", "g.shard.x"}) {
    scene.Put(LeaseOf(name, "x", 4));
  }
  scene.Join("w", 4);
  EXPECT_THAT(Numbers(&scene), ElementsAre(3));
}

TEST(Balancing, AShardThatAnotherWorkerGotFirstIsRequestedAgainLater) {
  MemberScene scene;
  scene.watch_delivers = false;
  scene.Withhold("create g.shard");
  scene.Join("w", 1);
  scene.Put(LeaseOf("g.shard.0", "x", 1));
  scene.Serve();
  EXPECT_EQ(scene.RunUntilSent("create g.shard.0"), 500ms);
}

TEST(Balancing, TheNewestShardsAreDrainedEightAtATimeAfterTheDelay) {
  MemberScene scene;
  scene.Join("w", 20);
  Work(&scene, 5s);
  AddWorker(&scene, "x", 20);
  Work(&scene, 29'999ms);
  EXPECT_THAT(Numbers(&scene, true), IsEmpty());
  scene.Pass(1ms);
  // The records were created in the order of their names.
  EXPECT_THAT(Numbers(&scene, true), ElementsAre(2, 3, 4, 5, 6, 7, 8, 9));
  for (const GrantFacts& shard : ShardsOf(&scene)) {
    if (shard.shard < 7 || shard.shard > 9) continue;
    scene.Unlock(shard.grant);
    scene.Put(LeaseOf("g.shard." + std::to_string(shard.shard), "x", 20));
  }
  scene.Pass(10ms);
  EXPECT_THAT(Numbers(&scene, true), ElementsAre(2, 3, 4, 5, 6, 18, 19));
}

TEST(Balancing, AMoveWaitsForALiveWorkerUntilTheSidecarEnds) {
  MemberScene scene;
  scene.Join("w", 2);
  AddWorker(&scene, "x", 2);
  Work(&scene, 1h);
  EXPECT_THAT(Numbers(&scene, true), ElementsAre(1));
  EXPECT_THAT(scene.TakeNotices(),
              ElementsAre("warning: A shard has been draining for a minute"));
  scene.Give(Drain{});
  Work(&scene, 20s);
  EXPECT_EQ(scene.stats().lost, 2);
}

TEST(Balancing, WorkersThatKeepChangingDelayItByFiveMinutesAtMost) {
  MemberScene scene;
  scene.Join("w", 2);
  Work(&scene, 20s);
  AddWorker(&scene, "x", 2);
  for (int i = 0; i < 15; ++i) {
    ASSERT_THAT(Numbers(&scene, true), IsEmpty()) << i;
    if (i % 2 == 0) AddWorker(&scene, "y", 2);
    if (i % 2 == 1) scene.Erase("g.worker.y");
    Work(&scene, 20s);
  }
  EXPECT_THAT(Numbers(&scene, true), ElementsAre(1));
}

TEST(Balancing, AShardIsDrainedOnlyOnceForADeadWorker) {
  MemberScene scene;
  scene.Join("w", 2);
  AddWorker(&scene, "x", 2);
  Work(&scene, 29s);
  scene.Kill("x");
  Work(&scene, 2s);
  ASSERT_THAT(Numbers(&scene, true), ElementsAre(1));
  scene.Unlock(ShardsOf(&scene).back().grant);
  Work(&scene, 1min);
  EXPECT_THAT(Numbers(&scene), ElementsAre(0, 1));
}

TEST(Balancing, AShardThatALiveWorkerLeftFreeIsOfferedAfterItsRenewal) {
  Options options = TestOptions();
  options.rebalance_delay = 1s;
  MemberScene scene(options);
  scene.Join("w", 2);
  AddWorker(&scene, "x", 2);
  Work(&scene, 31s);
  scene.Unlock(ShardsOf(&scene).back().grant);
  scene.TakeSent();
  scene.RunUntilSent("create g.shard.1");
  scene.Kill("x");
  Work(&scene, 2s);
  EXPECT_THAT(Numbers(&scene), ElementsAre(0, 1));
  scene.AddMember("x");
  Work(&scene, 1s);
  EXPECT_THAT(Numbers(&scene, true), ElementsAre(1));
}

TEST(Balancing, AShardThatALiveWorkerLeftFreeStaysForTheDelay) {
  MemberScene scene;
  scene.Join("w", 2);
  AddWorker(&scene, "x", 2);
  Work(&scene, 30s);
  scene.Unlock(ShardsOf(&scene).back().grant);
  scene.TakeSent();
  scene.RunUntilSent("create g.shard.1");
  Work(&scene, 30s - 1ms);
  EXPECT_THAT(Numbers(&scene), ElementsAre(0, 1));
  scene.Pass(1ms);
  EXPECT_THAT(Numbers(&scene, true), ElementsAre(1));
}

TEST(Balancing, AWorkerThatHasStoppedRenewingDelaysItUntilItsRecordIsGone) {
  MemberScene scene;
  scene.Join("w", 2);
  AddWorker(&scene, "x", 2);
  AddWorker(&scene, "y", 2);
  Work(&scene, 21s);
  scene.Kill("x");
  Work(&scene, 20s);
  EXPECT_THAT(Numbers(&scene), ElementsAre(0, 1));
  Work(&scene, 30s);
  EXPECT_THAT(Numbers(&scene, true), ElementsAre(1));
}

TEST(Balancing, AStaleViewMovesNoShard) {
  MemberScene scene;
  scene.Join("w", 2);
  AddWorker(&scene, "x", 2);
  scene.watch_delivers = false;
  scene.Withhold("list");
  Work(&scene, 40s);
  EXPECT_THAT(Numbers(&scene), ElementsAre(0, 1));
}

TEST(Balancing, TheShardsOfADeadWorkerAreTakenOver) {
  MemberScene scene;
  AddWorker(&scene, "x", 2);
  scene.Put(LeaseOf("g.shard.1", "x", 2));
  scene.Join("w", 2);
  scene.Kill("x");
  Work(&scene, 15s);
  EXPECT_THAT(Numbers(&scene), ElementsAre(0));
  scene.watch_delivers = false;
  scene.Pass(500ms);
  EXPECT_THAT(Numbers(&scene), ElementsAre(0, 1));
}

TEST(Balancing, ARequestedShardDelaysDrainingAndALostOneCountsAsDrained) {
  Options options = TestOptions();
  options.rebalance_delay = 0s;
  MemberScene scene(options);
  scene.Withhold("create g.shard.1");
  scene.Join("w", 2);
  AddWorker(&scene, "x", 2);
  scene.Pass(1s);
  EXPECT_THAT(Numbers(&scene), ElementsAre(0));
  scene.Erase("g.shard.0");
  scene.Serve();
  scene.Pass(1s);
  EXPECT_THAT(Numbers(&scene), ElementsAre(1));
}

TEST(Balancing, AShardThatDrainsForAMinuteIsShownAsStalled) {
  MemberScene scene;
  scene.Join("w", 2);
  AddWorker(&scene, "x", 2);
  Work(&scene, 89s);
  EXPECT_EQ(scene.stats().shards_stalled, 0);
  Work(&scene, 2s);
  EXPECT_EQ(scene.stats().shards_stalled, 1);
  EXPECT_TRUE(scene.server.objects.at("g.shard.1").stalled);
  EXPECT_FALSE(scene.server.objects.at("g.shard.0").stalled);
  scene.Unlock(ShardsOf(&scene).at(1).grant);
  EXPECT_EQ(scene.stats().shards_stalled, 0);
  EXPECT_FALSE(scene.Has("g.shard.1"));
}

TEST(Balancing, AMoveTimeoutEndsTheGrantAndLetsItsPromiseRunOut) {
  Options options = TestOptions();
  options.move_timeout = 5s;
  MemberScene scene(options);
  scene.Join("w", 2);
  AddWorker(&scene, "x", 2);
  Work(&scene, 34s);
  const std::string moving = ShardsOf(&scene).at(1).grant;
  Work(&scene, 2s);
  EXPECT_THAT(scene.Query(moving).value().error,
              testing::HasSubstr("--move-timeout"));
  EXPECT_TRUE(scene.Has("g.shard.1"));
  Work(&scene, kW);
  EXPECT_FALSE(scene.Has("g.shard.1"));
}

TEST(Balancing, AFullWorkerLeavesTheOtherShardsFree) {
  Options options = TestOptions();
  options.max_shards = 2;
  MemberScene scene(options);
  scene.Join("w", 5);
  Work(&scene, 1min);
  EXPECT_THAT(Numbers(&scene), ElementsAre(0, 1));
  EXPECT_EQ(scene.stats().shards_free, 3);
  EXPECT_EQ(scene.server.objects.at("g.worker.me").max_shards, 2);
}

}  // namespace
}  // namespace tenure::group
