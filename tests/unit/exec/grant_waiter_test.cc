#include "sidecar/exec/group/grant_waiter.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <chrono>
#include <csignal>
#include <string>

#include "tests/unit/exec/boot_instant.h"

namespace tenure::exec {
namespace {

using std::chrono::milliseconds;
using std::chrono::seconds;
using testing::HasSubstr;

constexpr int kWaitsOn = -1;

GrantResponse Refusal(int status, const std::string& reason) {
  GrantResponse response;
  response.status = status;
  response.responded = status != 0;
  response.reason = reason;
  response.error = "because";
  return response;
}

// Its sidecar has just renewed.
GrantResponse BusyElsewhere() {
  GrantResponse response = Refusal(409, "busy");
  response.holder = "pod-b";
  response.holder_silent = Duration{0};
  response.lapse = seconds(15);
  return response;
}

// Its work has not ended.
GrantResponse KeptFor(Duration rest) {
  GrantResponse response = BusyElsewhere();
  response.kept = true;
  response.provisional = rest;
  return response;
}

GrantResponse ProofIn(Duration time) {
  GrantResponse response = Refusal(503, "uncertain");
  response.proof = time;
  return response;
}

class GrantWaiterTest : public testing::Test {
 protected:
  GrantWaiter& waiter() {
    if (!waiter_) waiter_.emplace(options_, "lock k", At(Duration{0}));
    return *waiter_;
  }

  int CodeAt(Duration time) {
    const auto end = waiter().Decide(At(time));
    return end ? end->exit_code : kWaitsOn;
  }

  // The exit code after `response` to a request at `time`.
  int CodeAfter(GrantResponse response, Duration time) {
    waiter().TakeRequest(At(time));
    response.asked = At(time);
    waiter().OnRefusal(response, At(time));
    return CodeAt(time);
  }

