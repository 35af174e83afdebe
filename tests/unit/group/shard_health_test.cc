// Shards whose work fails. tests/group_sim has several such pods together.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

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

TEST_F(FailingShard, DrainsForAnotherWorkerAndIsAvoidedForLongerEachTime) {
  OtherWorker({});
  for (const Duration avoided : {10min, 20min}) {
    FailThrice(1);
    EXPECT_THAT(Numbers(this, true), testing::Contains(1));
    Unlock(GrantOf(1));
    Work(this, avoided - 10s);
    EXPECT_EQ(GrantOf(1), "none");
    Work(this, 20s);
    EXPECT_NE(GrantOf(1), "none");
  }
}

TEST_F(FailingShard, AWorkerThatGaveEveryShardAwayIsNotCalledSpare) {
  OtherWorker({});
  for (const std::int32_t number : {0, 1, 2, 3}) FailThrice(number);
  for (const std::int32_t number : {0, 1, 2, 3}) GiveAway(number);
  Work(this, 2s);
  EXPECT_THAT(ShardsOf(this), IsEmpty());
  EXPECT_THAT(TakeNotices(), testing::Each("warning: A shard keeps failing"));
}

TEST_F(FailingShard, StaysIfItFailsAtEveryWorker) {
  OtherWorker({1, 9});
  FailThrice(1);
  EXPECT_THAT(Numbers(this, true), IsEmpty());
}

TEST_F(FailingShard, StaysIfTheOtherWorkerIsBroken) {
  OtherWorker({2});
  FailThrice(1);
  Work(this, 40s);
  EXPECT_THAT(Numbers(this, true), IsEmpty());
}

TEST_F(FailingShard, IsAvoidedForAsLongAsItFailsElsewhere) {
  OtherWorker({});
  FailThrice(1);
  GiveAway(1);
  OtherWorker({1});
  Work(this, 15min);
  EXPECT_THAT(Published(), ElementsAre(1));
}

TEST_F(FailingShard, IsNotTheOneThatMovesForBalance) {
  FailThrice(3);
  OtherWorker({3});
  Work(this, 30s);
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
  EXPECT_THAT(TakeNotices(),
              testing::Contains("warning: A worker died while it held shards"));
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

}  // namespace
}  // namespace tenure::group
