// Workers and their shards: joining (S19), leaving and lapsing.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "tests/unit/group/shard_scene.h"

namespace tenure::group {
namespace {

using testing::Contains;
using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;

TEST(S19Count, AWorkerListsTheGroupAfterItHasCreatedItsRecord) {
  MemberScene scene;
  scene.Withhold("list");
  const auto& reply = scene.Join("w", 2);
  EXPECT_THAT(scene.TakeSent(), ElementsAre("create g.worker.me", "list"));
  EXPECT_EQ(scene.Join("second", 2).value().error,
            "this pod already has a worker");
  scene.Pass(1s);
  EXPECT_FALSE(reply);
  scene.Serve();
  EXPECT_EQ(reply.value().facts.shards, 2);
  EXPECT_THAT(scene.TakeSent(),
              ElementsAre("create g.shard.0", "create g.shard.1"));
  EXPECT_EQ(scene.server.objects.at("g.worker.me").key, "worker");
  EXPECT_EQ(scene.server.objects.at("g.shard.1").key, "1");
  EXPECT_EQ(scene.server.objects.at("g.shard.1").shards, 2);
  EXPECT_EQ(scene.stats().shards_held, 2);
}

TEST(S19Count, AListThatBeganBeforeThe201DoesNotCount) {
  MemberScene scene;
  scene.Withhold("list");
  scene.Give(Event{WatchEvent::Kind::kExpired, {}, ""});
  scene.RunUntilSent("list");
  const auto& reply = scene.Join("w", 2);
  const Request earlier = scene.TakeWithheld();
  scene.Withhold("list");
  scene.Give(Response{earlier.id, scene.server.Apply(earlier)});
  EXPECT_FALSE(reply);
  scene.Serve();
  EXPECT_EQ(reply.value().outcome, Outcome::kOk);
}

TEST(S19Count, AWorkerWithdrawsIfTheListShowsAnotherCount) {
  for (const char* const name : {"g.worker.x", "g.shard.0"}) {
    MemberScene scene;
    scene.AddMember("x");
    scene.server.Store(LeaseOf(name, "x", 3));
    scene.server.events.clear();
    const auto& reply = scene.Join("w", 2, kForever);
    scene.Pass(10s);
    EXPECT_THAT(scene.TakeSent(), Contains("delete g.worker.me").Times(1));
    EXPECT_THAT(
        scene.TakeNotices(),
        ElementsAre("warning: Waiting for workers with another shard count"));
    EXPECT_FALSE(reply);
    scene.Erase(name);
    scene.Pass(1750ms);
    EXPECT_EQ(reply.value().outcome, Outcome::kOk);
  }
}

TEST(S19Count, ATryIsToldTheOtherCount) {
  MemberScene scene;
  AddWorker(&scene, "x", 3);
  EXPECT_THAT(scene.Join("w", 2).value().error, HasSubstr("runs 3 shards"));
  EXPECT_THAT(scene.TakeSent(), IsEmpty());
}

TEST(S19Count, AWorkerWithdrawsIfItsTermIsInDoubtOrOver) {
  for (const Duration delay : {10s, 15s}) {
    MemberScene scene;
    scene.Withhold("list");
    const auto& reply = scene.Join("w", 2, kForever);
    scene.renews = false;
    scene.Pass(delay);
    scene.Serve();
    EXPECT_FALSE(reply);
    EXPECT_FALSE(scene.Has("g.worker.me"));
    scene.BeginNewTerm();
    EXPECT_EQ(reply.value().outcome, Outcome::kOk);
  }
}

TEST(S19Count, AWorkerWhoseListNeverComesIsUncertain) {
  MemberScene scene;
  scene.Withhold("list");
  const auto& reply = scene.Join("w", 2);
  scene.Pass(5s);
  EXPECT_EQ(reply.value().outcome, Outcome::kUncertain);
  EXPECT_FALSE(scene.Has("g.worker.me"));
}

TEST(S19Worker, ItsShardsAreLostWithIt) {
  MemberScene scene;
  scene.Join("w", 1);
  const std::string shard = ShardsOf(&scene).at(0).grant;
  EXPECT_EQ(scene.Query(shard).value().facts.shard, 0);
  EXPECT_EQ(scene.QueryShards(shard).value().outcome, Outcome::kLost);
  scene.Erase("g.worker.me");
  EXPECT_EQ(scene.Query(shard).value().outcome, Outcome::kLost);
  scene.Unlock(shard);
  EXPECT_EQ(scene.RunUntilSent("create g.shard.0"), kForever);
}

TEST(S19Worker, AShardIsNotGrantedAfterItsWorkerHasLeft) {
  for (const bool lost : {false, true}) {
    MemberScene scene;
    scene.Withhold("create g.shard");
    scene.Join("w", 1);
    EXPECT_THAT(ShardsOf(&scene), IsEmpty());
    if (lost) scene.Erase("g.worker.me");
    if (!lost) scene.Unlock("w");
    scene.Serve();
    EXPECT_EQ(scene.stats().granted, 1);
    EXPECT_FALSE(scene.Has("g.shard.0"));
  }
}

TEST(S19Worker, AShardOutlivesItsLapsedWorkerUntilItLapsesItself) {
  MemberScene scene;
  scene.Join("w", 1);
  const std::string shard = ShardsOf(&scene).at(0).grant;
  scene.Pass(10s);
  scene.Query(shard);
  EXPECT_EQ(scene.RunUntilSent("delete g.worker.me"), kW - 10s);
  EXPECT_EQ(scene.Query(shard).value().outcome, Outcome::kLost);
  EXPECT_EQ(scene.RunUntilSent("delete g.shard.0"), 10s);
}

TEST(Workers, AQueryForTheShardsKeepsThemAndAPlainQueryDoesNot) {
  MemberScene scene;
  scene.Join("w", 1);
  Work(&scene, 20s);
  scene.Pass(10s);
  EXPECT_THAT(scene.Query("w").value().shards, IsEmpty());
  EXPECT_EQ(scene.RunUntilSent("delete g.shard.0"), kW - 10s);
}

TEST(Workers, AChangeOfTheShardsEndsOnlyAWaitForThem) {
  MemberScene scene;
  scene.Join("w", 2);
  const std::string shard = ShardsOf(&scene).at(0).grant;
  const auto& plain = scene.Query("w", 2s);
  const auto& shards = scene.QueryShards("w", 2s);
  EXPECT_FALSE(shards);
  scene.Erase("g.shard.0");
  EXPECT_EQ(shards.value().shards.size(), 1U);
  EXPECT_FALSE(plain);
  EXPECT_EQ(scene.Query(shard).value().outcome, Outcome::kLost);
}

TEST(Workers, AnUnlockDrainsTheShardsAndEndsWithTheLastOne) {
  MemberScene scene;
  scene.Join("w", 1);
  const std::string shard = ShardsOf(&scene).at(0).grant;
  const auto& query = scene.Query(shard, 2s);
  EXPECT_EQ(scene.Unlock("w").value().outcome, Outcome::kOk);
  EXPECT_TRUE(query.value().facts.draining);
  EXPECT_FALSE(scene.Has("g.worker.me"));
  scene.Unlock("w");
  scene.Give(Drain{});
  EXPECT_THAT(Numbers(&scene, true), ElementsAre(0));
  scene.Unlock(shard);
  EXPECT_TRUE(scene.member.Drained());
}

TEST(Workers, ACallerThatIsGoneFreesItsShardsAtOnce) {
  MemberScene scene;
  scene.Join("w", 2);
  Call gone;
  gone.verb = Call::Verb::kUnlock;
  gone.grant = "w";
  gone.caller_gone = true;
  scene.Submit(gone);
  EXPECT_EQ(scene.stats().records, 0);
}

TEST(Workers, AShardThatDoesNotDrainInTimeIsLostAndThenLapses) {
  MemberScene scene;
  scene.Join("w", 1);
  scene.Give(Drain{});
  Work(&scene, 19s);
  EXPECT_TRUE(scene.QueryShards("w").value().facts.draining);
  EXPECT_THAT(Numbers(&scene, true), ElementsAre(0));
  scene.Pass(1s);
  EXPECT_EQ(scene.stats().lost, 1);
  EXPECT_THAT(ShardsOf(&scene), IsEmpty());
  EXPECT_EQ(scene.RunUntilSent("delete g.shard.0"), kW - 1s);
}

TEST(Workers, AShardThatWasNeverListedLapsesWithItsWorker) {
  MemberScene scene;
  scene.AddMember("x");
  scene.Put(LeaseOf("g.shard.0", "x", 1));
  scene.Join("w", 1);
  scene.Pass(10s);
  scene.Erase("g.shard.0");
  ASSERT_EQ(scene.stats().shards_held, 1);
  EXPECT_EQ(scene.RunUntilSent("delete g.shard.0"), kW - 10s);
}

// Grants that are due together are handled in the order of their ids, and a
// real worker's id comes before those of its shards.
TEST(Workers, AReplyAtTheDrainTimeoutNoLongerHasTheShard) {
  Options options = TestOptions();
  options.drain_timeout = 1s;
  MemberScene scene(options);
  scene.Join("lock-w", 1);
  scene.Give(Drain{});
  scene.QueryShards("lock-w");
  const auto& reply = scene.QueryShards("lock-w", 1s);
  scene.Pass(1s);
  EXPECT_THAT(reply.value().shards, IsEmpty());
}

TEST(Workers, ARequestForAShardEndsWithTheTerm) {
  MemberScene scene;
  scene.Withhold("create g.shard");
  scene.Join("lock-w", 1);
  scene.BeginNewTerm();
  scene.Serve();
  EXPECT_FALSE(scene.Has("g.shard.0"));
  EXPECT_EQ(scene.stats().lost, 1);
}

}  // namespace
}  // namespace tenure::group
