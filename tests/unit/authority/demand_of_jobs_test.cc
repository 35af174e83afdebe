// The demand of a Job that asks once.
#include <gtest/gtest.h>

#include <chrono>
#include <string>

#include "sidecar/core/authority/policy/job_mark.h"
#include "tests/unit/authority/demand_rule.h"

namespace tenure {
namespace {

using std::chrono::hours;
using std::chrono::seconds;

TEST_F(DemandRule, AJobThatAwaitsTheDecisionTakesOnlyAFreeLease) {
  AuthorityOptions options = Yielding();
  options.await_decision = true;
  demand_ = Demand(options);
  EXPECT_EQ(AcquireDelay(), seconds(0));
  record_.activity = "7 idle 1";
  Poll(2);
  Pass(hours(1));
  EXPECT_EQ(Requested(), "");
  record_.wanted = "standby";
  EXPECT_EQ(AcquireDelay(), seconds(1));
}

TEST_F(DemandRule, AJobThatWasToldHeldKeepsTheLeaseUntilItLeaves) {
  AuthorityOptions options = Yielding();
  record_.holder = options.identity;
  record_.wanted = "standby job";
  for (const bool job : {false, true}) {
    options.await_decision = job;
    demand_ = Demand(options);
    Renew();
    demand_.OnToldHeld();
    Pass(hours(1));
    EXPECT_EQ(demand_.GivesWayIn(record_, Now(), /*owes_turn=*/true),
              job ? Duration::max() : seconds(0));
  }
  demand_.OnGivenUp();
  EXPECT_EQ(GivesWayIn(), seconds(0));
  demand_.OnToldHeld();
  record_.holder = "other";
  Renew();
  EXPECT_EQ(Requested(), "");
}

TEST_F(DemandRule, AJobThatStartsOvertakesOneThatIsStuck) {
  record_.activity = "7 idle 0 stuck job=last-night";
  Renew();
  EXPECT_EQ(Requested(), "");
  EXPECT_FALSE(demand_.IsStuck(Now()));
  AuthorityOptions options = Yielding();
  options.await_decision = true;
  demand_ = Demand(options);
  Renew();
  EXPECT_EQ(Requested(), options.identity);
  Pass(hours(1));
  EXPECT_EQ(Requested(), options.identity) << "it has only waited";
  for (const std::string& holder : {options.identity, std::string("other")}) {
    record_.holder = holder;
    Renew();
    Pass(seconds(30));
  }
  EXPECT_TRUE(demand_.IsStuck(Now()));
  EXPECT_EQ(Requested(), "");
  Poll(1);
  EXPECT_FALSE(demand_.IsStuck(Now()));
}

TEST_F(DemandRule, AJobOvertakesAnyPodThatLeavesTheLeaseUnusedForAMinute) {
  AuthorityOptions options = Yielding();
  options.await_decision = true;
  demand_ = Demand(options);
  record_.activity = "7 idle 0 job=other";
  Renew();
  Pass(seconds(59));
  Renew();
  EXPECT_EQ(Requested(), "");
  Pass(seconds(1));
  Renew();
  EXPECT_EQ(Requested(), options.identity);
}

TEST_F(DemandRule, PollsAwaitTheEndOfARoundOnlyBesideAnIdleHolder) {
  for (const std::string activity : {"7 idle 1", ""}) {
    demand_ = Demand(Yielding());
    record_.activity = activity;
    Renew();
    Poll(3, seconds(3));
    EXPECT_EQ(Requested().empty(), activity == "7 idle 1") << activity;
  }
}

TEST(JobMark, TellsOtherPodsTheHoldersJobAndWhetherItIsStuck) {
  AuthorityOptions options = Yielding();
  options.await_decision = true;
  options.job = "report";
  AuthorityBench holder(options);
  holder.Acquire();
  EXPECT_TRUE(holder.core.Snapshot().holder_of_own_job);
  EXPECT_FALSE(holder.core.Snapshot().holder_stuck);
  holder.RunAnswering(seconds(65));
  EXPECT_TRUE(holder.core.Snapshot().holder_stuck);
  EXPECT_FALSE(HolderIsOfJob(*holder.server.lease(), "port"));
  LeaseRecord taken = *holder.server.lease();
  taken.holder = "an elector that keeps our annotations";
  EXPECT_FALSE(HolderIsOfJob(taken, "report"));

  // A refused try is no answer to work on.
  holder.Step(Asked{holder.now.instant, true, Duration{0}});
  EXPECT_STREQ(holder.core.Snapshot().holder_activity, "idle");
  holder.Step(Asked{holder.now.instant, true});
  EXPECT_STREQ(holder.core.Snapshot().holder_activity, "watch");
}

TEST(JobMark, SaysStuckAsSoonAsTheHoldersPodIsStopping) {
  AuthorityOptions options = Yielding();
  options.await_decision = true;
  AuthorityBench holder(options);
  holder.Acquire();
  holder.RunAnswering(seconds(5));
  EXPECT_FALSE(holder.core.Snapshot().holder_stuck);
  holder.Step(PodStopping{});
  holder.RunAnswering(seconds(5));
  EXPECT_TRUE(holder.core.Snapshot().holder_stuck);
}

}  // namespace
}  // namespace tenure
