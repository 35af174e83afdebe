// Scheduled jobs that lose their lock, their membership or their caller.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <cstddef>
#include <string>

#include "sidecar/core/group/jobs/job_rules.h"
#include "tests/unit/group/job_scene.h"

namespace tenure::group {
namespace {

using testing::Contains;
using testing::HasSubstr;
using testing::IsEmpty;

TEST_F(ScheduledJob, AnErrorAfterTheLossOfTheGrantIsAnInterruption) {
  Begin();
  Erase("g.lock.a");
  Report(1, "cancelled");
  EXPECT_EQ(Newest().outcome, JobResult::Outcome::kInterrupted);
  EXPECT_THAT(Newest().error, HasSubstr("deleted its record"));
}

TEST_F(ScheduledJob, AnErrorAfterAnUndecidedLockIsAnInterruption) {
  Begin();
  Withhold("create g.lock.b");
  const auto& inner = Lock("2", "b", 0s);
  Pass(5s);
  EXPECT_EQ(inner.value().outcome, Outcome::kUncertain);
  Serve();
  Report(1, "");
  EXPECT_EQ(Newest().outcome, JobResult::Outcome::kInterrupted);
}

TEST_F(ScheduledJob, AnErrorAfterALockThatWasCancelledAtOnceIsAFailure) {
  Begin();
  Withhold("create g.lock.b");
  Lock("2", "b", 1min);
  Unlock("2");
  Serve();
  Report(1, "");
  EXPECT_EQ(Newest().outcome, JobResult::Outcome::kFailed);
}

TEST_F(ScheduledJob, AnErrorAfterGivingUpOnAFailingServerIsAnInterruption) {
  Begin();
  Withhold("create g.lock.b");
  Lock("2", "b", 1min);
  Fail(ErrorCode::kNotSent);
  Unlock("2");
  Report(1, "");
  EXPECT_EQ(Newest().outcome, JobResult::Outcome::kInterrupted);
}

TEST_F(ScheduledJob, AnErrorAfterGivingUpOnASilentServerIsAnInterruption) {
  Begin();
  Withhold("create g.lock.b");
  Lock("2", "b", 1min);
  Pass(1s);
  Unlock("2");
  Serve();
  Report(1, "");
  EXPECT_EQ(Newest().outcome, JobResult::Outcome::kInterrupted);
}

TEST_F(ScheduledJob, AnErrorWhileTheMemberIsUncertainIsAnInterruption) {
  Begin();
  renews = false;
  Pass(11s);
  Report(1, "");
  renews = true;
  Renew();
  Pass(2s);
  EXPECT_EQ(Newest().outcome, JobResult::Outcome::kInterrupted);
}

TEST_F(ScheduledJob, AnErrorAfterABusyLockIsAFailure) {
  Begin();
  Lock("2", "b", 0s);
  EXPECT_EQ(Lock("3", "b", 0s).value().outcome, Outcome::kBusy);
  Lock("4", "b", 1min);
  Unlock("4");
  Report(1, "");
  EXPECT_EQ(Newest().outcome, JobResult::Outcome::kFailed);
}

TEST_F(ScheduledJob, ASuccessAfterAnotherPodsResumeIsReportedAsARepeat) {
  spec_.retry_pause = 1s;
  Begin();
  Erase("g.lock.a");
  JobRecord record = Record();
  for (const char* const holder : {"other:1", "other:2"}) {
    Pass(1s);
    TakeTurn({&spec_, record.since, true}, now.wall, holder, &record);
  }
  Edit(record);
  EXPECT_EQ(Unlock("1").value().outcome, Outcome::kRepeated);
  EXPECT_THAT(TakeNotices(), Contains("warning: A run was repeated"));
  EXPECT_EQ(stats().runs_repeated, 1);
}

TEST_F(ScheduledJob, AnAttemptThatLosesItsLockBeforeTheGrantDoesNotCount) {
  const auto& reply = Declare("1");
  Withhold("update g.job");
  Pass(1min);
  Erase("g.lock.a");
  Serve();
  EXPECT_EQ(reply.value().facts.firing.attempt, 1);
  EXPECT_EQ(Record().current.value().holder,
            server.objects.at("g.lock.a").mark);
  EXPECT_THAT(Record().results, IsEmpty());
}

TEST_F(ScheduledJob, AStoredAttemptIsNotGrantedWhileTheMemberIsUncertain) {
  const auto& reply = Declare("1");
  Withhold("update g.job");
  Pass(1min);
  renews = false;
  Pass(11s);
  Serve();
  EXPECT_FALSE(reply);
  renews = true;
  Renew();
  EXPECT_EQ(reply.value().facts.firing.attempt, 1);
}

TEST_F(ScheduledJob, ACallerThatLeavesEndsOnlyItsOwnWait) {
  const auto& staying = Declare("1");
  const auto& leaving = Declare("2", "b");
  Unlock("2");
  EXPECT_EQ(leaving.value().outcome, Outcome::kLost);
  Pass(1min);
  EXPECT_EQ(staying.value().outcome, Outcome::kOk);
}

TEST_F(ScheduledJob, AnAttemptIsWithdrawnLongAfterItsCallerHasLeft) {
  Declare("1");
  Withhold("update g.job");
  Pass(1min);
  ASSERT_TRUE(server.Apply(withheld.at(0)));
  Unlock("1");
  Pass(2min);
  Fail(ErrorCode::kOutcomeUnknown);
  Pass(1s);
  EXPECT_EQ(Record().current.value().attempts, 0);
}

TEST_F(ScheduledJob, AQueuedReadIsDroppedWithItsDeclaration) {
  Withhold("read g.job");
  for (std::size_t i = 0; i <= kMaxInFlight; ++i) {
    Declare("1", std::to_string(i));
    Unlock("1");
  }
  Pass(2min);
  EXPECT_EQ(TakeSent().size(), kMaxInFlight);
  Serve();
  EXPECT_THAT(TakeSent(), IsEmpty());
}

TEST_F(ScheduledJob, ThatLapsesIsKeptAfterALossUntilItsMaximumRuntime) {
  lapse_ = Lapse::kYes;
  bound_ = true;
  spec_.max_runtime = 5min;
  Begin();
  BeginNewTerm();
  for (Duration ran = 0s; ran < 5min + 30s; ran += 5s) {
    if (ran <= 5min) {
      ASSERT_TRUE(Has("g.lock.a"));
    }
    EXPECT_EQ(Query("1").value().outcome, Outcome::kLost);
    Pass(5s);
  }
  EXPECT_FALSE(Has("g.lock.a"));
}

}  // namespace
}  // namespace tenure::group
