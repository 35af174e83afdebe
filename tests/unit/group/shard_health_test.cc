// Shards whose work fails. tests/group_sim has several such pods together.
#include "sidecar/core/group/shards/shard_health.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <cstdint>
#include <string>
#include <vector>

#include "tests/unit/group/shard_scene.h"

namespace tenure::group {
namespace {

using testing::ElementsAre;
using testing::IsEmpty;

// This member has all four shards.
class FailingShard : public testing::Test, public MemberScene {
 protected:
  FailingShard() {
    Join("w", 4);
    Pass(1s);
  }

  std::string GrantOf(std::int32_t number) {
    for (const GrantFacts& shard : ShardsOf(this)) {
      if (shard.shard == number) return shard.grant;
    }
    return "none";
  }
  Outcome Report(const std::string& grant, int code) {
    Call call;
    call.verb = Call::Verb::kResult;
    call.grant = grant;
    call.code = code;
    const Outcome outcome = Submit(call).value().outcome;
    Work(this, 1s);
    return outcome;
  }
  void FailThrice(std::int32_t number) {
    const std::string grant = GrantOf(number);
    for (int i = 0; i < 3; ++i) Report(grant, 1);
  }
  // Fails after the pauses of a client, until it drains. Returns how long that
  // took, or kForever if it was more than five minutes.
  Duration FailUntilDrained(std::int32_t number) {
    const std::string grant = GrantOf(number);
    Duration took = 0s;
    for (Duration pause = 1s; took < 5min;
         pause = std::min<Duration>(2 * pause, 30s)) {
      Report(grant, 1);
      if (Query(grant).value().facts.draining) return took;
      Work(this, pause - 1s);
      took += pause;
    }
    return kForever;
  }
  void OtherWorker(const std::vector<std::int32_t>& failing) {
    AddMember("x");
    Object worker = LeaseOf("g.worker.x", "x", 4);
    worker.failing = failing;
    Put(worker);
    Work(this, 1s);
  }
  void GiveAway(std::int32_t number) {
    Unlock(GrantOf(number));
    Put(LeaseOf("g.shard." + std::to_string(number), "x", 4));
  }
  const std::vector<std::int32_t>& Published() {
    return server.objects.at("g.worker.me").failing;
  }
};

TEST_F(FailingShard, IsPublishedAfterThreeFailuresInARowAndStaysInALonePod) {
  const std::string grant = GrantOf(1);
  for (const int code : {1, 1, 0, 1, 1}) Report(grant, code);
  EXPECT_THAT(Published(), IsEmpty());
  Report(grant, 127);
  Report(grant, 127);
  EXPECT_THAT(Published(), ElementsAre(1));
  EXPECT_THAT(TakeNotices(), ElementsAre("warning: A shard keeps failing"));
  EXPECT_EQ(stats().shards_failing, 1);
  EXPECT_EQ(stats().shard_failures, 6);
  EXPECT_EQ(stats().workers, 1);
  EXPECT_THAT(Numbers(this), ElementsAre(0, 1, 2, 3));
  Work(this, 1min);
  EXPECT_THAT(Published(), IsEmpty());
}

TEST_F(FailingShard, FailuresThatAreFarApartAreNotInARow) {
  for (int i = 0; i < 3; ++i) {
    Report(GrantOf(1), 1);
    EXPECT_THAT(Published(), IsEmpty());
    Work(this, 5min);
  }
}

TEST_F(FailingShard, SlowFailuresTakeLongerToRecoverFrom) {
  for (int i = 0; i < 3; ++i) {
    Report(GrantOf(1), 1);
    Work(this, 2min);
  }
  EXPECT_THAT(Published(), ElementsAre(1));
}

TEST_F(FailingShard, OnlyAHeldShardHasAResult) {
  const std::string grant = GrantOf(1);
  Withhold("delete");
  Unlock(grant);
  for (const std::string& other : {grant, std::string("w"), std::string("?")}) {
    EXPECT_EQ(Report(other, 1), Outcome::kLost);
  }
}

TEST_F(FailingShard, LeavesAtItsFourthFailureAndIsAvoidedForLongerEachTime) {
  OtherWorker({});
  GiveAway(0);
  GiveAway(3);
  for (const Duration avoided : {30s, 120s, 480s, 1920s, 1920s}) {
    Work(this, 10s);
    EXPECT_EQ(FailUntilDrained(1), 7s);
    GiveAway(1);
    Work(this, avoided - 1s);
    EXPECT_THAT(Published(), ElementsAre(1));
    Work(this, 2s);
    EXPECT_THAT(Published(), IsEmpty());
    Erase("g.shard.1");
  }
}

TEST_F(FailingShard, GoesToAWorkerWithoutMarksOnlyUpToItsShare) {
  OtherWorker({});
  EXPECT_EQ(FailUntilDrained(0), 7s);
  EXPECT_EQ(FailUntilDrained(1), 7s);
  // The third stays until the first two, which nobody took, have come back.
  EXPECT_EQ(FailUntilDrained(2), 61s);
  EXPECT_THAT(Numbers(this), ElementsAre(0, 1, 3));
}

TEST_F(FailingShard, StaysInALonePod) {
  EXPECT_EQ(FailUntilDrained(1), kForever);
}

TEST_F(FailingShard, AWorkerThatGaveEveryShardAwayIsNotCalledSpare) {
  OtherWorker({});
  for (const std::int32_t number : {0, 1, 2, 3}) FailThrice(number);
  for (const std::int32_t number : {0, 1, 2, 3}) GiveAway(number);
  Work(this, 2s);
  EXPECT_THAT(ShardsOf(this), IsEmpty());
  EXPECT_THAT(TakeNotices(), testing::Each("warning: A shard keeps failing"));
}

TEST_F(FailingShard, ThatFailsAtEveryWorkerStaysForItsTurn) {
  OtherWorker({1, 9});
  EXPECT_EQ(FailUntilDrained(1), 181s);
}

TEST_F(FailingShard, IsTakenBackIfNoOtherWorkerTakesIt) {
  OtherWorker({});
  FailUntilDrained(1);
  Kill("x");
  Work(this, 5s);
  Unlock(GrantOf(1));
  Work(this, 9s);
  EXPECT_EQ(GrantOf(1), "none");
  Work(this, 2s);
  EXPECT_NE(GrantOf(1), "none");
}

TEST_F(FailingShard, IsMarkedForAsLongAsItFailsElsewhere) {
  OtherWorker({});
  FailThrice(1);
  GiveAway(1);
  OtherWorker({1});
  Work(this, 15min);
  EXPECT_THAT(Published(), ElementsAre(1));
  OtherWorker({});
  EXPECT_THAT(Published(), IsEmpty());
}

TEST_F(FailingShard, MovesForBalanceLastAndThenLosesItsMark) {
  for (const std::int32_t number : {1, 2, 3}) FailThrice(number);
  OtherWorker({});
  Work(this, 29s);
  EXPECT_THAT(Numbers(this, true), ElementsAre(0, 3));
  GiveAway(3);
  Work(this, 100ms);
  EXPECT_THAT(Published(), ElementsAre(1, 2));
}

TEST_F(FailingShard, DisplacesNoShardThatWorks) {
  FailThrice(3);
  OtherWorker({3});
  Work(this, 30s);
  EXPECT_THAT(Numbers(this, true), ElementsAre(2));
}

TEST_F(FailingShard, LeavesNoWorkerIdleWhileThisOneRunsTwoOthers) {
  FailThrice(3);
  OtherWorker({3});
  GiveAway(0);
  AddMember("y");
  Object idle = LeaseOf("g.worker.y", "y", 4);
  idle.failing = {3};
  Put(idle);
  Work(this, 31s);
  EXPECT_THAT(Numbers(this, true), ElementsAre(2));
  Report(GrantOf(3), 1);
  EXPECT_THAT(Numbers(this), ElementsAre(1, 3));
}

TEST_F(FailingShard, ThatRunsHereMovesForBalanceAfterTheOthers) {
  OtherWorker({3});
  AddWorker(this, "y", 4);
  Work(this, 31s);
  EXPECT_THAT(Numbers(this, true), ElementsAre(1, 2));
}

TEST_F(FailingShard, IsForgottenWithTheShardCount) {
  FailThrice(3);
  Call gone;
  gone.verb = Call::Verb::kUnlock;
  gone.grant = "w";
  gone.caller_gone = true;
  Submit(gone);
  EXPECT_EQ(stats().shard_failures, 3 + 4);
  EXPECT_THAT(
      TakeNotices(),
      testing::Contains("warning: A worker disconnected while it held shards"));
  gone.grant = "lock";
  Lock("lock", "a");
  Submit(gone);
  EXPECT_EQ(stats().shard_failures, 3 + 4);
  Join("w", 2);
  Work(this, 1s);
  EXPECT_THAT(Published(), IsEmpty());
}

TEST_F(FailingShard, AWorkerThatIsBeingDeletedGetsNothing) {
  AddMember("x");
  Object worker = LeaseOf("g.worker.x", "x", 4);
  worker.terminating = true;
  Put(worker);
  FailThrice(1);
  EXPECT_THAT(Numbers(this, true), IsEmpty());
}

TEST_F(FailingShard, StaysUntilItsMarkIsPublished) {
  OtherWorker({});
  Withhold("update g.worker");
  FailThrice(1);
  Report(GrantOf(1), 1);
  EXPECT_THAT(Numbers(this, true), IsEmpty());
  Serve();
  Report(GrantOf(1), 1);
  EXPECT_THAT(Numbers(this, true), ElementsAre(1));
}

TEST_F(FailingShard, AShardThatIsOnlyRequestedIsNoPartOfTheShare) {
  Withhold("create g.shard");
  for (const std::int32_t number : {2, 3}) Unlock(GrantOf(number));
  Work(this, 1s);
  OtherWorker({});
  FailThrice(1);
  Report(GrantOf(1), 1);
  EXPECT_THAT(Numbers(this), ElementsAre(0, 1));
  Serve();
  Report(GrantOf(1), 1);
  EXPECT_THAT(Numbers(this, true), ElementsAre(1));
}

TEST_F(FailingShard, KeepsItsMarkWhenAShardThatNeverFailedSucceeds) {
  OtherWorker({});
  FailThrice(1);
  GiveAway(1);
  Work(this, 1s);
  EXPECT_EQ(Report(GrantOf(0), 0), Outcome::kOk);
  EXPECT_THAT(Published(), ElementsAre(1));
}

TEST_F(FailingShard, IsAvoidedOnlyBrieflyAgainOnceItHasRunHere) {
  OtherWorker({});
  GiveAway(0);
  GiveAway(3);
  for (int round = 0; round < 2; ++round) {
    Work(this, 41s);
    EXPECT_EQ(FailUntilDrained(1), 7s);
    GiveAway(1);
    Work(this, 31s);
    EXPECT_THAT(Published(), IsEmpty());
    Erase("g.shard.1");
  }
}

class WanderingShard : public FailingShard {
 protected:
  // Shard 1 fails in "x", then here, and then in `pods` further pods, of which
  // only the last one remains. It is then free.
  void Visit(int pods) {
    OtherWorker({1});
    GiveAway(1);
    Work(this, 1s);
    Erase("g.shard.1");
    Work(this, 1s);
    FailThrice(1);
    Unlock(GrantOf(1));
    for (int i = 1; i <= pods; ++i) {
      const std::string pod = "y" + std::to_string(i);
      Object worker = LeaseOf("g.worker." + pod, pod, 4);
      worker.failing = {1};
      Put(worker);
      Put(LeaseOf("g.shard.1", pod, 4));
      Work(this, 20ms);
      Erase(i < pods ? worker.name : "g.shard.1");
    }
    Work(this, 1s);
  }
};

TEST_F(WanderingShard, IsLeftToTheWorkerThatHasGoneLongestWithoutIt) {
  Visit(62);
  EXPECT_THAT(Numbers(this), ElementsAre(0, 2, 3));
}

TEST_F(WanderingShard, GoesToTheNextWorkerOnceItsOldestHoldersAreForgotten) {
  Visit(65);
  EXPECT_THAT(Numbers(this), ElementsAre(0, 1, 2, 3));
}

TEST(ShardHealth, OnlyTheLastResultOfEachShardCanMoveIt) {
  ShardHealth health;
  for (Time now = 1s; now <= 5s; now += 1s) {
    for (const std::int32_t shard : {0, 1}) health.OnResult(shard, true, now);
  }
  health.OnResult(0, false, 5s);
  EXPECT_THAT(health.TakeRelapses(),
              ElementsAre(testing::Field(&ShardHealth::Relapse::shard, 1)));
}

}  // namespace
}  // namespace tenure::group
