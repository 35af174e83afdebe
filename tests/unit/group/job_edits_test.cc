// What `tenure runs start`, `pause` and `resume` do to a job.
#include "sidecar/core/group/jobs/job_edits.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <optional>

#include "tests/unit/group/job_rules_scene.h"

namespace tenure::group {
namespace {

using testing::HasSubstr;

class JobEdits : public JobRules {
 protected:
  void Start(WallTime time, WallTime now) {
    record_ = WithRunRequested(record_, time, now).value();
  }
  void Pause(WallTime now) {
    record_ = WithPause(record_, spec_.schedule, now);
  }
  void Resume(WallTime now) {
    record_ = WithoutPause(record_, spec_.schedule, now).value();
  }
};

TEST_F(JobEdits, ARequestIsCutToWholeSeconds) {
  Start(At(-1h + 999ms), At(-1h));
  EXPECT_EQ(Turn(At(-1h)), At(-1h));
}

TEST_F(JobEdits, ARequestMustBeForATimeFrom1970ToNow) {
  for (const WallTime time : {WallTime{-1us}, At(1s)}) {
    const auto edited = WithRunRequested(record_, time, At(0s));
    ASSERT_FALSE(edited);
    EXPECT_THAT(edited.error().message, HasSubstr("from 1970 to now"));
  }
  EXPECT_TRUE(WithRunRequested(record_, WallTime{}, At(0s)));
}

TEST_F(JobEdits, OnlyOneRequestWaitsAndRepeatingItChangesNothing) {
  Start(At(-48h), At(-1h));
  EXPECT_EQ(WithRunRequested(record_, At(-48h), At(-1h)).value(), record_);
  const auto second = WithRunRequested(record_, At(-24h), At(-1h));
  ASSERT_FALSE(second);
  EXPECT_THAT(second.error().message, HasSubstr("has not begun"));
}

TEST_F(JobEdits, ARequestForARunThatAwaitsItsRetryStartsItAfresh) {
  spec_.retries = 1;
  Start(At(-48h), At(-1h));
  Turn(At(-1h));
  End(Ending::kFailed, At(-1h));
  Start(At(-48h), At(-1h));
  ASSERT_EQ(Turn(At(-1h)), At(-48h));
  EXPECT_EQ(record_.current->attempts, 1);
  End(Ending::kSucceeded, At(-1h));
  EXPECT_EQ(Due(), At(0h));
}

TEST_F(JobEdits, ARequestForAWithdrawnFiringDoesNotListItAsMissed) {
  Turn(At(0s));
  WithdrawAttempt("pod:1", &record_);
  Start(At(0s), At(1s));
  EXPECT_EQ(Turn(At(1s)), At(0h));
  EXPECT_TRUE(record_.results.empty());
}

TEST_F(JobEdits, APauseCancelsARequestAndListsTheDueFiringsAsMissed) {
  Start(At(-48h), At(24h));
  Pause(At(24h));
  EXPECT_EQ(record_.results.at(0).missed, 2);
  EXPECT_EQ(record_.mark, At(24h));
  EXPECT_EQ(record_.next, At(48h));
  EXPECT_EQ(Due(), kEndOfTime);
}

TEST_F(JobEdits, APauseCancelsARequestedRunWhoseAttemptIsThenWithdrawn) {
  Start(At(-48h), At(-1h));
  Turn(At(-1h));
  WithdrawAttempt("pod:1", &record_);
  ASSERT_EQ(Turn(At(-1h)), At(-48h));
  Pause(At(-1h));
  WithdrawAttempt("pod:2", &record_);
  EXPECT_EQ(Due(), kEndOfTime);
}

TEST_F(JobEdits, RepeatingAPauseOrAResumeChangesNothing) {
  EXPECT_EQ(WithoutPause(record_, spec_.schedule, At(50h)).value(), record_);
  Pause(At(-1h));
  EXPECT_EQ(WithPause(record_, spec_.schedule, At(50h)), record_);
}

TEST_F(JobEdits, AResumeListsTheFiringsOfThePauseAndOwesTheNextOne) {
  Pause(At(-1h));
  Resume(At(48h + 1s));
  EXPECT_EQ(record_.results.at(0).missed, 3);
  EXPECT_EQ(Due(), At(72h));
  EXPECT_EQ(OverdueAt(record_), At(73h));
}

TEST_F(JobEdits, AResumeDropsAPendingRetry) {
  spec_.retries = 1;
  Turn(At(0s));
  End(Ending::kFailed, At(1s));
  Pause(At(2s));
  EXPECT_EQ(Turn(At(1min)), std::nullopt);
  Resume(At(2min));
  EXPECT_EQ(Due(), At(24h));
}

TEST_F(JobEdits, AFiringThatRunsThroughoutAPauseKeepsItsRetries) {
  spec_.retries = 1;
  Turn(At(0s));
  Pause(At(1s));
  Resume(At(2s));
  End(Ending::kFailed, At(3s));
  EXPECT_EQ(Turn(At(33s)), At(0h));
}

TEST_F(JobEdits, AJobWithoutAFurtherFiringCannotBeResumed) {
  Pause(At(-1h));
  record_.mark = kEndOfTime;
  const auto resumed = WithoutPause(record_, spec_.schedule, At(-1h));
  ASSERT_FALSE(resumed);
  EXPECT_THAT(resumed.error().message, HasSubstr("forget the job"));
}

}  // namespace
}  // namespace tenure::group
