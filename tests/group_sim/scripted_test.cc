// Limits, refusals and rare orders of events, one at a time.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <cstddef>
#include <string>

#include "tests/group_sim/scene.h"

namespace tenure::group_sim {
namespace {

using testing::HasSubstr;
using Outcome = group::Reply::Outcome;
using Verb = group::Call::Verb;

group::Object RecordOf(const std::string& key, const std::string& holder) {
  group::Object record;
  record.name = GroupNames().Lock(key);
  record.holder = holder;
  record.seconds = 15;
  return record;
}

TEST(GroupLimits, OneCallerTooManyIsRefusedUntilOneLeaves) {
  Scene scene;
  Sidecar* const pod = scene.Joined({.times = {}, .rates = {}, .lock_rate = 0});
  for (std::size_t i = 0; i < group::kMaxCallers; ++i) {
    scene.Ask(pod, Verb::kLock, std::to_string(i) + ".");
  }
  const group::Reply refused = scene.Call(pod, Verb::kLock, "more");
  EXPECT_EQ(refused.outcome, Outcome::kLimit);
  EXPECT_THAT(refused.error, HasSubstr("1024"));
  scene.world().Run(2s);
  EXPECT_EQ(pod->stats().locks_held, 1024);
  scene.Call(pod, Verb::kUnlock, "0.");
  EXPECT_EQ(scene.Call(pod, Verb::kLock, "more").outcome, Outcome::kOk);
}

TEST(GroupLimits, AFullGroupRefusesNewLocks) {
  Scene scene;
  for (std::size_t i = 1; i < group::kMaxRecords; ++i) {
    scene.ByHand(group::Request::Verb::kCreate,
                 RecordOf(std::to_string(i), "other"));
  }
  Sidecar* const pod = scene.Joined();
  EXPECT_EQ(scene.Call(pod, Verb::kLock, "last").outcome, Outcome::kOk);
  const group::Reply refused = scene.Call(pod, Verb::kLock, "more");
  EXPECT_EQ(refused.outcome, Outcome::kLimit);
  EXPECT_THAT(refused.error, HasSubstr("10000"));
}

TEST(GroupLimits, TheRateAllowsABurstOfOneSecondAndDelaysNoUnlock) {
  Scene scene;
  Sidecar* const pod =
      scene.Joined({.times = {}, .rates = {}, .lock_rate = 10});
  for (int i = 0; i < 50; ++i) {
    scene.Ask(pod, Verb::kLock, std::to_string(i) + ".", Duration::max());
  }
  scene.world().Run(50ms);
  EXPECT_EQ(pod->stats().granted, 10);
  scene.Ask(pod, Verb::kUnlock, "0.");
  scene.world().Run(10ms);
  EXPECT_FALSE(scene.world().server.objects().contains("g.lock.0."));
  scene.world().Run(2s);
  EXPECT_EQ(pod->stats().granted, 30);
}

TEST(GroupRefusals, DenseLargeVersionsWouldRepeatGenerations) {
  Scene scene(Versions::kDense);
  const group::Reply reply = scene.Call(scene.Joined(), Verb::kLock, "a");
  EXPECT_EQ(reply.outcome, Outcome::kForbidden);
  EXPECT_THAT(reply.error, HasSubstr("2^52"));
  EXPECT_FALSE(scene.world().server.objects().contains("g.lock.a"));
}

TEST(GroupRefusals, AnEndlessWaitEndsWhenTheServerForbids) {
  Scene scene;
  Sidecar* const pod = scene.Joined();
  pod->link().faults().forbidden = 1h;
  const Scene::Place& reply = scene.Ask(pod, Verb::kLock, "a", Duration::max());
  scene.world().Run(5100ms);
  EXPECT_EQ(reply.value().outcome, Outcome::kForbidden);
}

TEST(GroupGrants, ALongQueryDoesNotLetItsGrantLapse) {
  Scene scene;
  Sidecar* const pod = scene.Joined({.times = {3, 2s, 500ms}, .rates = {}});
  scene.Call(pod, Verb::kLock, "a");
  scene.world().Run(1200ms);
  EXPECT_EQ(scene.Call(pod, Verb::kQuery, "a", 2s).outcome, Outcome::kOk);
}

TEST(GroupGrants, HoldAtLeastOutlastsThePodAndThenEnds) {
  Scene scene;
  Sidecar* const first = scene.Joined();
  Sidecar* const second = scene.Joined();
  scene.Call(first, Verb::kLock, "a", 0s, 60s);
  scene.Call(first, Verb::kUnlock, "a");
  first->Terminate();
  const group::Reply busy = scene.Call(second, Verb::kLock, "a", 59s);
  EXPECT_EQ(busy.outcome, Outcome::kBusy);
  EXPECT_TRUE(busy.blocker.kept_until);
  EXPECT_EQ(scene.Call(second, Verb::kLock, "a", 2s).outcome, Outcome::kOk);
}

TEST(GroupGrants, AHoldThatItsOwnerHasEndedIsOverOnASlowClockToo) {
  Scene scene;
  Sidecar* const owner = scene.Joined();
  Sidecar* const slow = scene.Joined();
  slow->clock().StepWall(scene.world().queue.now(), -60s);
  scene.Call(owner, Verb::kLock, "a", 0s, 2s);
  // Refused deletions make the owner mark the record as ended, and its latency
  // lets the other member delete it first.
  owner->link().faults().forbidden = scene.world().queue.now() + 5s;
  owner->link().faults().delay = 50ms;
  scene.Call(owner, Verb::kUnlock, "a");
  EXPECT_EQ(scene.Call(slow, Verb::kLock, "a", 20s).outcome, Outcome::kOk);
}

TEST(GroupGrants, ARecordDeletedByHandIsReportedLost) {
  Scene scene;
  Sidecar* const pod = scene.Joined();
  const group::Reply grant = scene.Call(pod, Verb::kLock, "a");
  // The guarantee ends here, as the manual says.
  scene.world().checker.OnStopped(grant.facts.grant);
  scene.ByHand(group::Request::Verb::kDelete, RecordOf("a", ""));
  EXPECT_EQ(scene.Call(pod, Verb::kQuery, "a", 1s).outcome, Outcome::kLost);
}

TEST(GroupExpiry, ADurationThatWasCorrectedDoesNotDelayIt) {
  Scene scene;
  Sidecar* const first = scene.Joined();
  Sidecar* const second = scene.Joined();
  scene.world().server.WithLease(
      first->lease(), [](sim::ApiServerModel* lease) {
        lease->EditByHand([](LeaseRecord* it) { it->duration_seconds = 3600; });
      });
  scene.world().Run(5s);
  ASSERT_EQ(scene.Call(first, Verb::kLock, "a").outcome, Outcome::kOk);
  first->Kill();
  EXPECT_EQ(scene.Call(second, Verb::kLock, "a", 18s).outcome, Outcome::kOk);
}

TEST(GroupExpiry, AKeepUntilInTheDistantPastKeepsNothing) {
  Scene scene;
  group::Object record = RecordOf("a", "gone");
  record.keep_until = WallTime{-std::chrono::years(300)};
  scene.ByHand(group::Request::Verb::kCreate, record);
  EXPECT_EQ(scene.Call(scene.Joined(), Verb::kLock, "a", 18s).outcome,
            Outcome::kOk);
}

TEST(GroupExpiry, ARecordThatCannotBeDecodedIsLeftAlone) {
  Scene scene;
  scene.ByHand(group::Request::Verb::kCreate, RecordOf("a", ""));
  const group::Reply reply = scene.Call(scene.Joined(), Verb::kLock, "a", 60s);
  EXPECT_EQ(reply.outcome, Outcome::kUncertain);
  EXPECT_THAT(reply.error, HasSubstr("cannot be decoded"));
}

}  // namespace
}  // namespace tenure::group_sim
