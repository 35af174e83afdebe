// A member's requests for a scheduled job, and its replies to the caller.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <chrono>
#include <cstddef>
#include <string>

#include "tests/unit/group/job_scene.h"

namespace tenure::group {
namespace {

using testing::Contains;
using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;

TEST_F(ScheduledJob,
       TheCallerIsAnsweredAtItsFiringAndTheResultPrecedesTheUnlock) {
  const auto& reply = Declare("1");
  EXPECT_THAT(TakeNotices(), ElementsAre("Declared a schedule"));
  EXPECT_EQ(Record().next, WallIn(1min));
  TakeSent();
  Pass(1min - 1ms);
  EXPECT_THAT(TakeSent(), IsEmpty());
  Pass(1ms);
  EXPECT_EQ(reply.value().facts.firing.scheduled, now.wall);
  EXPECT_EQ(reply.value().facts.firing.attempt, 1);
  EXPECT_EQ(Unlock("1").value().outcome, Outcome::kRecorded);
  EXPECT_THAT(TakeSent(),
              ElementsAre("create g.lock.a", "read g.job.a", "update g.job.a",
                          "update g.job.a", "delete g.lock.a"));
  EXPECT_THAT(TakeNotices(), ElementsAre("A scheduled job succeeded"));
  EXPECT_EQ(stats().attempts_succeeded, 1);
}

TEST_F(ScheduledJob, AFailureIsStoredWithOneLineOfItsText) {
  Begin();
  EXPECT_EQ(Report(255, "a\nb" + std::string(1000, 'c')).value().outcome,
            Outcome::kOk);
  EXPECT_EQ(Newest().outcome, JobResult::Outcome::kFailed);
  EXPECT_EQ(Newest().code, 255);
  EXPECT_FALSE(Newest().error.contains('\n'));
  EXPECT_LE(Newest().error.size(), kMaxJobErrorBytes + 3);
  EXPECT_THAT(TakeNotices(), ElementsAre("warning: A scheduled job failed"));
}

TEST_F(ScheduledJob, ASignalIsAnInterruptionAndIsResumed) {
  Begin();
  Report(143, "");
  const auto& reply = Declare("2");
  Pass(30s);
  EXPECT_EQ(reply.value().facts.firing.attempt, 2);
  EXPECT_EQ(stats().attempts_interrupted, 1);
}

TEST_F(ScheduledJob, ALapseIsAnInterruption) {
  lapse_ = Lapse::kYes;
  Begin();
  Pass(kW);
  EXPECT_EQ(Newest().outcome, JobResult::Outcome::kInterrupted);
  EXPECT_FALSE(Has("g.lock.a"));
}

TEST_F(ScheduledJob, ALapseCountsOnlyAfterThePromisedQuery) {
  lapse_ = Lapse::kYes;
  confirms_ = true;
  Begin();
  Pass(kW);
  EXPECT_EQ(Declare("2").value().facts.firing.attempt, 1);
  Query("2");
  Pass(kW);
  EXPECT_EQ(Newest().outcome, JobResult::Outcome::kInterrupted);
}

TEST_F(ScheduledJob, WorkThatNeverBeganLeavesNoResult) {
  Begin();
  Report(1, "", true);
  EXPECT_THAT(Record().results, IsEmpty());
  EXPECT_EQ(Declare("2").value().facts.firing.attempt, 1);
}

TEST_F(ScheduledJob, ACallerThatFrozeOrDiedBeforeConfirmingUsesUpNoAttempt) {
  lapse_ = Lapse::kUntilQueried;
  confirms_ = true;
  Begin();
  Pass(kW);
  EXPECT_EQ(Declare("2").value().facts.firing.attempt, 1);
  Call gone;
  gone.verb = Call::Verb::kUnlock;
  gone.grant = "2";
  gone.code = 137;
  gone.caller_gone = true;
  Submit(gone);
  EXPECT_EQ(Declare("3").value().facts.firing.attempt, 1);
  Query("3");
  gone.grant = "3";
  Submit(gone);
  EXPECT_EQ(Newest().outcome, JobResult::Outcome::kInterrupted);
}

TEST_F(ScheduledJob, WorkPastItsMaximumRuntimeLosesItsGrantAndHasFailed) {
  spec_.max_runtime = 5s;
  Begin();
  Pass(5s);
  EXPECT_EQ(Query("1").value().outcome, Outcome::kLost);
  EXPECT_EQ(Unlock("1", 143).value().outcome, Outcome::kOk);
  EXPECT_EQ(Newest().outcome, JobResult::Outcome::kFailed);
  EXPECT_THAT(Newest().error, HasSubstr("maximum runtime of 5 s"));
}

TEST_F(ScheduledJob, WorkThatCompletesPastItsMaximumRuntimeIsNotRepeated) {
  spec_.max_runtime = 5s;
  Begin();
  Pass(6s);
  EXPECT_EQ(Unlock("1").value().outcome, Outcome::kRecorded);
}

TEST_F(ScheduledJob, ASignalThatTheWorkHasCausedIsAFailure) {
  Begin();
  Report(128 + 6, "");
  EXPECT_EQ(Newest().outcome, JobResult::Outcome::kFailed);
}

TEST_F(ScheduledJob, TheScheduleOfAPodThatHasLeftIsReplaced) {
  SetSchedule("@every 1h");
  Declare("1");
  AddMember("canary");
  JobRecord record = Record();
  record.schedule = "@yearly";
  record.stored_by = "canary:1";
  record.next = record.owed = WallIn(5000h);
  Edit(record);
  Pass(1min);
  EXPECT_THAT(TakeNotices(), Contains("warning: A job has two schedules"));
  EXPECT_EQ(Record().schedule, "@yearly");
  Kill("canary");
  Erase("g.member.canary");
  EXPECT_EQ(Record().schedule, "@every 1h");
  EXPECT_LT(Record().owed, WallIn(1h));
}

TEST_F(ScheduledJob, AResultKeepsItsKeyUntilItIsStored) {
  Begin();
  Withhold("update");
  const auto& reply = Unlock("1");
  Pass(5min);
  EXPECT_EQ(reply.value().outcome, Outcome::kUnrecorded);
  EXPECT_TRUE(Has("g.lock.a"));
  Fail(ErrorCode::kOutcomeUnknown);
  Pass(1s);
  EXPECT_TRUE(Record().last_success);
  EXPECT_FALSE(Has("g.lock.a"));
}

TEST_F(ScheduledJob, AfterALostResponseTheNonceShowsThatTheAttemptHasBegun) {
  const auto& reply = Declare("1");
  Withhold("update");
  Pass(1min);
  ASSERT_TRUE(server.Apply(withheld.front()));
  Fail(ErrorCode::kOutcomeUnknown);
  Pass(1s);
  EXPECT_EQ(reply.value().facts.firing.attempt, 1);
  EXPECT_THAT(Record().results, IsEmpty());
}

TEST_F(ScheduledJob, ADrainWithdrawsAnAttemptThatHasNotReachedItsCaller) {
  const auto& reply = Declare("1");
  const auto& idle = Declare("2");
  Withhold("update");
  Pass(1min);
  Give(Drain{});
  EXPECT_EQ(reply.value().outcome, Outcome::kDraining);
  EXPECT_EQ(idle.value().outcome, Outcome::kDraining);
  EXPECT_FALSE(member.Drained());
  Serve();
  EXPECT_EQ(Record().current.value().attempts, 0);
  EXPECT_TRUE(member.Drained());
}

TEST_F(ScheduledJob, ForgettingTheRecordRepeatsNoFiring) {
  Begin();
  Unlock("1");
  const auto& reply = Declare("2");
  Pass(5s);
  Erase(kJobOfA);
  Pass(50s);
  EXPECT_FALSE(reply);
  Pass(5s);
  EXPECT_EQ(reply.value().facts.firing.last_success, std::nullopt);
}

TEST_F(ScheduledJob, TheLastResultDoesNotBringBackAForgottenJob) {
  Begin();
  Erase(kJobOfA);
  EXPECT_EQ(Unlock("1").value().outcome, Outcome::kOk);
  Pass(2min);
  EXPECT_FALSE(Has(kJobOfA));
}

TEST_F(ScheduledJob, TheWatchDeliversARequestedRun) {
  const auto& reply = Declare("1");
  JobRecord record = Record();
  record.requested = now.wall;
  Edit(record);
  EXPECT_EQ(reply.value().facts.firing.scheduled, now.wall);
}

TEST_F(ScheduledJob, AMarkInTheFutureIsReported) {
  Declare("1");
  JobRecord record = Record();
  record.mark = WallIn(1h);
  Edit(record);
  EXPECT_THAT(TakeNotices(), Contains("warning: A scheduled job is stalled"));
}

TEST_F(ScheduledJob, AStalledJobOwesTheFiringThatItCannotBegin) {
  const auto& reply = Declare("1");
  JobRecord record = Record();
  record.mark = WallIn(100h);
  record.next = record.owed = WallIn(100h + 1min);
  Edit(record);
  record.owed = WallIn(1min);
  EXPECT_EQ(Record(), record);
  TakeSent();
  Pass(5min);
  EXPECT_THAT(TakeSent(), IsEmpty());
  EXPECT_FALSE(reply);
}

TEST_F(ScheduledJob, APodWhoseClockAloneIsBehindMakesNoJobOverdue) {
  Declare("1");
  JobRecord record = Record();
  record.mark = WallIn(100h);
  record.next = record.owed = WallIn(100h + 1min);
  Withhold("create g.lock");
  Edit(record);
  ASSERT_FALSE(withheld.empty());
  withheld.front().object.created = record.mark;
  Serve();
  TakeSent();
  Pass(59s);
  EXPECT_THAT(TakeSent(), IsEmpty());
  EXPECT_EQ(Record(), record);
}

TEST_F(ScheduledJob, AFiringWaitsForTheClockOfTheApiServer) {
  const auto& reply = Declare("1");
  Withhold("create g.lock");
  Pass(1min);
  withheld.front().object.created = WallIn(-40s);
  Serve();
  EXPECT_THAT(
      TakeNotices(),
      Contains("warning: This pod's clock differs from the API server's"));
  EXPECT_FALSE(reply);
  EXPECT_FALSE(Has("g.lock.a"));
  EXPECT_EQ(RunUntilSent("create g.lock.a"), 39s + 1us);
}

TEST_F(ScheduledJob, AChangedOverdueTimeIsStored) {
  Declare("1");
  Unlock("1");
  spec_.overdue_after = 5h;
  Declare("2");
  EXPECT_EQ(Record().overdue_after, 5h);
}

TEST_F(ScheduledJob, ACallerThatHasLeftGetsNoFiring) {
  const auto& reply = Declare("1");
  Unlock("1");
  EXPECT_EQ(reply.value().outcome, Outcome::kLost);
  TakeSent();
  Pass(5min);
  EXPECT_THAT(TakeSent(), IsEmpty());
}

TEST_F(ScheduledJob, DeclarationsAreLimitedUntilTheyExpire) {
  Withhold("read");
  for (int i = 1; i <= 16; ++i) {
    SetSchedule("@every " + std::to_string(i) + "h");
    Declare("1");
    Unlock("1");
  }
  SetSchedule("@every 17h");
  EXPECT_EQ(Declare("1").value().outcome, Outcome::kLimit);
  for (std::size_t i = 1; i < kMaxCallers; ++i) {
    Declare("k" + std::to_string(i), "k" + std::to_string(i));
  }
  EXPECT_EQ(Declare("1", "b").value().outcome, Outcome::kLimit);
  Pass(1min);
  EXPECT_FALSE(Declare("1"));
}

TEST_F(ScheduledJob, AnAttemptThatDelaysTheNextFiringIsLoggedOnce) {
  Begin();
  TakeNotices();
  for (int i = 0; i < 30; ++i) {
    Edit(Record());
    Pass(10s);
  }
  EXPECT_THAT(
      TakeNotices(),
      testing::ElementsAre(
          "warning: An attempt is still running at the job's next firing"));
}

TEST_F(ScheduledJob, ADoubtfulScheduleIsLogged) {
  SetSchedule("*/90 * * * *");
  Declare("1");
  EXPECT_THAT(TakeNotices(),
              testing::Contains(testing::HasSubstr("unintended times")));
}

TEST_F(ScheduledJob, OnlyAQueryAboutARunningAttemptGetsTime) {
  Begin();
  EXPECT_EQ(QueryShards("1").value().outcome, Outcome::kLost);
  Withhold("update");
  Unlock("1");
  EXPECT_EQ(Query("1").value().outcome, Outcome::kLost);
}

TEST_F(ScheduledJob, ItsTurnCountsTowardsTheLimitOfCallers) {
  for (std::size_t i = 0; i < kMaxCallers; ++i) {
    Lock("waiter" + std::to_string(i), "b", kForever);
  }
  EXPECT_EQ(Declare("1").value().outcome, Outcome::kLimit);
}

}  // namespace
}  // namespace tenure::group
