// --await-decision: the rule, and what it changes in the responses.
#include "sidecar/daemon/server/decision.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <utility>
#include <vector>

#include "tests/unit/server/scene.h"

namespace tenure::server {
namespace {

AuthoritySnapshot BehindLiveHolder() {
  AuthoritySnapshot snapshot = Standby("pod-b", 12);
  snapshot.saw_holder_write = true;
  return snapshot;
}

bool DecidedWith(const std::vector<AuthoritySnapshot>& snapshots,
                 LeaseSetPolicy policy = LeaseSetPolicy::kAll,
                 Duration after = seconds(1),
                 Duration waited = Duration::max()) {
  std::vector<LeaseView> leases;
  leases.reserve(snapshots.size());
  for (const AuthoritySnapshot& one : snapshots) leases.push_back({"a", &one});
  BoardView view;
  view.leases = leases;
  view.lease_set = policy;
  view.now = At(after);
  return IsDecided(view, waited);
}

TEST(JobDecision, NeedsATermALiveRivalOrAPause) {
  AuthoritySnapshot paused = Standby("", 0);
  paused.paused = "maintenance";
  AuthoritySnapshot own = BehindLiveHolder();
  own.holder = own.identity;
  EXPECT_TRUE(DecidedWith({Held(41)}));
  EXPECT_TRUE(DecidedWith({BehindLiveHolder()}));
  EXPECT_TRUE(DecidedWith({paused}));
  EXPECT_FALSE(DecidedWith({own}));
  EXPECT_FALSE(DecidedWith({Unsettled()}));
  EXPECT_FALSE(DecidedWith({Standby("", 0)}));
  EXPECT_FALSE(DecidedWith({Standby("pod-b", 12)}));
  EXPECT_FALSE(
      DecidedWith({BehindLiveHolder()}, LeaseSetPolicy::kAll, seconds(15)));
}

TEST(JobDecision, OfSeveralLeasesTheFirstMissingOneCounts) {
  EXPECT_TRUE(DecidedWith({BehindLiveHolder(), Standby("", 0)}));
  EXPECT_TRUE(DecidedWith({Held(41), BehindLiveHolder()}));
  EXPECT_FALSE(DecidedWith({Held(41), Standby("", 0)}));
  EXPECT_FALSE(DecidedWith({Standby("", 0), BehindLiveHolder()}));
}

TEST(JobDecision, OneSlotMustBeHeldOrAllTaken) {
  const LeaseSetPolicy slots = LeaseSetPolicy::kAny;
  EXPECT_TRUE(DecidedWith({Standby("", 0), Held(41)}, slots));
  EXPECT_TRUE(DecidedWith({BehindLiveHolder(), BehindLiveHolder()}, slots));
  EXPECT_FALSE(DecidedWith({BehindLiveHolder(), Standby("", 0)}, slots));
}

TEST(JobDecision, TheWaitEndsInTimeButTheAnswerStaysUncertain) {
  Scene scene;
  scene.options().decision_timeout = seconds(6);
  scene.Start();
  scene.Publish(Standby("pod-b", 12));
  EXPECT_EQ(StatusOf(scene.Probe().Get("/decidedz")), 503);
  scene.SetNow(seconds(6));
  EXPECT_EQ(StatusOf(scene.Probe().Get("/decidedz")), 200);
  EXPECT_FALSE(scene.board().TakeAsked(0).has_value());
  EXPECT_EQ(StatusOf(scene.Status().Get("/v1/generation")), 503);
  EXPECT_THAT(
      scene.Status().Get("/v1/generation",
                         "Host: localhost\r\nAccept: application/json\r\n"),
      testing::HasSubstr(R"("certainty":"uncertain")"));
}

TEST(JobDecision, ALongWaitEndsEarlyIfTheLeaseIsOutOfReach) {
  Scene scene;
  scene.options().decision_timeout = std::chrono::hours(1);
  scene.Start();
  scene.SetNow(seconds(15));
  EXPECT_EQ(StatusOf(scene.Probe().Get("/decidedz")), 200);
  AuthoritySnapshot waiting = Standby("", 0);
  scene.Publish(waiting);
  EXPECT_EQ(StatusOf(scene.Probe().Get("/decidedz")), 503);
  waiting.refusal = "forbidden";
  scene.Publish(waiting);
  EXPECT_EQ(StatusOf(scene.Probe().Get("/decidedz")), 200);
}

TEST(JobDecision, ALaterQueryGets409OnlyForALiveRival) {
  Scene scene;
  scene.options().decision_timeout = seconds(6);
  scene.Start();
  scene.Publish(BehindLiveHolder());
  scene.SetNow(seconds(3));
  EXPECT_EQ(StatusOf(scene.Probe().Get("/decidedz")), 200);
  scene.Publish(Standby("", 0));
  EXPECT_EQ(StatusOf(scene.Status().Get("/v1/generation")), 503);
  scene.Publish(BehindLiveHolder());
  EXPECT_EQ(StatusOf(scene.Status().Get("/v1/generation")), 409);
  scene.Publish(Standby("", 0));
  EXPECT_EQ(StatusOf(scene.Status().Get("/v1/generation")), 503);
}

TEST(JobDecision, OnlyARenewalAfterTheTimeForAStopHookEndsTheWait) {
  for (const auto& [lease, hook] :
       {std::pair{60, seconds(3)}, std::pair{15, seconds(3)},
        std::pair{2, seconds(1)}}) {
    Scene scene;
    scene.options().decision_timeout = seconds(2 * lease);
    scene.Start();
    scene.SetNow(seconds(3));
    AuthoritySnapshot seen = BehindLiveHolder();
    seen.lease_duration_seconds = lease;
    seen.holder_alive_at = At(hook - milliseconds(1)).instant;
    scene.Publish(seen);
    EXPECT_EQ(StatusOf(scene.Probe().Get("/decidedz")), 503) << lease;
    seen.holder_alive_at = At(hook).instant;
    scene.Publish(seen);
    EXPECT_EQ(StatusOf(scene.Probe().Get("/decidedz")), 200) << lease;
  }
}

TEST(JobDecision, AnEarlyRenewalDelaysNeitherAHeldSlotNorAPause) {
  const auto decided = [](const std::vector<AuthoritySnapshot>& slots) {
    return DecidedWith(slots, LeaseSetPolicy::kAny, seconds(1), seconds(1));
  };
  AuthoritySnapshot paused = BehindLiveHolder();
  paused.paused = "maintenance";
  EXPECT_FALSE(decided({BehindLiveHolder()}));
  EXPECT_TRUE(decided({BehindLiveHolder(), Held(41)}));
  EXPECT_TRUE(decided({paused}));
}

TEST(JobDecision, APodOfTheSameJobOrOneThatNeverStartedIsNoRival) {
  AuthoritySnapshot evicted = BehindLiveHolder();
  evicted.holder_of_own_job = true;
  AuthoritySnapshot stuck = BehindLiveHolder();
  stuck.holder_stuck = true;
  EXPECT_FALSE(DecidedWith({evicted}));
  AuthoritySnapshot starting = BehindLiveHolder();
  starting.holder_unused = true;
  EXPECT_FALSE(DecidedWith({stuck}));
  EXPECT_FALSE(DecidedWith({starting}));
}

TEST(JobDecision, TheWaitForAHolderThatStartsOrStopsEndsAfterFiveMinutes) {
  Scene scene;
  scene.options().decision_timeout = seconds(6);
  scene.Start();
  AuthoritySnapshot stopping = BehindLiveHolder();
  stopping.holder_stuck = true;
  scene.Publish(stopping);
  EXPECT_THAT(scene.Probe().Get("/decidedz"),
              testing::HasSubstr("the holder is starting or stopping"));
  scene.Publish(Standby("", 0));
  scene.SetNow(seconds(299));
  EXPECT_EQ(StatusOf(scene.Probe().Get("/decidedz")), 503);
  scene.SetNow(seconds(300));
  EXPECT_EQ(StatusOf(scene.Probe().Get("/decidedz")), 200);
}

TEST(JobDecision, OtherPodsNeitherWaitNorGetAnotherAnswer) {
  Scene scene;
  scene.Start();
  scene.Publish(Standby("", 0));
  EXPECT_EQ(StatusOf(scene.Probe().Get("/decidedz")), 200);
  EXPECT_EQ(StatusOf(scene.Status().Get("/v1/generation")), 409);
}

}  // namespace
}  // namespace tenure::server