  WaiterOptions options_;
  std::optional<GrantWaiter> waiter_;
};

TEST_F(GrantWaiterTest, TriesFirstAndThenKeepsItsPlaceInOneRequest) {
  EXPECT_EQ(waiter().TakeRequest(At(seconds(0))), Duration{0});
  EXPECT_EQ(waiter().TakeRequest(At(seconds(0))), std::nullopt);
  waiter().OnRefusal(BusyElsewhere(), At(seconds(0)));
  EXPECT_EQ(waiter().TakeRequest(At(seconds(0))), Duration::max());
  EXPECT_EQ(waiter().TakeLine(At(seconds(1))),
            "waiting for lock k: held by pod-b");
  EXPECT_EQ(CodeAt(seconds(100000)), kWaitsOn);
}

TEST_F(GrantWaiterTest, TheSidecarGetsTimeToEndTheWaitItself) {
  options_.timeout = seconds(10);
  options_.not_obtained = 3;
  CodeAfter(BusyElsewhere(), seconds(1));
  EXPECT_EQ(waiter().TakeRequest(At(seconds(1))), seconds(9));
  EXPECT_EQ(CodeAt(seconds(10)), kWaitsOn);
  EXPECT_EQ(CodeAt(seconds(11)), 3);
}

TEST_F(GrantWaiterTest, ATimeoutOf0IsOneTryOfASidecarThatAnswers) {
  options_.timeout = Duration{0};
  EXPECT_EQ(CodeAfter(Refusal(0, ""), seconds(0)), kWaitsOn);
  EXPECT_EQ(CodeAfter(BusyElsewhere(), seconds(1)), 75);
}

TEST_F(GrantWaiterTest, ATimeoutOf0RepeatsItsTryWhileAProofIsUnderWay) {
  options_.timeout = Duration{0};
  EXPECT_EQ(CodeAfter(ProofIn(seconds(12)), seconds(5)), kWaitsOn);
  EXPECT_EQ(waiter().TakeRequest(At(seconds(6))), Duration{0});
  EXPECT_EQ(CodeAfter(ProofIn(seconds(1)), seconds(16)), kWaitsOn);
  EXPECT_EQ(CodeAfter(Refusal(503, "uncertain"), seconds(21)), kWaitsOn);
  EXPECT_EQ(CodeAt(seconds(22)), 75);
}

TEST_F(GrantWaiterTest, ATimeoutOf0EndsWhenTheSilentHolderRenews) {
  options_.timeout = Duration{0};
  CodeAfter(ProofIn(seconds(12)), seconds(5));
  EXPECT_EQ(CodeAfter(BusyElsewhere(), seconds(6)), 75);
}

TEST_F(GrantWaiterTest, ATryOfASidecarThatStartedLateGetsItsFullTime) {
  options_.timeout = Duration{0};
  CodeAfter(Refusal(0, ""), seconds(0));
  EXPECT_EQ(waiter().TakeRequest(At(seconds(4))), Duration{0});
  EXPECT_EQ(CodeAt(seconds(9)), kWaitsOn);
  EXPECT_EQ(CodeAt(seconds(10)), 69);
}

TEST_F(GrantWaiterTest, AnotherTimeoutDoesNotStayForTheProof) {
  options_.timeout = seconds(8);
  options_.skip_if_held = true;
  CodeAfter(ProofIn(seconds(12)), seconds(5));
  EXPECT_EQ(waiter().TakeRequest(At(seconds(6))), seconds(2));
  EXPECT_EQ(CodeAt(seconds(9)), 75);
  EXPECT_THAT(waiter().Decide(At(seconds(9)))->message,
              HasSubstr("longer --timeout"));
}

TEST_F(GrantWaiterTest, EachUncertainResponseDoublesTheWaitUpToALimit) {
  options_.skip_if_held = true;
  Duration now{0};
  for (const int wait : {0, 10, 20, 40, 80, 160, 160}) {
    EXPECT_EQ(waiter().TakeRequest(At(now)), seconds(wait));
    GrantResponse uncertain = Refusal(503, "uncertain");
    uncertain.asked = At(now);
    now += seconds(wait + 5);
    waiter().OnRefusal(uncertain, At(now));
  }
  EXPECT_EQ(CodeAt(now), kWaitsOn);
}

TEST_F(GrantWaiterTest, SaysTheCauseOnceItIsKnownAndThenEveryMinute) {
  EXPECT_EQ(waiter().TakeLine(At(seconds(1))),
            "waiting for lock k: the sidecar has not answered yet");
  CodeAfter(Refusal(503, "uncertain"), seconds(5));
  EXPECT_EQ(waiter().TakeLine(At(seconds(5))),
            "still waiting after 5 s for lock k: because");
  CodeAfter(Refusal(503, "uncertain"), seconds(15));
  EXPECT_EQ(waiter().TakeLine(At(seconds(64))), std::nullopt);
  EXPECT_NE(waiter().TakeLine(At(seconds(65))), std::nullopt);
}

TEST(GrantWaiter, OutwaitsADenialIfItHasBeenServedBefore) {
  WaiterOptions options;
  options.outwaits_denial = true;
  GrantWaiter waiter(options, "shards", Instant{});
  waiter.OnRefusal(Refusal(503, "forbidden"), Instant{});
  EXPECT_FALSE(waiter.Decide(Instant{seconds(1000), seconds(1000)}));
}

TEST_F(GrantWaiterTest, GivesUpOnASilentSidecarAndOnAMissingPermission) {
  EXPECT_EQ(CodeAfter(Refusal(0, ""), seconds(0)), kWaitsOn);
  EXPECT_EQ(CodeAt(seconds(30)), 69);
  EXPECT_EQ(CodeAfter(Refusal(503, "forbidden"), seconds(20)), kWaitsOn);
  EXPECT_EQ(CodeAt(seconds(49)), kWaitsOn);
  EXPECT_EQ(CodeAt(seconds(50)), 77);
  EXPECT_EQ(CodeAfter(Refusal(503, "uncertain"), seconds(49)), kWaitsOn);
  EXPECT_EQ(CodeAt(seconds(1000)), kWaitsOn);
}

TEST_F(GrantWaiterTest, AnotherSocketIsNamed) {
  EXPECT_EQ(CodeAfter(Refusal(404, ""), seconds(0)), 64);
  EXPECT_THAT(waiter().Decide(At(seconds(0)))->message,
              HasSubstr("not a control socket"));
}

TEST_F(GrantWaiterTest, ARecordedRunIsSkippedUnlessItsIdIsAmbiguous) {
  options_.once = "day:7";
  EXPECT_EQ(CodeAfter(Refusal(409, "done"), seconds(0)), 0);
  waiter_.reset();
  options_.once_doubt = "it may be another";
  EXPECT_EQ(CodeAfter(Refusal(409, "done"), seconds(0)), 64);
}

TEST_F(GrantWaiterTest, ASignalEndsTheWait) {
  waiter().OnSignal(SIGTERM);
  EXPECT_EQ(waiter().TakeRequest(At(seconds(0))), std::nullopt);
  EXPECT_EQ(CodeAt(seconds(0)), 143);
}

TEST_F(GrantWaiterTest, SkipsOnlyAfterADeadApplicationsGrantWouldHaveLapsed) {
  options_.skip_if_held = true;
  EXPECT_EQ(CodeAfter(BusyElsewhere(), seconds(19)), kWaitsOn);
  EXPECT_EQ(CodeAfter(BusyElsewhere(), seconds(20)), 0);
}

TEST_F(GrantWaiterTest, OneLaterRenewalIsEnoughForAWatchedHolder) {
  options_.skip_if_held = true;
  GrantResponse watched = BusyElsewhere();
  watched.watched = true;
  watched.holder_silent = seconds(1);
  EXPECT_EQ(CodeAfter(watched, seconds(0)), kWaitsOn);
  EXPECT_EQ(waiter().TakeRequest(At(seconds(0))), seconds(2));
  EXPECT_EQ(CodeAfter(watched, seconds(3)), kWaitsOn);
  EXPECT_EQ(CodeAfter(watched, seconds(4)), 0);
}

TEST_F(GrantWaiterTest, ATimeoutOf0OutlastsAWatchedHolderWhosePodHasDied) {
  options_.skip_if_held = true;
  options_.timeout = Duration{0};
  GrantResponse dead = BusyElsewhere();
  dead.watched = true;
  dead.holder_silent.reset();
  EXPECT_EQ(CodeAfter(dead, seconds(8)), kWaitsOn);
}

TEST_F(GrantWaiterTest, NeverSkipsWithoutASignOfLife) {
  options_.skip_if_held = true;
  GrantResponse dead = BusyElsewhere();
  dead.holder_silent = seconds(99);
  EXPECT_EQ(CodeAfter(dead, seconds(100)), kWaitsOn);
  dead.holder_silent.reset();
  EXPECT_EQ(CodeAfter(dead, seconds(101)), kWaitsOn);
  GrantResponse unknown = BusyElsewhere();
  unknown.lapse.reset();
  EXPECT_EQ(CodeAfter(unknown, seconds(102)), kWaitsOn);
}

TEST_F(GrantWaiterTest, InThisPodTheHolderMustHaveAskedSinceTheStart) {
  options_.skip_if_held = true;
  GrantResponse here = BusyElsewhere();
  here.caller_silent = milliseconds(1001);
  EXPECT_EQ(CodeAfter(here, seconds(3)), kWaitsOn);
  EXPECT_EQ(CodeAfter(here, seconds(4)), 0);
}

TEST_F(GrantWaiterTest, SkipsForAKeptRecordUnlessItMayBeItsOwn) {
  options_.skip_if_held = true;
  GrantResponse kept = Refusal(409, "busy");
  kept.kept = true;
  EXPECT_EQ(CodeAfter(kept, seconds(0)), 0);
  waiter_.reset();
  waiter().OnGivenBack(At(seconds(0)));
  EXPECT_EQ(CodeAfter(kept, seconds(60)), kWaitsOn);
}

TEST_F(GrantWaiterTest, AHoldOfUnfinishedWorkNeedsALivingHolder) {
  options_.skip_if_held = true;
  EXPECT_EQ(CodeAfter(KeptFor(seconds(99)), seconds(0)), kWaitsOn);
  EXPECT_EQ(waiter().TakeRequest(At(milliseconds(999))), std::nullopt);
  EXPECT_EQ(waiter().TakeRequest(At(seconds(1))), Duration{0});
  EXPECT_EQ(CodeAfter(KeptFor(seconds(80)), seconds(19)), kWaitsOn);
  EXPECT_EQ(CodeAfter(KeptFor(seconds(79)), seconds(20)), 0);
}

TEST_F(GrantWaiterTest, ADuplicateWaitsForNeitherTheEndOfAHoldNorAFailure) {
  options_.skip_if_held = true;
  EXPECT_EQ(CodeAfter(KeptFor(seconds(6)), seconds(0)), kWaitsOn);
  EXPECT_EQ(CodeAfter(KeptFor(seconds(5)), seconds(1)), 0);
  waiter_.reset();
  options_.timeout = seconds(3);
  EXPECT_EQ(CodeAfter(KeptFor(seconds(99)), seconds(2)), kWaitsOn);
  EXPECT_EQ(CodeAt(seconds(3)), 0);
}

TEST_F(GrantWaiterTest, ATimeoutBeforeTheProofIsNoSkip) {
  options_.skip_if_held = true;
  options_.timeout = seconds(5);
  EXPECT_EQ(CodeAfter(BusyElsewhere(), seconds(5)), 75);
  EXPECT_THAT(waiter().Decide(At(seconds(5)))->message,
              HasSubstr("longer --timeout"));
}

}  // namespace
}  // namespace tenure::exec
