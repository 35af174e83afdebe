// Holds, which keep a lock busy beyond its grant: S20.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>

#include "tests/unit/group/member_scene.h"

namespace tenure::group {
namespace {

using testing::ElementsAre;
using testing::IsEmpty;

class S20Hold : public testing::Test, public MemberScene {
 protected:
  // Locks "a" as the grant "1".
  void Hold(const HoldLimits& limits) {
    Call call;
    call.verb = Call::Verb::kLock;
    call.grant = "1";
    call.key = "a";
    call.hold = limits;
    ASSERT_EQ(Submit(call).value().outcome, Outcome::kOk);
    TakeSent();
  }
  const Pending& Change(const HoldLimits& limits,
                        const std::string& grant = "1") {
    Call call;
    call.verb = Call::Verb::kHold;
    call.grant = grant;
    call.hold = limits;
    return Submit(call);
  }
  const Object& Stored() { return server.objects.at("g.lock.a"); }
  void PutEnded(std::chrono::seconds left) {
    Object record = LeaseOf("g.lock.a", "x");
    record.keep_until = WallIn(1h);
    record.ended = WallIn(left);
    Put(record);
  }
};

TEST_F(S20Hold, IsMarkedAsEndedBeforeTheUnlockIsAnswered) {
  const WallTime until = WallIn(1min);
  Hold({.at_least = 1min});
  EXPECT_FALSE(Stored().ended);
  Withhold("update");
  const auto& unlocked = Unlock("1");
  Give(Drain{});
  EXPECT_FALSE(unlocked || member.Drained());
  Serve();
  EXPECT_TRUE(unlocked && member.Drained());
  EXPECT_EQ(Stored().ended, until);
  EXPECT_THAT(TakeSent(), ElementsAre("update g.lock.a"));
}

TEST_F(S20Hold, IsMarkedOnlyWhenASilentCallerCanNoLongerRelyOnIt) {
  Hold({.at_least = 1min});
  EXPECT_EQ(RunUntilSent("update g.lock.a"), kW);
}

TEST_F(S20Hold, AnUpdateThatConflictsKeepsTheOtherChange) {
  Hold({.at_least = 1min});
  Object edited = Stored();
  edited.document = "edited";
  Put(edited);
  Unlock("1");
  EXPECT_THAT(TakeSent(), ElementsAre("update g.lock.a", "read g.lock.a",
                                      "update g.lock.a"));
  EXPECT_TRUE(Stored().ended);
  EXPECT_EQ(Stored().document, "edited");
}

TEST_F(S20Hold, ADrainingMemberTriesThreeTimesToMarkIt) {
  Hold({.at_least = 1min});
  Withhold("update");
  Unlock("1");
  Give(Drain{});
  Pass(1s);
  for (int attempt = 1; attempt <= 3; ++attempt) {
    if (withheld.empty()) RunUntilSent("update g.lock.a");
    Fail(ErrorCode::kOutcomeUnknown);
    EXPECT_EQ(member.Drained(), attempt == 3);
    Withhold("update");
  }
}

TEST_F(S20Hold, ADrainingMemberWaitsOutRetryAfterToMarkIt) {
  Hold({.at_least = 1min});
  Withhold("create");
  Lock("2", "b");
  Fail(ErrorCode::kThrottled, 5s);
  Unlock("1");
  Give(Drain{});
  Pass(4s);
  EXPECT_FALSE(member.Drained());
  Pass(1s);
  EXPECT_TRUE(member.Drained() && Stored().ended);
}

TEST_F(S20Hold, IsNeverWrittenOntoAnotherMembersRecord) {
  Hold({.at_least = 1min});
  watch_delivers = false;
  server.Erase("g.lock.a");
  server.Store(LeaseOf("g.lock.a", "x"));
  Unlock("1");
  EXPECT_FALSE(Stored().ended);
}

TEST_F(S20Hold, AnUpdateThatIsStoredChangedIsAnError) {
  for (int field = 0; field < 3; ++field) {
    Hold({.at_least = 1min});
    Withhold("update");
    const auto& reply = Change({.at_least = 2min});
    const Request update = TakeWithheld();
    Found found{{update.object}, 0, ""};
    if (field == 0) found.objects[0].keep_until.reset();
    if (field == 1) found.objects[0].ended = now.wall;
    if (field == 2) found.objects[0].failing = {1};
    Give(Response{update.id, found});
    EXPECT_EQ(reply.value().outcome, Outcome::kForbidden);
    Unlock("1", 1);
    Pass(30s);
  }
}

TEST_F(S20Hold, ThatNeedsSuccessEndsWithASilentCaller) {
  Hold({.at_least = 1h, .needs_success = true});
  EXPECT_EQ(RunUntilSent("delete g.lock.a"), kW);
  Hold({.at_least = 1h, .needs_success = true});
  Unlock("1");
  EXPECT_EQ(Stored().ended, WallIn(1h));
}

TEST_F(S20Hold, AtMostOutlastsTheGrantUntilItsCallerUnlocks) {
  const WallTime at_least = WallIn(40s);
  Hold({.at_least = 40s, .at_most = 1h});
  EXPECT_EQ(Stored().keep_until, WallIn(1h));
  BeginNewTerm();
  Pass(30s);
  EXPECT_FALSE(Stored().ended);
  EXPECT_TRUE(Lock("2", "a").value().blocker.kept_until);
  Give(Drain{});
  EXPECT_TRUE(member.Drained());
  Unlock("1");
  EXPECT_EQ(Stored().ended, at_least);
}

TEST_F(S20Hold, AtMostEndsByItself) {
  Hold({.at_most = 50s});
  EXPECT_EQ(RunUntilSent("delete g.lock.a"), 50s);
  EXPECT_EQ(Change({.at_most = 1h}).value().outcome, Outcome::kLost);
}

TEST_F(S20Hold, CanBeChangedWhileItIsKept) {
  Hold({});
  EXPECT_EQ(Change({.at_most = 1min}).value().outcome, Outcome::kOk);
  EXPECT_EQ(Stored().keep_until, WallIn(1min));
  BeginNewTerm();
  EXPECT_EQ(Change({.at_most = 2min}).value().outcome, Outcome::kOk);
  Pass(30s);
  EXPECT_EQ(Change({.at_least = 5s, .at_most = 1h}).value().outcome,
            Outcome::kOk);
  EXPECT_EQ(Stored().keep_until, WallIn(1h));
  Unlock("1");
  EXPECT_EQ(Change({.at_most = 1h}).value().outcome, Outcome::kLost);
  EXPECT_EQ(RunUntilSent("delete g.lock.a"), 5s);
}

TEST_F(S20Hold, OnlyAHeldLockCanGetOne) {
  Hold({});
  Lock("2", "a", kForever);
  Join("w", 1);
  Call run;
  run.verb = Call::Verb::kLock;
  run.grant = run.key = run.run = "r";
  Submit(run);
  for (const char* grant : {"2", "w", "r", "unknown"}) {
    EXPECT_EQ(Change({.at_most = 1h}, grant).value().outcome, Outcome::kLost);
  }
}

TEST_F(S20Hold, AChangeIsAnsweredWhateverHappens) {
  Hold({.at_most = 1h});
  Withhold("update");
  const auto& slow = Change({.at_most = 2h});
  Pass(5s);
  EXPECT_EQ(slow.value().outcome, Outcome::kUncertain);
  const auto& refused = Change({.at_most = 2h});
  Fail(ErrorCode::kForbidden);
  EXPECT_EQ(refused.value().outcome, Outcome::kForbidden);
  const auto& unlocked = Change({.at_most = 2h});
  Unlock("1");
  EXPECT_EQ(unlocked.value().outcome, Outcome::kLost);
}

TEST_F(S20Hold, AHolderWhoseRecordIsGoneStillExcludesItsOwnPod) {
  Hold({.at_most = 1h});
  watch_delivers = false;
  server.Erase("g.lock.a");
  EXPECT_EQ(Change({.at_most = 2h}).value().outcome, Outcome::kLost);
  EXPECT_EQ(Query("1").value().outcome, Outcome::kLost);
  const auto& next = Lock("2", "a", kForever);
  EXPECT_FALSE(next);
  Unlock("1");
  EXPECT_EQ(next.value().outcome, Outcome::kOk);
}

TEST_F(S20Hold, AnotherMembersEndedRecordIsDeletedWithinATry) {
  AddMember("x");
  PutEnded(1s);
  EXPECT_TRUE(Lock("1", "a").value().blocker.kept_until);
  Pass(1s);
  TakeSent();
  Withhold("delete");
  const auto& reply = Lock("2", "a");
  EXPECT_EQ(withheld.front().object.version, Stored().version);
  Serve();
  EXPECT_EQ(reply.value().outcome, Outcome::kOk);
  EXPECT_THAT(TakeSent(), ElementsAre("delete g.lock.a", "create g.lock.a"));
}

TEST_F(S20Hold, IsProvisionalOnlyWhileALiveOwnerMayStillEndIt) {
  Object record = LeaseOf("g.lock.a", "x");
  record.keep_until = WallIn(1h);
  Put(record);
  EXPECT_EQ(Lock("1", "a").value().blocker.provisional, 0s);
  AddMember("x");
  EXPECT_EQ(Lock("2", "a").value().blocker.provisional, 1h);
  PutEnded(1h);
  EXPECT_EQ(Lock("3", "a").value().blocker.provisional, 0s);
}

TEST_F(S20Hold, AnEndedRecordIsNotBusyWhileItIsBeingDeleted) {
  PutEnded(1s);
  Withhold("delete");
  const auto& reply = Lock("1", "a", 2s);
  Pass(5s);
  EXPECT_EQ(reply.value().outcome, Outcome::kUncertain);
}

TEST_F(S20Hold, AnEndedRecordThatNobodyWantsIsLeftToItsOwnerUntilThatLeaves) {
  PutEnded(5s);
  EXPECT_EQ(RunUntilSent("delete g.lock.a"), 5s);
  AddMember("x");
  PutEnded(5s);
  EXPECT_EQ(RunUntilSent("delete g.lock.a"), kForever);
  Erase("g.member.x");
  EXPECT_FALSE(Has("g.lock.a"));
}

TEST_F(S20Hold, IsJudgedByItsOwnersClockIfThatIsSeenToBeSlower) {
  Object lease = LeaseOf("g.member.x", "x");
  lease.renewed = WallIn(-180s);
  Put(lease);
  Put(lease);
  PutEnded(-170s);
  EXPECT_TRUE(Lock("1", "a").value().blocker.kept_until);
  Lock("2", "a", kForever);
  EXPECT_EQ(RunUntilSent("delete g.lock.a"), 10s);
}

TEST_F(S20Hold, AnEndedRecordThatIsEditedMeanwhileIsDeletedAgain) {
  Withhold("delete");
  PutEnded(0s);
  Put(Stored());
  Serve();
  EXPECT_FALSE(Has("g.lock.a"));
}

TEST_F(S20Hold, OfAMonthOutlastsItsMember) {
  Object record = LeaseOf("g.lock.a", "x");
  record.acquired = now.wall;
  record.keep_until = WallIn(24h * 31);
  Put(record);
  Pass(20s);
  now.instant.boot += 24h * 30;
  now.instant.raw += 24h * 30;
  TakeSent();
  Pass(20s);
  EXPECT_THAT(TakeSent(), IsEmpty());
}

}  // namespace
}  // namespace tenure::group
