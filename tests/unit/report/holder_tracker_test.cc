#include "sidecar/daemon/report/holder_tracker.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <chrono>
#include <string>

namespace tenure::report {
namespace {

using testing::HasSubstr;
using testing::StrEq;
using State = TenureStatus::State;
using Kind = Transition::Kind;

Moment AtSecond(std::int64_t seconds) {
  const std::chrono::seconds time(seconds);
  return {{time, time}, {std::chrono::seconds(1'800'000'000) + time}};
}

Transition Change(Kind kind, std::int64_t generation,
                  const std::string& reason = "") {
  Transition transition;
  transition.kind = kind;
  transition.generation = generation;
  transition.reason = reason;
  return transition;
}

class HolderTrackerTest : public testing::Test {
 protected:
  HolderUpdate On(const Transition& transition, std::int64_t seconds) {
    return tracker_.OnTransition(transition, snapshot_, AtSecond(seconds));
  }
  void Hold(std::int64_t generation) {
    snapshot_.term.emplace().generation = generation;
    snapshot_.term->sent = AtSecond(10);
    On(Change(Kind::kAcquired, generation), 10);
  }
  HolderUpdate Renew(std::int64_t seconds) {
    snapshot_.term->sent = AtSecond(seconds);
    return tracker_.OnRenewal(snapshot_);
  }

  AuthoritySnapshot snapshot_;
  HolderTracker tracker_{"billing", "pod-a"};
};

TEST_F(HolderTrackerTest, ATermThatBeginsNamesThePodTheGenerationAndTheTime) {
  const HolderUpdate update = On(Change(Kind::kAcquired, 42), 10);
  ASSERT_TRUE(update.status && update.event);
  EXPECT_EQ(update.status->holder, "pod-a");
  EXPECT_EQ(update.status->generation, 42);
  EXPECT_EQ(update.status->state, State::kAcquired);
  EXPECT_EQ(update.status->since, AtSecond(10).wall);
  EXPECT_THAT(update.event->reason, StrEq("LeaseAcquired"));
  EXPECT_FALSE(update.event->warning);
  EXPECT_EQ(update.event->note, "pod-a took the lease billing, generation 42");
  EXPECT_EQ(update.holds, true);
}

TEST_F(HolderTrackerTest, ALostTermNamesNobodyAndSaysWhy) {
  Hold(42);
  const HolderUpdate update = On(Change(Kind::kLost, 42, "expired"), 30);
  ASSERT_TRUE(update.status && update.event);
  EXPECT_EQ(update.status->holder, "");
  EXPECT_EQ(update.status->generation, 42);
  EXPECT_EQ(update.status->state, State::kLost);
  EXPECT_EQ(update.status->since, AtSecond(30).wall);
  EXPECT_TRUE(update.event->warning);
  EXPECT_THAT(update.event->note, HasSubstr("no renewal was acknowledged"));
  EXPECT_EQ(update.holds, false);
}

TEST_F(HolderTrackerTest, EachReasonOfALossIsASentence) {
  for (const char* reason : {"expired", "conflict", "emptied", "deleted",
                             "recreated", "generation", "copied", "floor"}) {
    HolderTracker update("billing", "pod-a");
    const HolderUpdate lost = update.OnTransition(
        Change(Kind::kLost, 42, reason), snapshot_, AtSecond(1));
    ASSERT_TRUE(lost.event);
    EXPECT_THAT(lost.event->note, HasSubstr("generation 42: "));
    EXPECT_FALSE(lost.event->note.ends_with(std::string(": ") + reason));
  }
}

TEST_F(HolderTrackerTest, AReleaseIsToldOnlyOnceItIsAcknowledged) {
  Hold(42);
  const HolderUpdate ending = On(Change(Kind::kReleasing, 42, "released"), 20);
  EXPECT_FALSE(ending.status || ending.event);
  EXPECT_EQ(ending.holds, false);  // no traffic from here on
  const HolderUpdate released = On(Change(Kind::kReleased, 42), 21);
  ASSERT_TRUE(released.status && released.event);
  EXPECT_EQ(released.status->state, State::kReleased);
  EXPECT_THAT(released.event->reason, StrEq("LeaseReleased"));
}

TEST_F(HolderTrackerTest, DoubtIsToldOfATermAndEndsWithTheTimeItBeganAt) {
  Hold(42);
  const HolderUpdate doubt = On(Change(Kind::kUncertain, 42, "renewBy"), 25);
  ASSERT_TRUE(doubt.status && doubt.event);
  EXPECT_EQ(doubt.status->state, State::kUncertain);
  EXPECT_EQ(doubt.status->holder, "pod-a");
  EXPECT_EQ(doubt.status->since, AtSecond(25).wall);
  const HolderUpdate again = On(Change(Kind::kCertain, 42, "held"), 28);
  ASSERT_TRUE(again.status);
  EXPECT_EQ(again.status->state, State::kAcquired);
  EXPECT_EQ(again.status->since, AtSecond(10).wall);
  EXPECT_EQ(again.status->changed, AtSecond(28).wall);
  EXPECT_FALSE(again.holds);
}

TEST_F(HolderTrackerTest, TheDoubtsOfAStandbyAreNoNews) {
  for (const Kind kind : {Kind::kUncertain, Kind::kCertain, Kind::kDraining,
                          Kind::kFinished, Kind::kWatchDenied, Kind::kWarned}) {
    const HolderUpdate update = On(Change(kind, 0), 5);
    EXPECT_FALSE(update.status || update.event || update.holds ||
                 update.cancels_status);
  }
}

TEST_F(HolderTrackerTest, WhoWaitsIsToldOnceForEachChange) {
  Hold(42);
  snapshot_.identity = "pod-a_1_2";
  EXPECT_FALSE(tracker_.OnRenewal(snapshot_).status);
  snapshot_.wanted_by = "pod-b_9d1_77aa";
  const HolderUpdate waits = tracker_.OnRenewal(snapshot_);
  ASSERT_TRUE(waits.status);
  EXPECT_EQ(waits.status->waiting, "pod-b");
  EXPECT_EQ(waits.status->since, AtSecond(10).wall);
  EXPECT_FALSE(tracker_.OnRenewal(snapshot_).status);
  snapshot_.wanted_by = snapshot_.identity;  // its own wish of before
  ASSERT_TRUE(tracker_.OnRenewal(snapshot_).status);
  On(Change(Kind::kLost, 42, "expired"), 30);
  snapshot_.wanted_by = "pod-b_9d1_77aa";
  EXPECT_FALSE(tracker_.OnRenewal(snapshot_).status);
}

TEST_F(HolderTrackerTest, AHolderIsSeenRarelyAndUpToItsLastRenewal) {
  Hold(42);
  const std::int64_t next =
      10 + HolderTracker::kSeenEvery / std::chrono::seconds(1);
  for (std::int64_t at = 12; at < next; at += 2) {
    EXPECT_FALSE(Renew(at).status) << at;
  }
  const HolderUpdate seen = Renew(next);
  ASSERT_TRUE(seen.status);
  EXPECT_EQ(seen.status->seen, AtSecond(next).wall);
  EXPECT_EQ(seen.status->since, AtSecond(10).wall);
  EXPECT_FALSE(seen.event);
  EXPECT_FALSE(Renew(next + 2).status);
  // One that cannot renew was not seen since.
  const HolderUpdate doubt =
      On(Change(Kind::kUncertain, 42, "renewBy"), next + 12);
  EXPECT_EQ(doubt.status->seen, AtSecond(next + 2).wall);
}

TEST_F(HolderTrackerTest, AnotherHolderOvertakesWhatWasNotSent) {
  Transition seen = Change(Kind::kHolderObserved, 43);
  seen.holder = "pod-b_1_2";
  const HolderUpdate update = On(seen, 50);
  EXPECT_TRUE(update.cancels_status);
  EXPECT_FALSE(update.status || update.event);
}

TEST_F(HolderTrackerTest, AStandbyTellsOfAFreeLeaseOnlyIfNobodyFollows) {
  EXPECT_FALSE(On(Change(Kind::kHolderObserved, 0), 1).status);
  Transition seen = Change(Kind::kHolderObserved, 43);
  seen.holder = "pod-b_1_2";
  On(seen, 50);
  const HolderUpdate update = On(Change(Kind::kHolderObserved, 0), 60);
  ASSERT_TRUE(update.status);
  EXPECT_EQ(update.status->state, State::kReleased);
  EXPECT_EQ(update.status->generation, 43);
  EXPECT_EQ(update.status->holder, "");
  EXPECT_EQ(update.status_delay, HolderTracker::kFreeFor);
  EXPECT_FALSE(update.event);
}

TEST_F(HolderTrackerTest, ARefusalSaysWhatIsInTheWay) {
  Transition refused = Change(Kind::kRefused, 0, "forbidden");
  refused.message = "RBAC forbids the verb update";
  const HolderUpdate update = On(refused, 5);
  ASSERT_TRUE(update.event);
  EXPECT_THAT(update.event->reason, StrEq("AcquisitionRefused"));
  EXPECT_EQ(
      update.event->note,
      "pod-a cannot take the lease billing: RBAC forbids the verb update");
}

TEST_F(HolderTrackerTest, EventsAreLimitedAndBeginAgainTenMinutesLater) {
  int told = 0;
  for (int i = 0; i < 3 * HolderTracker::kMostEvents; ++i) {
    const HolderUpdate update =
        On(Change(Kind::kLost, 42 + i, "expired"), 10 + i);
    EXPECT_TRUE(update.status);  // the newest state is told always
    if (update.event) ++told;
  }
  EXPECT_EQ(told, HolderTracker::kMostEvents);
  EXPECT_TRUE(On(Change(Kind::kLost, 99, "expired"), 700).event);
}

}  // namespace
}  // namespace tenure::report
