// Runs under a lease: what the routes ask the main loop, and what callers get.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <optional>
#include <string>
#include <vector>

#include "sidecar/core/status/run_step.h"
#include "tests/unit/server/term_scene.h"

namespace tenure::server {
namespace {

using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;

TEST_F(TermRoutes, ARunIsNotToldToStop) {
  const std::string grant = Begin("term?run=bill-1");
  scene_.Publish(MustStopSince(seconds(0)));
  EXPECT_EQ(scene_.Ask("grant?wait=1s&" + grant).Result(), "");
  EXPECT_EQ(scene_.Ask("grant?" + grant).body["draining"], false);
}

TEST_F(TermRoutes, OnlyAQueryTellsATermToStop) {
  scene_.LoopStalls();
  const GrantCaller& caller = scene_.Ask("term");
  scene_.Publish(MustStopSince(seconds(0)));
  scene_.LoopResumes();
  EXPECT_EQ(caller.body["draining"], false);
  EXPECT_EQ(scene_.Ask("grant?wait=1s&" + caller.Grant()).body["draining"],
            true);
}

TEST_F(TermRoutes, ARunThatMayBeDoneOrIsUnderWayDoesNotStart) {
  scene_.Publish(WithRunLine(Held(41), "bill-1"));
  EXPECT_EQ(scene_.Ask("term?run=bill-1").Result(), "409 done");
  scene_.Publish(WithRunLine(Held(41), "bill::1"));
  EXPECT_EQ(scene_.Ask("term?run=bill::1").Result(), "400");
  scene_.Publish(WithRunLine(Held(41), "mark bill-9"));
  EXPECT_EQ(scene_.Ask("term?run=bill-1").Result(), "400");
  AuthoritySnapshot busy = Held(41);
  busy.runs_under_way = {"bill-1"};
  scene_.Publish(busy);
  EXPECT_EQ(scene_.Ask("term?run=bill-1").Result(), "409 busy");
  EXPECT_THAT(scene_.TakeLoopRequests(), IsEmpty());
}

TEST_F(TermRoutes, ASuccessfulRunIsRecordedBeforeItIsDone) {
  const std::string unlock = "unlock?code=0&" + Begin("term?run=bill-1");
  scene_.LoopStalls();
  const GrantCaller& caller = scene_.Ask(unlock);
  EXPECT_EQ(scene_.Ask(unlock).Result(), "409 lost");
  scene_.Publish(Held(42));
  scene_.Publish(Standby("", 0));
  scene_.LoopResumes();
  EXPECT_THAT(scene_.TakeLoopRequests(), ElementsAre("record 41"));
  scene_.Publish(Held(42));
  EXPECT_EQ(caller.Result(), "");
  scene_.Publish(WithRunLine(Held(42), "bill-1"));
  EXPECT_EQ(caller.body["recorded"], true);
  EXPECT_THAT(scene_.TakeLoopRequests(), ElementsAre("record 42", "done 41"));
}

TEST_F(TermRoutes, RecordingGoesOnAfterTheUnlockHasTimedOut) {
  const std::string grant = Begin("term?run=bill-1");
  scene_.LoopRefuses(ErrorCode::kUnavailable);
  const GrantCaller& caller = scene_.Ask("unlock?code=0&" + grant);
  scene_.LoopRefuses(std::nullopt);
  scene_.SetNow(milliseconds(50));
  EXPECT_THAT(scene_.TakeLoopRequests(), ElementsAre("record 41", "record 41"));
  scene_.SetNow(milliseconds(29'999));
  EXPECT_EQ(caller.Result(), "");
  scene_.SetNow(seconds(30));
  EXPECT_EQ(caller.Result(), "503 unrecorded");
  RenewAt(seconds(38));
  scene_.Publish(HeldSince(seconds(38), 42));
  EXPECT_THAT(scene_.TakeLoopRequests(), ElementsAre("record 42"));
  scene_.SetNow(seconds(75));
  EXPECT_THAT(scene_.TakeLoopRequests(), ElementsAre("done 41"));
}

TEST_F(TermRoutes, ARepeatedUnlockWaitsForTheRestOfTheRecording) {
  const std::string unlock = "unlock?code=0&" + Begin("term?run=bill-1");
  for (const int now : {30, 60, 75}) {
    const GrantCaller& caller = scene_.Ask(unlock);
    EXPECT_EQ(caller.Result(), "");
    scene_.SetNow(seconds(now));
    EXPECT_EQ(caller.Result(), "503 unrecorded");
    EXPECT_EQ(caller.body.value("recording", false), now < 75);
  }
}

TEST_F(TermRoutes, ARunIsRecordedOnlyIfItSucceededWithinItsTerm) {
  EXPECT_EQ(scene_.Ask("unlock?" + Begin("term?run=bill-1")).Result(), "200");
  EXPECT_THAT(scene_.TakeLoopRequests(), ElementsAre("done 41 code 1"));
  const std::string grant = Begin("term?run=bill-1");
  scene_.Publish(Held(42));
  EXPECT_EQ(scene_.Ask("unlock?code=0&" + grant).Result(), "409 lost");
  EXPECT_THAT(scene_.TakeLoopRequests(), ElementsAre("done 41"));
}

TEST_F(TermRoutes, ARunStaysRegisteredForTheTakeOverWaitAfterItsTerm) {
  Begin("term?run=bill-1&bind=true");
  scene_.Publish(Standby("other", 42));
  scene_.TakeKeepAlives();
  scene_.SetNow(milliseconds(15'149));
  EXPECT_EQ(scene_.TakeKeepAlives(), 1);
  EXPECT_THAT(scene_.TakeLoopRequests(), IsEmpty());
  scene_.SetNow(milliseconds(15'150));
  EXPECT_THAT(scene_.TakeLoopRequests(), ElementsAre("done 41 code 137"));
}

TEST_F(TermRoutes, ARunThatAnotherPodHasCompletedTooIsReported) {
  const GrantCaller& caller =
      scene_.Ask("unlock?code=0&" + Begin("term?run=r1"));
  scene_.Publish(WithRunLine(HeldSince(seconds(0)), "r1 now other 0"));
  EXPECT_EQ(caller.Result(), "409 repeated");
  EXPECT_THAT(caller.body.value("error", ""), HasSubstr("other"));
}

TEST_F(TermRoutes, ARunThatThisPodHasRecordedIsNoRepeat) {
  AuthoritySnapshot snapshot = HeldSince(seconds(0));
  snapshot.identity = "me";
  const GrantCaller& caller =
      scene_.Ask("unlock?code=0&" + Begin("term?run=r1"));
  scene_.Publish(WithRunLine(snapshot, "r1 now me 0"));
  EXPECT_EQ(caller.Result(), "200");
}

TEST_F(TermRoutes, NoRunStartsWhileRenewalsFail) {
  AuthoritySnapshot failing = HeldSince(seconds(0));
  failing.server_error = "no route to host";
  scene_.Publish(failing);
  EXPECT_EQ(scene_.Ask("term").Result(), "200");
  EXPECT_EQ(scene_.Ask("term?run=r1").Result(), "503 uncertain");
  const GrantCaller& waiting = scene_.Ask("term?run=r1&wait=1m");
  EXPECT_EQ(waiting.Result(), "");
  RenewAt(seconds(1));
  EXPECT_EQ(waiting.Result(), "200");
}

TEST_F(TermRoutes, ASilentBoundRunLapsesOnlyIfItAskedOrNeverQueried) {
  const std::string stays = Begin("term?run=r1&bind=true");
  scene_.headers.AddCustomField("Tenure-Lapse", "unconfirmed");
  const std::string frozen = Begin("term?run=r2&bind=true");
  const std::string confirmed = Begin("term?run=r3&bind=true");
  scene_.Ask("grant?" + confirmed);
  scene_.headers.AddCustomField("Tenure-Lapse", "yes");
  const std::string lapses = Begin("term?run=r4&bind=true");
  scene_.Ask("grant?" + lapses);
  for (const int now : {8, 16, 17}) RenewAt(seconds(now));
  for (const std::string& grant : {stays, confirmed}) {
    EXPECT_EQ(scene_.Ask("grant?" + grant).Result(), "200");
  }
  for (const std::string& grant : {frozen, lapses}) {
    EXPECT_EQ(scene_.Ask("grant?" + grant).Result(), "409 lost");
  }
}

TEST_F(TermRoutes, ARunGetsNoTimeFromALaterTerm) {
  const std::string grant = Begin("term?run=bill-1");
  scene_.Publish(Held(42));
  EXPECT_EQ(scene_.Ask("grant?" + grant).Result(), "409 lost");
  EXPECT_THAT(scene_.TakeLoopRequests(), IsEmpty());  // It stays registered.
}

TEST(RunSteps, TheLogGetsTheStartOfARunAndItsOutcome) {
  const auto logged = [](const char* code, const AuthoritySnapshot& at_end) {
    std::vector<std::string> steps;
    LocalServerOptions options;
    options.on_run_step = [&steps](const status::RunStep& step) {
      const bool ended = step.kind == status::RunStep::Kind::kEnded;
      steps.push_back(ended ? step.outcome : step.id);
    };
    GrantScene scene(options);
    scene.Publish(Held(41));
    const std::string grant = scene.Ask("term?run=bill-1").Grant();
    scene.Publish(at_end);
    scene.Ask("unlock?" + grant + code);
    scene.Publish(WithRunLine(at_end, "bill-1"));
    return steps;
  };
  EXPECT_THAT(logged("&code=0", Held(41)), ElementsAre("bill-1", "succeeded"));
  EXPECT_THAT(logged("&code=3", Held(41)), ElementsAre("bill-1", "failed"));
  EXPECT_THAT(logged("", Held(41)), ElementsAre("bill-1", "abandoned"));
  EXPECT_THAT(logged("&code=0", Held(42)), ElementsAre("bill-1", "lost"));
}

}  // namespace
}  // namespace tenure::server
