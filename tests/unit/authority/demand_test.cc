#include "sidecar/core/authority/policy/demand.h"

#include <gtest/gtest.h>

#include <string>

#include "sidecar/core/authority/policy/job_streak.h"
#include "sidecar/support/base/prng.h"
#include "tests/unit/authority/authority_bench.h"
#include "tests/unit/authority/demand_rule.h"

namespace tenure {
namespace {

using std::chrono::hours;
using std::chrono::milliseconds;
using std::chrono::seconds;

TEST_F(DemandRule, AnExecDeclaresDemandUntilItLeavesOrFallsSilent) {
  demand_.OnExec("a", Now());
  demand_.OnExec("b", Now());
  demand_.OnExecLeft("a", Now());
  demand_.OnExecLeft("unknown", Now());
  EXPECT_EQ(Requested(), "pod_uid_1 job");
  demand_.OnExecLeft("b", Now());
  EXPECT_EQ(Requested(), "");
  demand_.OnExec("stopped", Now());
  Pass(seconds(9));
  EXPECT_TRUE(demand_.Needed(Now()));
  Pass(seconds(1));
  EXPECT_FALSE(demand_.Needed(Now()));
}

// The application was suspended, too.
TEST_F(DemandRule, CountsASuspensionAsNeitherSilenceNorIdleTime) {
  demand_.OnExec("a", Now());
  now_.instant.boot += hours(1);
  EXPECT_TRUE(demand_.Needed(Now()));
  EXPECT_EQ(demand_.HolderIdleFor(record_, Now()), Duration{0});
}

TEST_F(DemandRule, KeepsItsPollsWhenAnUnknownExecLeaves) {
  Poll(3);
  demand_.OnExecLeft("unknown", Now());
  EXPECT_EQ(Requested(), "pod_uid_1");
}

TEST_F(DemandRule, DoesNotCountARenewalWithoutAPoll) {
  Renew();
  Poll(2);
  EXPECT_EQ(Requested(), "");
}

TEST_F(DemandRule, DoesNotWithdrawTheRequestOfACopyWithItsIdentity) {
  for (const char* wanted : {"another", "pod_uid_1"}) {
    record_.wanted = wanted;
    See();
  }
  EXPECT_FALSE(demand_.Replaces("", record_));
}

TEST_F(DemandRule, RemembersALimitedNumberOfExecs) {
  for (std::size_t i = 0; i <= Demand::kMaxExecs; ++i) {
    demand_.OnExec(std::to_string(i), Now());
  }
  for (std::size_t i = 1; i <= Demand::kMaxExecs; ++i) {
    EXPECT_TRUE(demand_.Requests(Now()));
    demand_.OnExecLeft(std::to_string(i), Now());
  }
  EXPECT_FALSE(demand_.Requests(Now()));
}

TEST_F(DemandRule, AClosedWatchLeavesNoDemandBehind) {
  demand_.OnWatch(true, Now());
  EXPECT_EQ(Requested(), "pod_uid_1");
  Poll(5);
  demand_.OnWatch(false, Now());
  EXPECT_EQ(Requested(), "");
  EXPECT_EQ(demand_.WithdrawsIn(Now()), milliseconds(500));
}

TEST_F(DemandRule, TheThirdPollBesideAnIdleHolderRequestsTheLease) {
  Poll(2);
  Renew();
  Pass(hours(1));
  demand_.OnPoll(Now());
  See();
  EXPECT_EQ(Requested(), "") << "the next renewal may report a poll";
  Renew();
  EXPECT_EQ(Requested(), "pod_uid_1");
  Poll(1);
  EXPECT_EQ(Requested(), "pod_uid_1");
  record_.activity = "7 idle 1";
  Renew();
  EXPECT_EQ(Requested(), "");
}

TEST_F(DemandRule, OnlyPollsWaitTwoMinutesForAHolderThatHasPolled) {
  record_.activity = "7 idle 10";
  Renew();
  Poll(17, seconds(7));
  EXPECT_EQ(Requested(), "");
  demand_.OnExec("a", Now());
  EXPECT_EQ(Requested(), "pod_uid_1 job");
  Pass(seconds(1));
  demand_.OnExecLeft("a", Now());
  Poll(3, seconds(3));
  EXPECT_EQ(Requested(), "pod_uid_1");
}

TEST_F(DemandRule, OnlyAPollInTheTermOrWorkUsesTheLease) {
  const Instant as_standby = Now();
  Pass(milliseconds(1));
  demand_.OnAcquired(Now());
  demand_.OnPollInTerm(as_standby);
  EXPECT_FALSE(demand_.used());
  demand_.OnPollInTerm(Now());
  EXPECT_TRUE(demand_.used());
  demand_.OnGivenUp();
  EXPECT_FALSE(demand_.used());
  demand_.OnWorkEnded(Now());
  EXPECT_TRUE(demand_.used());
  Renew();
  EXPECT_FALSE(demand_.used()) << "another pod holds";
}

TEST_F(DemandRule, ABurstOfPollsCountsOnce) {
  Poll(49, milliseconds(100));
  EXPECT_EQ(Requested(), "");
  Poll(2, milliseconds(100));
  EXPECT_EQ(Requested(), "pod_uid_1");
}

TEST_F(DemandRule, PollsDoNotCountAgainstAWorkingOrANewHolder) {
  Poll(3);
  record_.holder = "next";
  Renew();
  EXPECT_EQ(Requested(), "");
  for (const char* report : {"7 watch 0", "7 command 0"}) {
    record_.activity = report;
    Poll(5);
    EXPECT_EQ(Requested(), "");
  }
}

TEST_F(DemandRule, AHolderGivesWayOnceItsOwnDemandHasEnded) {
  record_.wanted = "standby";
  demand_.OnAcquired(Now());
  EXPECT_EQ(GivesWayIn(), seconds(5)) << "its application may be starting";
  demand_.OnExec("a", Now());
  EXPECT_EQ(GivesWayIn(), seconds(10));
  demand_.OnExecLeft("a", Now());
  EXPECT_EQ(GivesWayIn(), seconds(0));
  demand_.OnAcquired(Now());
  EXPECT_EQ(GivesWayIn(), seconds(0));
  Poll(4);
  EXPECT_EQ(GivesWayIn(), seconds(5));
  demand_.OnWatch(true, Now());
  EXPECT_EQ(GivesWayIn(), Duration::max());
}

TEST_F(DemandRule, AfterATermTheHolderKeepsTheLeaseUnlessItWasGivenUp) {
  record_.wanted = "standby";
  demand_.OnTermLeft(Now(), seconds(2));
  EXPECT_EQ(GivesWayIn(), seconds(5));
  EXPECT_TRUE(demand_.Needed(Now()));
  demand_.OnTermLeft(Now(), seconds(9));
  EXPECT_EQ(GivesWayIn(), seconds(9)) << "as after a poll";
  record_.wanted = JobRequest("standby");
  EXPECT_EQ(GivesWayIn(), seconds(5));
  demand_.OnGivenUp();
  EXPECT_EQ(GivesWayIn(), seconds(0));
}

TEST_F(DemandRule, AHolderThatGaveUpAssumesARequestIfNoneCanBeWritten) {
  const auto requested = [this] {
    return demand_.IsRequested(record_, seconds(3));
  };
  EXPECT_FALSE(requested());
  demand_.OnGivenUp();
  EXPECT_TRUE(requested());
  EXPECT_FALSE(demand_.IsRequested(record_, seconds(2)));
  demand_.OnTermLeft(Now(), seconds(2));
  EXPECT_FALSE(requested());
  demand_.OnGivenUp();
  demand_.OnAcquired(Now());
  EXPECT_FALSE(requested());
  record_.wanted = "standby";
  EXPECT_TRUE(requested());
}

TEST_F(DemandRule, OnlySeveralJobsWithoutABreakMakeAStreak) {
  JobStreak streak;
  const auto lasted_after = [&](Duration pause, Duration job) {
    Pass(pause);
    streak.OnStarted(Now(), /*is_run=*/false);
    Pass(job);
    streak.OnEnded(Now());
    return streak.Lasted(seconds(10), Now());
  };
  EXPECT_FALSE(lasted_after(seconds(0), seconds(30))) << "one job";
  EXPECT_FALSE(lasted_after(seconds(2), seconds(6))) << "after a break";
  EXPECT_FALSE(lasted_after(seconds(0), seconds(3)));
  EXPECT_TRUE(lasted_after(seconds(0), seconds(3)));
  Pass(seconds(11));
  EXPECT_FALSE(streak.Lasted(seconds(10), Now()));
}

TEST_F(DemandRule, AHolderThatOwesATurnGivesWayAlthoughItsJobsWait) {
  demand_.OnExec("next", Now());
  EXPECT_GT(demand_.GivesWayIn(record_, Now()), seconds(0));
  EXPECT_EQ(demand_.GivesWayIn(record_, Now(), true), seconds(0));
}

TEST_F(DemandRule, ADelayedReleaseDoesNotMakeATermIdle) {
  demand_.OnAcquired(Now());
  Pass(seconds(1));
  demand_.OnWorkEnded(Now());
  Pass(seconds(3));
  EXPECT_FALSE(demand_.WasBusy(Now(), seconds(1)));
  EXPECT_TRUE(demand_.WasBusy(Now(), seconds(2)));
}

TEST_F(DemandRule, AHolderThatNeverGivesWayAssumesNoRequest) {
  AuthorityOptions options = Yielding();
  options.step_aside_after = Duration::max();
  Demand demand(options);
  demand.OnGivenUp();
  EXPECT_FALSE(demand.IsRequested(record_, seconds(3)));
  EXPECT_EQ(demand.GivesWayIn(record_, Now()), Duration::max());
}

TEST_F(DemandRule, RegularPollsKeepTheLeaseFromReplicasButNotFromJobs) {
  record_.wanted = "standby";
  Poll(2, seconds(60));
  EXPECT_EQ(GivesWayIn(), seconds(90));
  record_.wanted = JobRequest("standby");
  EXPECT_EQ(GivesWayIn(), seconds(5));
}

TEST_F(DemandRule, OnlyTheGapBetweenTwoTermsIsAPause) {
  record_.wanted = "standby";
  for (int term = 0; term < 2; ++term) {
    Pass(seconds(40));
    demand_.OnWatch(true, Now());
    Pass(seconds(20));
    demand_.OnWatch(false, Now());
  }
  EXPECT_EQ(GivesWayIn(), seconds(60));
  demand_.OnGivenUp();
  EXPECT_EQ(GivesWayIn(), seconds(0));
}

TEST_F(DemandRule, AJobMarksItsRequestToAnIdleHolderWhileItWaits) {
  demand_.OnWatch(true, Now());
  demand_.OnExec("a", Now());
  record_.activity = "7 watch 0";
  EXPECT_EQ(Requested(), "pod_uid_1");
  record_.wanted = "standby";
  record_.activity = "7 idle 0";
  EXPECT_TRUE(demand_.Replaces(Requested(), record_));
  record_.wanted = Requested();
  demand_.OnRequestSent(record_.wanted);
  EXPECT_EQ(WhoWishes(record_.wanted), "pod_uid_1");
  record_.activity = "7 watch 1";
  EXPECT_FALSE(demand_.Replaces(Requested(), record_));
  demand_.OnExecLeft("a", Now());
  EXPECT_EQ(Requested(), "pod_uid_1");
  EXPECT_TRUE(demand_.Replaces(Requested(), record_));
  demand_.OnRequestSent(Requested());
  EXPECT_FALSE(demand_.Replaces(Requested(), record_)) << "a copy's mark";
}

TEST_F(DemandRule, TheTargetOfAHandOverGetsTimeToStart) {
  Poll(1);
  Pass(hours(1));
  record_.hand_over = "7 pod";
  See();
  record_.holder = "pod_uid_1";
  record_.wanted = "standby";
  Renew();
  demand_.OnAcquired(Now());
  EXPECT_EQ(GivesWayIn(), seconds(5));
}

TEST_F(DemandRule, AFreeLeaseGoesToTheRequesterThenToPodsThatPoll) {
  EXPECT_EQ(AcquireDelay(), seconds(1));
  Poll(1);
  Pass(hours(1));
  EXPECT_EQ(AcquireDelay(), seconds(0));
  record_.wanted = "standby";
  EXPECT_EQ(AcquireDelay(), seconds(1));
  Poll(2);
  Pass(hours(1));
  record_.holder = "";
  Renew();
  EXPECT_EQ(AcquireDelay(), seconds(0));
}

TEST_F(DemandRule, OnlyARequestOfThisProcessIsWithdrawn) {
  record_.wanted = "pod_uid_1";
  EXPECT_FALSE(demand_.Replaces("", record_));
  demand_.OnRequestSent(record_.wanted);
  EXPECT_TRUE(demand_.Replaces("", record_));
  record_.wanted = "standby";
  EXPECT_FALSE(demand_.Replaces("", record_));
}

TEST_F(DemandRule, TheTurnOfOthersEndsWhenOneHasHeldTheLease) {
  demand_.OnReleased(Now(), seconds(4));
  EXPECT_EQ(demand_.OthersTurnEndsIn(Now()), seconds(4));
  Renew();
  EXPECT_EQ(demand_.OthersTurnEndsIn(Now()), seconds(0));
}

TEST_F(DemandRule, OnlyTheHoldersOwnWellFormedReportCounts) {
  for (const char* text :
       {"", "7", "7 ", "7 busy 1", "77 command 1", " 7 idle"}) {
    record_.activity = text;
    EXPECT_EQ(ActivityOf(record_), Activity::kUnknown) << text;
  }
  Prng random(22);
  for (int i = 0; i < 1000; ++i) {
    const auto generation = static_cast<std::int64_t>(random.Next() >> 11U);
    const auto activity = static_cast<Activity>(1 + (random.Next() % 3));
    record_.activity = ActivityReport(generation, activity, random.Next());
    EXPECT_EQ(ActivityOf(record_), Activity::kUnknown);
    record_.generation = std::to_string(generation);
    EXPECT_EQ(ActivityOf(record_), activity) << record_.activity;
  }
  record_.holder = "client-go";
  EXPECT_EQ(ActivityOf(record_), Activity::kUnknown);
}

TEST_F(DemandRule, AHolderWasBusyUntilItHasIdledForAsLongAsItWorked) {
  demand_.OnAcquired(Now());
  Pass(seconds(2));
  now_.instant.boot += hours(1);  // A suspension is neither work nor idling.
  demand_.OnWorkEnded(Now());
  now_.instant.boot += hours(1);
  Pass(seconds(3));
  EXPECT_TRUE(demand_.WasBusy(Now(), /*delay=*/seconds(1)));
  Pass(Duration{1});
  EXPECT_FALSE(demand_.WasBusy(Now(), /*delay=*/seconds(1)));
}

TEST_F(DemandRule, ARequestThatFollowsARenewalIsStillOurs) {
  demand_.OnRequestSent(Yielding().identity);
  Renew();
  record_.wanted = Yielding().identity;
  See();
  EXPECT_TRUE(demand_.Replaces("", record_));
}

}  // namespace
}  // namespace tenure
