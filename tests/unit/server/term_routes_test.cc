// Terms: what the routes ask the main loop, and what callers get.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <optional>
#include <string>

#include "tests/unit/server/term_scene.h"

namespace tenure::server {
namespace {

using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;

TEST_F(TermRoutes, ATermGetsTimeOnlyOnceTheCoreHasRegisteredIt) {
  scene_.LoopStalls();
  const GrantCaller& caller = scene_.Ask("term");
  scene_.SetNow(seconds(1));
  EXPECT_EQ(caller.Result(), "");
  scene_.LoopResumes();
  EXPECT_EQ(caller.body["generation"], "41");
  EXPECT_EQ(caller.body["holder"], "pod-a_uid_1");
  EXPECT_EQ(caller.body["lease"], "demo");
  EXPECT_EQ(caller.body["remainingMs"]["toValidUntil"], 9000);
  EXPECT_TRUE(scene_.HasDemand());
  EXPECT_EQ(scene_.Ask("unlock?code=0&" + caller.Grant()).Result(), "200");
  EXPECT_THAT(scene_.TakeLoopRequests(),
              ElementsAre("open 41", "close 41 keep"));
  EXPECT_FALSE(scene_.HasDemand());
  EXPECT_EQ(scene_.Ask("grant?" + caller.Grant()).Result(), "409 lost");
  EXPECT_EQ(scene_.Ask("unlock?code=0&" + caller.Grant()).Result(), "200");
}

TEST_F(TermRoutes, TheThirdFailureInARowGivesTheLeaseUp) {
  for (const auto& [code, keeps] :
       {std::pair{"1", true}, std::pair{"1", true}, std::pair{"1", false},
        std::pair{"1", false}, std::pair{"0", true}, std::pair{"1", true}}) {
    scene_.Ask("unlock?" + Begin("term") + "&code=" + code);
    EXPECT_EQ(scene_.TakeLoopRequests().at(0).ends_with(" keep"), keeps);
  }
}

TEST_F(TermRoutes, FailuresCountAnewAfterAnotherPodHasStoppedWaiting) {
  AuthoritySnapshot wanted = Held(41);
  wanted.wanted_by = "other";
  const auto fails_and_keeps = [this] {
    scene_.Ask("unlock?code=1&" + Begin("term"));
    return scene_.TakeLoopRequests().at(0).ends_with(" keep");
  };
  for (int tick = 0; tick < 4; ++tick) {
    EXPECT_TRUE(fails_and_keeps()) << tick;
    scene_.Publish(wanted);
    scene_.Publish(Held(41));
  }
  scene_.Publish(wanted);
  for (const bool keeps : {true, true, false}) {
    EXPECT_EQ(fails_and_keeps(), keeps);
  }
}

TEST_F(TermRoutes, ARepeatedWaitIsNoTimeout) {
  scene_.Ask("unlock?" + Begin("term?wait=5s"));
  EXPECT_TRUE(scene_.LastTermHadTimeout());
  scene_.headers.AddCustomField("Tenure-Wait", "repeated");
  scene_.Ask("unlock?" + Begin("term?wait=5s"));
  EXPECT_FALSE(scene_.LastTermHadTimeout());
}

TEST_F(TermRoutes, AReleaseIsNoFailure) {
  for (int i = 0; i < 3; ++i)
    scene_.Ask("unlock?release=true&" + Begin("term"));
  scene_.Ask("unlock?code=1&" + Begin("term"));
  EXPECT_THAT(scene_.TakeLoopRequests(), ElementsAre("close 41 code 1 keep"));
}

TEST_F(TermRoutes, ARegistrationForATermThatEndedMeanwhileIsUndone) {
  for (const bool reacquired : {false, true}) {
    scene_.Publish(HeldSince(seconds(0)));
    scene_.LoopStalls();
    const GrantCaller& caller = scene_.Ask("term?wait=forever");
    scene_.Publish(reacquired ? Held(42) : Standby("other", 1));
    scene_.LoopResumes();
    scene_.Publish(Held(42));
    EXPECT_EQ(caller.body["generation"], "42");
    EXPECT_THAT(scene_.TakeLoopRequests(),
                ElementsAre("open 41", "close 41", "open 42"));
    scene_.Ask("unlock?" + caller.Grant());
    scene_.TakeLoopRequests();
  }
}

TEST_F(TermRoutes, ATryWithoutTheLeaseIsAPollAndAWaitIsDemand) {
  scene_.Publish(Standby("other", 7));
  EXPECT_EQ(scene_.Ask("term").Result(), "409 standby");
  EXPECT_TRUE(scene_.WasPolled());
  scene_.Publish(Unsettled());
  const GrantCaller& waiter = scene_.Ask("term?wait=5ms");
  EXPECT_TRUE(scene_.HasDemand());
  scene_.SetNowAndAwait(milliseconds(5), waiter);
  EXPECT_EQ(waiter.Result(), "503 uncertain");
  EXPECT_FALSE(scene_.HasDemand());
  EXPECT_FALSE(scene_.WasPolled());
}

TEST_F(TermRoutes, NoTermBeginsWhileClientsMustStop) {
  scene_.Publish(MustStopSince(seconds(0)));
  EXPECT_THAT(scene_.Ask("term").body.value("error", ""), HasSubstr("paused"));
  EXPECT_THAT(scene_.TakeLoopRequests(), IsEmpty());
}

TEST_F(TermRoutes, ARefusedRegistrationIsRetriedAfterAPause) {
  scene_.LoopRefuses(ErrorCode::kConflict);
  EXPECT_EQ(scene_.Ask("term").body["error"], "the loop refuses");
  const GrantCaller& waiter = scene_.Ask("term?wait=1s");
  scene_.LoopRefuses(std::nullopt);
  scene_.SetNow(milliseconds(49));
  EXPECT_THAT(scene_.TakeLoopRequests(), ElementsAre("open 41", "open 41"));
  scene_.SetNowAndAwait(milliseconds(50), waiter);
  EXPECT_EQ(waiter.Result(), "200");
}

TEST_F(TermRoutes, ATermThatTheLoopMayStillOpenIsClosed) {
  scene_.LoopRefuses(ErrorCode::kDeadlineExceeded);
  scene_.Ask("term");
  scene_.Ask("term?run=bill-1");
  EXPECT_THAT(scene_.TakeLoopRequests(),
              ElementsAre("open 41", "close 41", "work 41"));
}

TEST_F(TermRoutes, AnUnlockIsRepeatedUntilTheLoopHasTakenIt) {
  const std::string grant = Begin("term");
  scene_.LoopRefuses(ErrorCode::kUnavailable);
  const GrantCaller& unlock = scene_.Ask("unlock?code=0&" + grant);
  EXPECT_EQ(scene_.Ask("unlock?" + grant).Result(), "200");
  scene_.LoopRefuses(std::nullopt);
  EXPECT_EQ(unlock.Result(), "");
  scene_.SetNow(milliseconds(50));
  EXPECT_EQ(unlock.Result(), "200");
  EXPECT_THAT(scene_.TakeLoopRequests(),
              ElementsAre("close 41 keep", "close 41 keep"));
}

TEST_F(TermRoutes, ACallerThatLeavesDuringItsRegistrationIsUnregistered) {
  scene_.LoopStalls();
  scene_.HangUp(&scene_.Ask("term?run=bill-1"));
  scene_.LoopResumes();
  EXPECT_THAT(scene_.TakeLoopRequests(), ElementsAre("work 41", "done 41"));
}

TEST_F(TermRoutes, AQueryWaitsForNewsOrItsTime) {
  const std::string query = "grant?wait=2s&" + Begin("term");
  const GrantCaller& first = scene_.Ask(query);
  scene_.SetNow(milliseconds(1999));
  EXPECT_EQ(first.Result(), "");
  scene_.SetNowAndAwait(seconds(2), first);
  EXPECT_EQ(first.Result(), "200");
  const GrantCaller& second = scene_.Ask(query);
  scene_.Publish(HeldSince(seconds(2)));
  EXPECT_EQ(second.body["remainingMs"]["toRenewBy"], 10'000);
  scene_.SetNow(seconds(12));
  EXPECT_EQ(scene_.Ask(query).Result(), "503 uncertain");
}

TEST_F(TermRoutes, AGrantIsLostWithItsTerm) {
  for (const bool reacquired : {false, true}) {
    scene_.Publish(HeldSince(seconds(0)));
    const GrantCaller& query = scene_.Ask("grant?wait=2s&" + Begin("term"));
    scene_.Publish(reacquired ? Held(42) : Standby("other", 42));
    EXPECT_EQ(query.Result(), "409 lost");
    EXPECT_THAT(scene_.TakeLoopRequests(), ElementsAre(HasSubstr("close 41")));
  }
}

TEST_F(TermRoutes, AnUnboundTermLapsesAfterTheTakeOverWait) {
  Begin("term");
  RenewAt(milliseconds(15'149));
  EXPECT_THAT(scene_.TakeLoopRequests(), IsEmpty());
  scene_.SetNow(milliseconds(15'150));
  EXPECT_THAT(scene_.TakeLoopRequests(), ElementsAre("close 41 code 137"));
}

TEST_F(TermRoutes, ABoundTermLastsUntilItsConnectionEnds) {
  GrantCaller& caller = scene_.Ask("term?bind=true");
  RenewAt(seconds(100));
  EXPECT_THAT(scene_.TakeLoopRequests(), ElementsAre("open 41"));
  scene_.HangUp(&caller);
  EXPECT_THAT(scene_.TakeLoopRequests(), ElementsAre("close 41 code 137"));
}

TEST_F(TermRoutes, AnUnlockWithReleaseFreesTheLeaseOnlyOfATerm) {
  scene_.Ask("unlock?release=true&code=0&" + Begin("term"));
  EXPECT_THAT(scene_.TakeLoopRequests(), ElementsAre("close 41"));
  scene_.Ask("unlock?code=137&" + Begin("term"));
  EXPECT_THAT(scene_.TakeLoopRequests(), ElementsAre("close 41 code 137"));
  scene_.Ask("unlock?release=true&code=0&" + Begin("term?run=bill-1"));
  EXPECT_THAT(scene_.TakeLoopRequests(), ElementsAre("record 41"));
}

TEST(TermLapse, ASilentBoundTermLosesItsDemandAndEndsWhenTheLeaseIsWanted) {
  for (const std::string by : {"pod", "operator", "shutdown"}) {
    GrantScene scene;
    scene.headers.AddCustomField("Tenure-Lapse", "yes");
    scene.Publish(Held(41));
    scene.Ask("term?bind=true");
    scene.TakeLoopRequests();
    AuthoritySnapshot snapshot = HeldSince(seconds(15));
    scene.Publish(snapshot);
    scene.SetNow(milliseconds(15'149));
    EXPECT_TRUE(scene.HasDemand());
    scene.SetNow(milliseconds(15'150));
    EXPECT_FALSE(scene.HasDemand());
    EXPECT_THAT(scene.TakeLoopRequests(), IsEmpty());
    snapshot.wanted_by = by == "pod" ? "other" : "";
    snapshot.clients_must_stop = by == "operator";
    snapshot.draining = by == "shutdown";
    scene.Publish(snapshot);
    EXPECT_THAT(scene.TakeLoopRequests(), ElementsAre("close 41 code 137"));
  }
}

TEST_F(TermRoutes, ASilentTermThatWasToldToStopDoesNotLapse) {
  scene_.headers.AddCustomField("Tenure-Lapse", "yes");
  const std::string grant = Begin("term?bind=true");
  scene_.Publish(MustStopSince(seconds(0)));
  scene_.Ask("grant?" + grant);
  scene_.Publish(MustStopSince(seconds(44)));
  scene_.SetNow(seconds(44));
  EXPECT_THAT(scene_.TakeLoopRequests(), IsEmpty());
}

TEST_F(TermRoutes, ARefusalNeverQuotesAGenerationThatWasAcquiredMeanwhile) {
  scene_.Publish(Standby("other", 7));
  const GrantCaller& caller = scene_.Ask("term?wait=1h");
  scene_.PublishAtNextClockRead(HeldSince(seconds(3600)));
  scene_.SetNow(seconds(3600));
  EXPECT_EQ(caller.body["error"], "standby");
}

TEST_F(TermRoutes, ARunThatNeverBeganIsNotRecorded) {
  scene_.Publish(Standby("other", 7));
  scene_.Ask("term?run=bill-1&wait=forever");
  EXPECT_EQ(
      scene_.Ask("unlock?code=0&grant=" + scene_.LastGrantOfLoop()).Result(),
      "409 lost");
  scene_.Publish(Held(41));
  EXPECT_THAT(scene_.TakeLoopRequests(), IsEmpty());
}

TEST_F(TermRoutes, ATermThatMustStopHasTheHandOverTimeout) {
  const std::string grant = Begin("term?bind=true");
  scene_.Publish(MustStopSince(seconds(0)));
  EXPECT_EQ(scene_.Ask("grant?wait=2s&" + grant).body["draining"], true);
  EXPECT_EQ(scene_.Ask("grant?wait=2s&" + grant).Result(), "");
  for (int now = 4; now <= 596; now += 4) {
    scene_.Publish(MustStopSince(seconds(now)));
    scene_.SetNow(seconds(now));
    EXPECT_EQ(scene_.Ask("grant?" + grant).body["remainingMs"]["toRenewBy"],
              now < 590 ? 10'000 : (600 - now) * 1000);
  }
  EXPECT_THAT(scene_.TakeLoopRequests(), IsEmpty());
  scene_.SetNow(seconds(600));
  EXPECT_THAT(scene_.TakeLoopRequests(), ElementsAre(HasSubstr("close 41")));
}

TEST(TermDrain, TimeThatWasPromisedOutlastsTheHandOverTimeout) {
  LocalServerOptions options;
  options.hand_over_timeout = seconds(1);
  GrantScene scene(options);
  scene.Publish(Held(41));
  const std::string query = "grant?" + scene.Ask("term").Grant();
  scene.Publish(MustStopSince(seconds(0)));
  EXPECT_EQ(scene.Ask(query).body["remainingMs"]["toRenewBy"], 1000);
  scene.SetNow(milliseconds(9999));
  EXPECT_EQ(scene.Ask(query).Result(), "409 lost");
  EXPECT_THAT(scene.TakeLoopRequests(), ElementsAre("open 41"));
  scene.SetNow(seconds(10));
  EXPECT_THAT(scene.TakeLoopRequests(), ElementsAre(HasSubstr("close 41")));
}

TEST(TermLimits, EachListenerHas1024Terms) {
  GrantScene scene(LocalServerOptions{});
  scene.Publish(Held(41));
  for (int i = 1; i < 1024; ++i) scene.Ask("term");
  EXPECT_EQ(scene.Ask("term").Result(), "200");
  EXPECT_EQ(scene.Ask("term").Result(), "503 limit");
  EXPECT_EQ(scene.Ask("term", Surface::kStatusUnix).Result(), "200");
}

TEST(TermSlots, ATermTakesTheSlotThatIsHeldAndARunIsRefused) {
  LocalServerOptions options;
  options.lease_set = LeaseSetPolicy::kAny;
  GrantScene scene(options, {"slot-0", "slot-1"});
  const GrantCaller& caller = scene.Ask("term?wait=forever");
  EXPECT_TRUE(scene.HasDemand(0));
  scene.Publish(Held(41), 1);
  EXPECT_EQ(caller.body["lease"], "slot-1");
  EXPECT_EQ(scene.Ask("term?run=bill-1").Result(), "400");
  scene.Ask("unlock?" + caller.Grant());
  EXPECT_FALSE(scene.HasDemand(0) || scene.HasDemand(1));
}

}  // namespace
}  // namespace tenure::server
