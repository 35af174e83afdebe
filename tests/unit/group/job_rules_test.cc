// The rules of a scheduled job, on its record alone.
#include "sidecar/core/group/jobs/job_rules.h"

#include <gtest/gtest.h>

#include <array>
#include <cstdint>
#include <optional>

#include "sidecar/core/group/jobs/job_edits.h"
#include "sidecar/support/base/prng.h"
#include "tests/unit/group/job_rules_scene.h"

namespace tenure::group {
namespace {

TEST_F(JobRules, AFiringBeginsAtItsTimeAndOnlyOnce) {
  EXPECT_EQ(Due(), At(0h));
  EXPECT_EQ(Turn(At(-1us)), std::nullopt);
  EXPECT_EQ(Turn(At(0h)), At(0h));
  End(Ending::kSucceeded, At(1min));
  EXPECT_EQ(Turn(At(2min)), std::nullopt);
  EXPECT_EQ(Due(), At(24h));
  EXPECT_EQ(OverdueAt(record_), At(25h));
}

TEST_F(JobRules, APodThatStartsAfterAFiringOfTheStoredScheduleBeginsIt) {
  EXPECT_EQ(Turn({&spec_, At(30min), true}, At(30min)), At(0h));
}

TEST_F(JobRules, AFiringPastItsStartDeadlineIsMissed) {
  EXPECT_EQ(Turn(At(1h + 1us)), std::nullopt);
  EXPECT_EQ(record_.results.at(0).missed, 1);
  EXPECT_EQ(Due(), At(24h));
  EXPECT_EQ(OverdueAt(record_), At(1h));
}

TEST_F(JobRules, OnlyTheNewestFiringRunsAndConsecutiveMissesAreOneResult) {
  Turn(At(26h));
  EXPECT_EQ(Turn(At(96h)), At(96h));
  ASSERT_EQ(record_.results.size(), 1U);
  EXPECT_EQ(record_.results[0].first_missed, At(0h));
  EXPECT_EQ(record_.results[0].scheduled, At(72h));
  EXPECT_EQ(record_.results[0].missed, 4);
}

TEST_F(JobRules, CountingMissesIsBounded) {
  spec_ = Every("1s");
  record_ = NewJobRecord("k", spec_, At(-5h));
  EXPECT_EQ(Turn(At(10'000h)), At(10'000h));
  EXPECT_EQ(record_.results.at(0).missed, kMaxCountedMisses);
  EXPECT_EQ(record_.results.at(0).scheduled, At(10'000h - 1s));
}

TEST_F(JobRules, AFailureIsFinalAndLeavesTheJobOverdueFromThatFiring) {
  for (const auto day : {0h, 24h}) {
    Turn(At(day));
    End(Ending::kFailed, At(day + 1s));
    EXPECT_EQ(Due(), At(day + 24h));
    EXPECT_EQ(OverdueAt(record_), At(1h));
  }
}

TEST_F(JobRules, RetriesAndResumesAreCountedApartAndThePauseDoubles) {
  spec_.retries = spec_.resumes = 1;
  Turn(At(0s));
  End(Ending::kFailed, At(0s));
  EXPECT_EQ(Turn(At(29s)), std::nullopt);
  EXPECT_EQ(Turn(At(30s)), At(0h));
  End(Ending::kInterrupted, At(30s));
  EXPECT_EQ(Due(), At(90s));
  EXPECT_EQ(Turn(At(90s)), At(0h));
  EXPECT_EQ(record_.current->attempts, 3);
  End(Ending::kInterrupted, At(90s));
  EXPECT_EQ(Due(), At(24h));
}

TEST_F(JobRules, AnAttemptWithoutAResultIsResumedPastTheStartDeadline) {
  Turn(At(0s));
  EXPECT_EQ(Turn(At(5h)), std::nullopt);
  EXPECT_EQ(record_.results.at(0).outcome, Ending::kInterrupted);
  EXPECT_EQ(Turn(At(5h + 30s)), At(0h));
}

TEST_F(JobRules, ALateSuccessReplacesItsInterruptionAndEndsTheResume) {
  Turn(At(0s));
  const JobResult late = Ended(Ending::kSucceeded, At(10s));
  Turn(At(20s));
  EndAttempt(late, spec_, &record_);
  EXPECT_EQ(record_.results.size(), 1U);
  EXPECT_FALSE(IsRepeated(record_, late));
  EXPECT_EQ(Due(), At(24h));
}

TEST_F(JobRules, ALateSuccessLeavesARunningResumeAndIsARepeat) {
  Turn(At(0s));
  const JobResult late = Ended(Ending::kSucceeded, At(10s));
  Turn(At(20s));
  Turn(At(50s));
  EndAttempt(late, spec_, &record_);
  EXPECT_TRUE(IsRepeated(record_, late));
  End(Ending::kInterrupted, At(60s));
  EXPECT_EQ(Due(), At(24h));
}

TEST_F(JobRules, AWithdrawnAttemptDoesNotCountButKeepsTheStartDeadline) {
  spec_.resumes = 0;
  Turn(At(0s));
  WithdrawAttempt("pod:1", &record_);
  EXPECT_EQ(Turn(At(1s)), At(0h));
  EXPECT_EQ(record_.current->attempts, 1);
  WithdrawAttempt("pod:2", &record_);
  EXPECT_EQ(Turn(At(2h)), std::nullopt);
  EXPECT_EQ(record_.results.at(0).missed, 1);
}

TEST_F(JobRules, NeitherAnEditNorARollbackBeginsAFiringFromThePast) {
  const cron::JobSpec frequent = Every("1m");
  EXPECT_EQ(Turn({&frequent, At(-90s), false}, At(-90s)), std::nullopt);
  EXPECT_TRUE(HasSchedule(record_, frequent));
  EXPECT_EQ(Turn({&spec_, At(1min), false}, At(1min)), std::nullopt);
  EXPECT_TRUE(HasSchedule(record_, spec_));
  EXPECT_EQ(record_.results.at(0).missed, 1);
}

TEST_F(JobRules, AFiringThatAnEditListedAsMissedStillBeginsInAnOldPod) {
  const cron::JobSpec other = Every("7h");
  Turn({&other, At(1s), false}, At(1s));
  EXPECT_EQ(Turn(At(2s)), At(0h));
  EXPECT_TRUE(record_.results.empty());
  End(Ending::kFailed, At(3s));
  EXPECT_EQ(OverdueAt(record_), At(1h));
}

TEST_F(JobRules, AnEditKeepsAFiringThatBothSchedulesName) {
  const cron::JobSpec other = Every("12h");
  EXPECT_EQ(Turn({&other, At(1min), false}, At(1min)), At(0h));
  EXPECT_TRUE(record_.results.empty());
}

TEST_F(JobRules, AnEditKeepsASharedFiringBehindARequest) {
  spec_ = Every("12h");
  declared_ = {&spec_, At(1min), false};
  record_.requested = At(-48h);
  EXPECT_EQ(Turn(At(1min)), At(-48h));
  End(Ending::kSucceeded, At(2min));
  EXPECT_EQ(Turn(At(2min)), At(0h));
}

TEST_F(JobRules, ARequestForAFiringThatHasNotBegunRunsItOnce) {
  record_.requested = At(0h);
  EXPECT_EQ(Turn(At(5h)), At(0h));
  End(Ending::kSucceeded, At(5h));
  EXPECT_EQ(Due(), At(24h));
  EXPECT_EQ(record_.results.size(), 1U);
}

TEST_F(JobRules, TheLastSuccessOfARepeatIsOneBeforeIt) {
  for (const auto day : {0h, 24h, 48h}) {
    Turn(At(day));
    End(Ending::kSucceeded, At(day));
  }
  EXPECT_EQ(SuccessBefore(record_, At(72h)), At(48h));
  EXPECT_EQ(SuccessBefore(record_, At(48h)), At(24h));
  EXPECT_EQ(SuccessBefore(record_, At(0h)), std::nullopt);
}

TEST_F(JobRules, AnEditDoesNotHideAnOverdueJob) {
  const cron::JobSpec other = Every("12h");
  Turn({&other, At(50h), false}, At(50h));
  EXPECT_EQ(OverdueAt(record_), At(1h));
}

TEST_F(JobRules, AnAbandonedScheduleDoesNotMakeTheJobOverdue) {
  const cron::JobSpec abandoned = Every("1m");
  Turn({&abandoned, At(-4h), false}, At(-4h));
  EXPECT_EQ(Due(), At(-4h + 2min));
  EXPECT_EQ(Turn(Due()), std::nullopt);
  EXPECT_EQ(OverdueAt(record_), At(1h));
  EXPECT_TRUE(record_.results.empty());
}

TEST_F(JobRules, AnotherVersionResumesAFiringUntilItsOwnNextOne) {
  spec_ = Every("1m");
  record_ = NewJobRecord("k", spec_, At(-1s));
  declared_.since = At(-1s);
  Turn(At(0s));
  End(Ending::kInterrupted, At(5s));
  const cron::JobSpec daily = Every("24h");
  Turn({&daily, At(6s), false}, At(6s));
  EXPECT_EQ(Turn({&daily, At(6s), true}, At(5min)), At(0h));
}

TEST_F(JobRules, FiringsDuringLongWorkDoNotMakeItOverdueAtOnce) {
  Turn(At(0h));
  End(Ending::kSucceeded, At(48h + 1min));
  EXPECT_EQ(OverdueAt(record_), At(49h));
}

TEST_F(JobRules, ARequestRunsOnceWhilePausedAndLeavesTheMark) {
  record_.paused = true;
  EXPECT_EQ(Due(), kEndOfTime);
  record_.requested = At(1h);
  EXPECT_EQ(Turn(At(1h)), At(1h));
  End(Ending::kSucceeded, At(2h));
  EXPECT_EQ(Due(), kEndOfTime);
  EXPECT_EQ(record_.mark, WallTime{});
  EXPECT_EQ(OverdueAt(record_), std::nullopt);
}

TEST_F(JobRules, ARequestEndsTheAlertOfAFailedFiring) {
  Turn(At(0h));
  End(Ending::kFailed, At(1s));
  record_.requested = At(9h);
  Turn(At(9h));
  End(Ending::kSucceeded, At(10h));
  EXPECT_EQ(OverdueAt(record_), At(25h));
  EXPECT_EQ(Turn(At(24h)), At(24h));
}

TEST_F(JobRules, ARequestDoesNotSatisfyAFiringThatIsDue) {
  record_.requested = At(1s);
  EXPECT_EQ(Turn(At(2s)), At(1s));
  End(Ending::kSucceeded, At(3s));
  EXPECT_EQ(Turn(At(4s)), At(0h));
}

TEST_F(JobRules, TheStartDeadlineCountsFromTheEndOfRequestedRuns) {
  for (const auto start : {-1h, 2h}) {
    record_.requested = At(start);
    EXPECT_EQ(Turn(At(start)), At(start));
    End(Ending::kSucceeded, At(start + 3h));
  }
  const JobRecord waiting = record_;
  EXPECT_EQ(Turn(At(6h)), At(0h));
  record_ = waiting;
  EXPECT_EQ(Turn(At(6h + 1s)), std::nullopt);
}

TEST_F(JobRules, ARequestDoesNotReviveAFiringThatWasTooLateAlready) {
  record_.requested = At(2h);
  Turn(At(2h));
  End(Ending::kSucceeded, At(3h));
  EXPECT_EQ(Turn(At(3h)), std::nullopt);
}

TEST_F(JobRules, ARequestedRunWhosePodDiedExtendsNoStartDeadline) {
  spec_.resumes = 0;
  record_.requested = At(-48h);
  Turn(At(-1h));
  EXPECT_EQ(Turn(At(12h)), std::nullopt);
}

TEST_F(JobRules, APauseEndsTheRetriesOfARequestedRunThatIsRunning) {
  spec_.retries = 5;
  record_.requested = At(-48h);
  Turn(At(-1h));
  record_ = WithPause(record_, spec_.schedule, At(-59min));
  End(Ending::kFailed, At(-58min));
  EXPECT_EQ(Turn(At(-30min)), std::nullopt);
}

TEST_F(JobRules, AFiringRunsBetweenTheAttemptsOfARequestedRun) {
  spec_.retries = spec_.resumes = 1;
  const JobRecord fresh = record_;
  for (const Ending ending : {Ending::kFailed, Ending::kInterrupted}) {
    record_ = fresh;
    record_.requested = At(-48h);
    Turn(At(-1min));
    End(ending, At(-1s));
    EXPECT_EQ(Turn(At(0s)), At(0h));
    End(Ending::kSucceeded, At(1s));
    EXPECT_EQ(Due(), At(29s));
    ASSERT_EQ(Turn(At(29s)), At(-48h));
    End(ending, At(30s));
    EXPECT_EQ(Due(), At(24h));
  }
}

TEST_F(JobRules, AWithdrawnRequestOutlastsAFiringAndAnotherRequest) {
  record_.requested = At(-48h);
  Turn(At(-1s));
  WithdrawAttempt("pod:1", &record_);
  record_.requested = At(-24h);
  for (const auto scheduled : {-48h, -24h, 0h}) {
    ASSERT_EQ(Turn(At(1s)), At(scheduled));
    EXPECT_EQ(record_.current->attempts, 1);
    End(Ending::kSucceeded, At(1s));
  }
}

TEST_F(JobRules, ALateSuccessEndsTheResumeOfARequestedRun) {
  record_.requested = At(-48h);
  Turn(At(-1h));
  const JobResult late = Ended(Ending::kSucceeded, At(-59min));
  Turn(At(-58min));
  EndAttempt(late, spec_, &record_);
  EXPECT_EQ(Due(), At(0h));
}

// Otherwise a member would spin, or sleep through its turn.
TEST_F(JobRules, ATurnThatIsDueChangesTheRecordAndAnEarlyOneBeginsNothing) {
  const std::array specs{Every("1m"), Every("7m")};
  for (std::uint64_t seed = 1; seed <= 200; ++seed) {
    Prng random(seed);
    WallTime now = At(0h);
    record_ = NewJobRecord("k", specs[0], now);
    for (int step = 0; step < 200; ++step) {
      now.since_epoch += 1s * random.Below(100);
      const cron::JobSpec& spec = specs.at(random.Below(2));
      const Declaration declaration{
          &spec, random.Below(4) == 0 ? now : At(0h),
          HasSchedule(record_, spec) || step % 2 == 0};
      if (random.Below(20) == 0) record_.paused = !record_.paused;
      if (random.Below(20) == 0) record_.requested = now;
      const JobRecord before = record_;
      const bool due = TurnDueAt(record_, declaration) <= now;
      const bool began = Turn(declaration, now).has_value();
      ASSERT_TRUE(due ? record_ != before : !began) << seed << " " << step;
      ASSERT_GE(record_.mark, before.mark);
      ASSERT_LE(record_.results.size(), kMaxJobResults);
      if (!began || random.Below(5) == 0) continue;
      const JobResult result = Ended(static_cast<Ending>(random.Below(3)), now);
      EndAttempt(result, spec, &record_);
      const JobRecord once = record_;
      EndAttempt(result, spec, &record_);
      ASSERT_EQ(record_, once);
    }
  }
}

TEST_F(JobRules, TheSameExpressionInAnotherZoneIsAnotherSchedule) {
  spec_.schedule = cron::Schedule::Parse("@daily", "").value();
  record_ = NewJobRecord("k", spec_, At(-5h));
  spec_.schedule = cron::Schedule::Parse("@daily", "Asia/Tokyo").value();
  Turn({&spec_, At(-4h), false}, At(-4h));
  EXPECT_EQ(record_.zone, "Asia/Tokyo");
  EXPECT_EQ(record_.next, At(15h));
}

TEST_F(JobRules, AStallOwesOnlyAFiringThatWouldBeginWithoutIt) {
  record_.next = record_.owed = At(48h);
  record_.mark = At(-1s);
  EXPECT_EQ(OwedDespiteStall(record_, spec_, At(-2h)), At(48h));
  record_.mark = At(0h);
  EXPECT_EQ(OwedDespiteStall(record_, spec_, At(-2h)), At(0h));
  record_.paused = true;
  EXPECT_EQ(OwedDespiteStall(record_, spec_, At(-2h)), At(48h));
}

TEST_F(JobRules, ResultsHaveTheNamesThatRecordsStore) {
  EXPECT_STREQ(OutcomeName(Ending::kSucceeded), "succeeded");
  EXPECT_STREQ(OutcomeName(Ending::kFailed), "failed");
  EXPECT_STREQ(OutcomeName(Ending::kInterrupted), "interrupted");
  EXPECT_STREQ(OutcomeName(Ending::kMissed), "missed");
}

}  // namespace
}  // namespace tenure::group
