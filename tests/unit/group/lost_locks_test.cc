// Locks and shards that stay taken after a loss: S17.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "sidecar/core/group/calls.h"
#include "tests/unit/group/member_scene.h"

namespace tenure::group {
namespace {

class S17KeptLock : public testing::Test, public MemberScene {
 protected:
  S17KeptLock() {
    Call call;
    call.verb = Call::Verb::kLock;
    call.grant = "1";
    call.key = "a";
    call.bound = true;
    Submit(call);
  }
};

TEST_F(S17KeptLock, SignalsItsLossAndStaysUntilItIsUnlocked) {
  BeginNewTerm();
  const Pending& next = Lock("2", "a", kForever);
  TakeNotices();
  for (int i = 0; i < 12; ++i) {
    Pass(5min);
    EXPECT_EQ(Query("1").value().outcome, Outcome::kLost);
  }
  EXPECT_FALSE(next.has_value());
  EXPECT_TRUE(server.objects.at("g.lock.a").stalled);
  EXPECT_THAT(
      TakeNotices(),
      testing::Contains("warning: A lost lock has kept its key for a minute"));
  Unlock("1");
  EXPECT_EQ(next.value().outcome, Outcome::kOk);
}

TEST_F(S17KeptLock, SurvivesABusyCallerAndLapsesAfterTenSilentMinutes) {
  Pass(9min);
  EXPECT_EQ(Query("1").value().outcome, Outcome::kOk);
  EXPECT_FALSE(server.objects.at("g.lock.a").stalled);
  Pass(10min - 1s);
  EXPECT_TRUE(Has("g.lock.a"));
  Pass(1s);
  EXPECT_FALSE(Has("g.lock.a"));
}

TEST_F(S17KeptLock, AlsoLapsesAfterItsLoss) {
  BeginNewTerm();
  Pass(10min);
  EXPECT_FALSE(Has("g.lock.a"));
}

TEST_F(S17KeptLock, OfASilentCallerEndsWithItsHoldAtMost) {
  Call call;
  call.verb = Call::Verb::kLock;
  call.grant = "2";
  call.key = "b";
  call.bound = true;
  call.hold.at_most = 1min;
  Submit(call);
  Pass(59s);
  EXPECT_TRUE(Has("g.lock.b"));
  Pass(2s);
  EXPECT_FALSE(Has("g.lock.b"));
}

TEST_F(S17KeptLock, IsMarkedOnlyOnceTheMemberCanWrite) {
  renews = false;
  Pass(11s);
  EXPECT_EQ(Query("1").value().outcome, Outcome::kUncertain);
  Pass(10s);
  EXPECT_FALSE(server.objects.at("g.lock.a").stalled);
}

void JoinBound(MemberScene* scene) {
  Call join;
  join.verb = Call::Verb::kJoin;
  join.grant = "w";
  join.shards = 2;
  join.wait = kForever;
  join.bound = true;
  scene->Submit(join);
}

TEST(S17KeptShard, AWorkerThatHasNotBegunJoinsAgainAfterALoss) {
  MemberScene scene;
  scene.Withhold("list");
  JoinBound(&scene);
  scene.BeginNewTerm();
  scene.Serve();
  scene.Pass(5s);
  EXPECT_EQ(scene.QueryShards("w").value().shards.size(), 2U);
}

TEST(S17KeptShard, StaysIfItsWorkerWasLeaving) {
  MemberScene scene;
  JoinBound(&scene);
  scene.QueryShards("w");
  scene.Unlock("w");
  scene.BeginNewTerm();
  for (int i = 0; i < 6; ++i) {
    scene.Pass(10s);
    scene.QueryShards("w");
  }
  EXPECT_TRUE(scene.Has("g.shard.0"));
}

TEST(S17KeptShard, StaysWhileItsLostWorkerAsksAndAtMostTenMinutes) {
  MemberScene scene;
  JoinBound(&scene);
  const auto shards = scene.QueryShards("w").value().shards;
  scene.BeginNewTerm();
  EXPECT_FALSE(scene.Has("g.worker.me"));
  scene.Unlock(shards.at(1).grant);
  EXPECT_FALSE(scene.Has("g.shard.1"));
  for (int i = 0; i < 59; ++i) {
    scene.Pass(10s);
    EXPECT_EQ(scene.QueryShards("w").value().outcome, Outcome::kLost);
  }
  EXPECT_TRUE(scene.server.objects.at("g.shard.0").stalled);
  scene.Join("next", 2);
  EXPECT_EQ(scene.QueryShards("next").value().shards.size(), 1U);
  scene.Pass(11s);
  EXPECT_EQ(scene.QueryShards("next").value().shards.size(), 2U);
}

}  // namespace
}  // namespace tenure::group
