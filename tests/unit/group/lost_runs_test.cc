// Runs by key that keep their key after a loss: S17, S18 and S22.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>

#include "tests/unit/group/job_scene.h"
#include "tests/unit/group/run_scene.h"

namespace tenure::group {
namespace {

using testing::Contains;
using testing::ElementsAre;
using testing::IsEmpty;

// The run "r1" of the key "a" has lost its grant "1".
class S22LostRun : public RunScene {
 protected:
  S22LostRun() {
    Start("1", "a", Lapse::kNo);
    BeginNewTerm();
    TakeSent();
  }
  void Start(const std::string& grant, const std::string& key, Lapse lapse) {
    Call call = RunCall(grant, "r1", key);
    call.lapse = lapse;
    call.bound = true;
    Submit(call);
  }
  void ExpectLostAttempt(const Pending& reply) {
    EXPECT_EQ(reply.value().outcome, Outcome::kLost);
    EXPECT_EQ(Records().lost.size(), 1U);
    EXPECT_EQ(Stored().at(0).code, 1);
  }
};

TEST_F(S22LostRun, KeepsItsKeyAndIsReportedAfterAMinute) {
  EXPECT_EQ(Query("1").value().outcome, Outcome::kLost);
  TakeNotices();
  Pass(1h);
  EXPECT_TRUE(Has("g.lock.a"));
  EXPECT_THAT(TakeNotices(),
              ElementsAre("warning: A run has kept its key for a minute"));
}

TEST_F(S22LostRun, KeepsNothingIfItMayLapse) {
  Start("2", "a2", Lapse::kYes);
  Start("3", "a3", Lapse::kUntilQueried);
  BeginNewTerm();
  Pass(16s);
  EXPECT_FALSE(Has("g.lock.a2") || Has("g.lock.a3"));
  EXPECT_THAT(Records().lost, IsEmpty());
}

TEST_F(S22LostRun, IsRecordedOnceAReadShowsItsLock) {
  EXPECT_EQ(Unlock("1").value().outcome, Outcome::kRecorded);
  EXPECT_THAT(TakeSent(), ElementsAre("read g.lock.a", "update g.runs.10",
                                      "delete g.lock.a"));
  EXPECT_THAT(Records().lost, IsEmpty());
}

TEST_F(S22LostRun, IsNotRecordedIfItsLockWasRemoved) {
  Erase("g.lock.a");
  ExpectLostAttempt(Unlock("1"));
}

TEST_F(S22LostRun, IsNotRecordedIfOnlyTheReadShowsAnotherLock) {
  watch_delivers = false;
  server.Erase("g.lock.a");
  server.Store(LeaseOf("g.lock.a", "me"));
  ExpectLostAttempt(Unlock("1"));
}

TEST_F(S22LostRun, IsNotRecordedAfterARollback) {
  ++membership.rollbacks;
  Renew();
  ExpectLostAttempt(Unlock("1"));
}

TEST_F(S22LostRun, IsRecordedIfItsLockIsRemovedAfterTheRead) {
  Withhold("update");
  const auto& reply = Unlock("1");
  Erase("g.lock.a");
  Serve();
  EXPECT_EQ(reply.value().outcome, Outcome::kRecorded);
}

TEST_F(S22LostRun, KeepsKeyAndResultAfterItsReply) {
  Withhold("read");
  const auto& reply = Unlock("1");
  TakeNotices();
  Pass(2min);
  EXPECT_EQ(reply.value().outcome, Outcome::kUnrecorded);
  EXPECT_THAT(TakeNotices(),
              ElementsAre("warning: A run has kept its key for a minute",
                          "warning: Could not record a run"));
  EXPECT_TRUE(Has("g.lock.a"));
  Fail(ErrorCode::kOutcomeUnknown);
  Pass(1s);
  EXPECT_EQ(Once("2", "r1").value().outcome, Outcome::kDone);
}

TEST_F(S22LostRun, ThatStoppedIsListedBesideALaterSuccess) {
  Withhold("update");
  const auto& reply = Unlock("1", 3);
  Pass(1s);
  EXPECT_EQ(reply.value().outcome, Outcome::kOk);
  std::ignore = server.Apply(withheld.front());
  Fail(ErrorCode::kOutcomeUnknown);
  Pass(1s);
  EXPECT_EQ(stats().runs_repeated, 0);
  Once("2", "r1");
  EXPECT_EQ(Unlock("2").value().outcome, Outcome::kRecorded);
  EXPECT_EQ(Records().lost.size(), 1U);
  EXPECT_EQ(stats().runs_repeated, 1);
}

TEST_F(S22LostRun, ThatAnotherPodHasCompletedIsARepeat) {
  Erase("g.lock.a");
  RecordElsewhere("r1", 0);
  EXPECT_EQ(Unlock("1").value().outcome, Outcome::kLost);
  EXPECT_EQ(Stored().at(0).code, 0);
  EXPECT_EQ(stats().runs_repeated, 1);
  EXPECT_THAT(TakeNotices(), Contains("warning: A run was repeated"));
}

TEST_F(S22LostRun, WaitsOutRetryAfterBeforeItReadsItsLock) {
  Withhold("create");
  Lock("2", "b");
  Fail(ErrorCode::kThrottled, 3s);
  const auto& reply = Unlock("1");
  EXPECT_EQ(RunUntilSent("read g.lock.a"), 3s);
  EXPECT_EQ(reply.value().outcome, Outcome::kRecorded);
}

TEST_F(S22LostRun, IsRecordedIfOnlyALockBeforeItsStartWasRemoved) {
  Withhold("read");
  Start("2", "a2", Lapse::kNo);
  Erase("g.lock.a2");
  Serve();
  BeginNewTerm();
  EXPECT_EQ(Query("2").value().outcome, Outcome::kLost);
  EXPECT_EQ(Unlock("2").value().outcome, Outcome::kRecorded);
}

TEST_F(S22LostRun, ARunThatWasNotLostIsRecordedWithoutARead) {
  Start("2", "a2", Lapse::kNo);
  TakeSent();
  EXPECT_EQ(Unlock("2").value().outcome, Outcome::kRecorded);
  EXPECT_THAT(TakeSent(), ElementsAre("update g.runs.10", "delete g.lock.a2"));
}

using FiringInAnOutage = ScheduledJob;

TEST_F(FiringInAnOutage, ReachesItsCallerAsSoonAsTheMemberRenews) {
  const auto& reply = Declare("1");
  Pass(52s);
  renews = false;
  Withhold("update");
  Pass(11s);
  Serve();
  EXPECT_FALSE(reply);
  renews = true;
  Renew();
  EXPECT_EQ(reply.value().facts.firing.attempt, 1);
}

// The member "x" is silent, and this one cannot renew either.
class S18Outage : public testing::Test, public MemberScene {
 protected:
  S18Outage() {
    AddMember("x");
    Kill("x");
    renews = false;
  }
};

TEST_F(S18Outage, RemovesNobodyWhileItLastsAndRestartsTheWait) {
  Pass(1min);
  EXPECT_TRUE(Has("g.member.x"));
  BeginNewTerm();
  const Duration took = RunUntilSent("delete g.member.x");
  EXPECT_GE(took, kW);
  EXPECT_LT(took, kW + 1s);
}

TEST_F(S18Outage, AFullQuotaIsNone) {
  membership.grounds.term.reset();
  membership.problem = "exceeded quota";
  EXPECT_LT(RunUntilSent("delete g.member.x"), kW + 1s);
}

TEST_F(S18Outage, ASecondOneOnlyPausesTheWait) {
  Pass(12s);
  BeginNewTerm();
  renews = false;
  Pass(1min);
  BeginNewTerm();
  const Duration took = RunUntilSent("delete g.member.x");
  EXPECT_GE(took, kW - 10s);
  EXPECT_LT(took, kW - 9s);
}

TEST_F(S18Outage, DoesNotRestartTheWaitForAMemberWithoutALease) {
  Object lock = LeaseOf("g.lock.a", "gone");
  lock.seconds *= 4;
  Put(lock);
  Pass(12s);
  BeginNewTerm();
  const auto& reply = Lock("1", "a");
  Pass(5s);
  const Duration rest = 4 * kW - 17s;
  EXPECT_EQ(reply.value().blocker.proof, rest + 5s);  // for its requests
  EXPECT_EQ(RunUntilSent("delete g.lock.a"), rest);
}

TEST_F(S22LostRun, IsNotProvedByAReadThatARollbackOvertook) {
  Withhold("read g.lock");
  const auto& reply = Unlock("1");
  Withhold("update");
  ++membership.rollbacks;
  Give(Tick{});
  Serve();
  Serve();
  ExpectLostAttempt(reply);
}

TEST_F(S22LostRun, IsNoLongerReportedAsRecordingAfterTheLimit) {
  Withhold("update");
  Unlock("1");
  Pass(75s);
  const Reply reply = Unlock("1").value();
  EXPECT_EQ(reply.outcome, Outcome::kUnrecorded);
  EXPECT_FALSE(reply.recording);
}

TEST_F(S22LostRun, ThatFailedDoesNotSucceedByASecondUnlock) {
  Withhold("update");
  Unlock("1", 3);
  EXPECT_EQ(Unlock("1").value().outcome, Outcome::kOk);
  Pass(1min);
  Serve();
  EXPECT_EQ(Stored().at(0).code, 3);
}

}  // namespace
}  // namespace tenure::group
