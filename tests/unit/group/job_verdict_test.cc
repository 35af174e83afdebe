// Which firing of a job counts as undone, and the records that a member
// exports.
#include "sidecar/core/group/jobs/job_verdict.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <optional>

#include "sidecar/core/group/job_record.h"
#include "sidecar/core/group/jobs/job_rules.h"
#include "sidecar/support/base/instant.h"
#include "tests/unit/group/job_scene.h"

namespace tenure::group {
namespace {

class JobVerdict : public ScheduledJob {
 protected:
  std::optional<WallTime> Undone() {
    return UndoneFiring(*stats().jobs->at(0), now.wall);
  }
};

TEST_F(JobVerdict, AFailureLastsUntilALaterSuccess) {
  const WallTime first = Begin().value().facts.firing.scheduled;
  EXPECT_EQ(Undone(), std::nullopt);
  Report(3, "");
  EXPECT_EQ(Undone(), first);
  Declare("2");
  Pass(1min);
  EXPECT_EQ(Undone(), first);
  Unlock("2");
  EXPECT_EQ(Undone(), std::nullopt);
}

TEST_F(JobVerdict, AKilledFiringIsUndoneOnlyWithoutAttemptsLeft) {
  spec_.resumes = 1;
  const WallTime first = Begin().value().facts.firing.scheduled;
  Report(137, "");
  EXPECT_EQ(Undone(), std::nullopt);
  EXPECT_EQ(FailedFiring(Record(), WallIn(1min)), first);
  Declare("2");
  Pass(31s);
  EXPECT_EQ(FailedFiring(Record(), WallIn(1min)), std::nullopt);
  Unlock("2", 137);
  EXPECT_EQ(Undone(), first);
}

TEST_F(JobVerdict, ARequestedRunHasAttemptsLeftOnlyForItsOwnTime) {
  Begin();
  Report(3, "");
  JobRecord record = Record();
  record.unfinished.emplace(Firing{});
  EXPECT_EQ(FailedFiring(record, now.wall), Newest().scheduled);
  record.unfinished->scheduled = Newest().scheduled;
  EXPECT_EQ(FailedFiring(record, now.wall), std::nullopt);
}

TEST_F(JobVerdict, AHungFiringIsUndoneOnceItIsOverdueUnlessItIsPaused) {
  const WallTime first = Begin().value().facts.firing.scheduled;
  Pass(1h - 1s);
  EXPECT_EQ(Undone(), std::nullopt);
  Pass(1s);
  EXPECT_EQ(Undone(), first);
  JobRecord record = Record();
  record.paused = true;
  Edit(record);
  EXPECT_EQ(Undone(), std::nullopt);
}

TEST_F(JobVerdict, AMissedFiringIsUndoneUnlessAPauseHasCausedIt) {
  Declare("1");
  JobRecord record = Record();
  EXPECT_EQ(Undone(), std::nullopt);
  JobResult& missed = record.results.emplace_back();
  missed.outcome = JobResult::Outcome::kMissed;
  missed.scheduled = record.mark = now.wall;
  EXPECT_EQ(UndoneFiring(record, now.wall), std::nullopt);
  record.owed = now.wall;
  EXPECT_EQ(UndoneFiring(record, now.wall), now.wall);
}

TEST_F(JobVerdict, OnlyDeclaredJobsWithTheirOwnKeyAreExported) {
  Begin();
  Report(0, "");
  EXPECT_EQ(stats().jobs->size(), 1U);
  const JobRecord intact = Record();
  JobRecord edited = intact;
  edited.key = "b";
  Edit(edited);
  EXPECT_THAT(*stats().jobs, testing::IsEmpty());
  Edit(intact);
  EXPECT_EQ(stats().jobs->size(), 1U);
  Pass(61s);
  EXPECT_THAT(*stats().jobs, testing::IsEmpty());
}

TEST_F(JobVerdict, AHungFunctionFailsAtItsLimitUntilItReturns) {
  bound_ = true;
  spec_.max_runtime = 30s;
  spec_.retries = 3;
  const WallTime first = Begin().value().facts.firing.scheduled;
  Pass(29s);
  EXPECT_EQ(Undone(), std::nullopt);
  Pass(1s);
  EXPECT_EQ(Undone(), first);
  Pass(10min);
  EXPECT_EQ(Undone(), first);
  EXPECT_TRUE(Has("g.lock.a"));
  Report(0, "");
  EXPECT_EQ(Undone(), std::nullopt);
}

TEST_F(JobVerdict, ARetryHasItsOwnMaximumRuntime) {
  spec_.max_runtime = 5s;
  spec_.retries = 1;
  Begin();
  Pass(6s);
  Report(1, "");
  EXPECT_EQ(Undone(), std::nullopt);
  spec_.max_runtime = Duration::max();
  Declare("2");
  Pass(50s);
  ASSERT_TRUE(IsRunning(Record()));
  EXPECT_EQ(Undone(), std::nullopt);
}

TEST_F(JobVerdict, TheTimeWithoutAPodCountsFromTheEndOfLongWork) {
  Begin();
  Pass(20min);
  Report(0, "");
  ASSERT_LT(Record().next, WallIn(-15min));
  EXPECT_EQ(UnattendedAt(Record(), {}), WallIn(15min));
}

TEST_F(JobVerdict, AResumeAndADeadAttemptNeedAPodToo) {
  Begin();
  EXPECT_EQ(UnattendedAt(Record(), {}), WallIn(15min));
  EXPECT_EQ(UnattendedAt(Record(), WallIn(5min)), WallIn(20min));
  Report(143, "");
  EXPECT_EQ(UnattendedAt(Record(), {}), WallIn(30s + 15min));
}

TEST_F(JobVerdict, ARecordWithoutThatTimeGetsItAtTheNextDeclaration) {
  SetSchedule("@every 24h");
  spec_.unattended_after = Duration::max();
  Declare("1");
  Unlock("1");
  EXPECT_EQ(UnattendedAt(Record(), {}), std::nullopt);
  spec_.unattended_after = 15min;
  Declare("2");
  EXPECT_EQ(UnattendedAt(Record(), {}),
            WallTime{Record().next.since_epoch + 15min});
}

TEST_F(JobVerdict, AFailedStartIsStoredUntilAWorkingCallerDeclaresTheJob) {
  for (const char* const error : {"no command", "no fence"}) {
    start_error_ = error;
    EXPECT_EQ(Declare("1").value().outcome, Outcome::kLost);
    EXPECT_EQ(Record().start_error, error);
    EXPECT_FALSE(Has("g.lock.a"));
  }
  start_error_.clear();
  EXPECT_FALSE(Declare("2"));
  EXPECT_EQ(Record().start_error, "");
}

TEST_F(JobVerdict, AFailedStartIsWrittenOnceAndNeverOverAWorkingJob) {
  const auto writes = [this](const std::string& error) {
    start_error_ = error;
    const auto version = server.objects.at(kJobOfA).version;
    Declare("failed");
    return server.objects.at(kJobOfA).version != version;
  };
  start_error_ = "no fence";
  Declare("failed");
  EXPECT_FALSE(writes("no fence"));
  start_error_.clear();
  Declare("working");
  EXPECT_FALSE(writes("no command"));
}

TEST_F(JobVerdict, AShutdownWaitsUntilAFailedStartIsStored) {
  Withhold("create g.job");
  start_error_ = "no fence";
  Declare("1");
  Give(Drain{});
  EXPECT_FALSE(member.Drained());
  Serve();
  EXPECT_TRUE(member.Drained());
  EXPECT_EQ(Record().start_error, "no fence");
}

}  // namespace
}  // namespace tenure::group
