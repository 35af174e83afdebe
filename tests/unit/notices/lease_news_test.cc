#include "sidecar/notices/lease_news.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <chrono>
#include <string>

namespace tenure::notices {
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

class LeaseNewsTest : public testing::Test {
 protected:
  News On(const Transition& transition, std::int64_t seconds) {
    return news_.OnTransition(transition, snapshot_, AtSecond(seconds));
  }
  void Hold(std::int64_t generation) {
    snapshot_.term.emplace().generation = generation;
    snapshot_.term->sent = AtSecond(10);
    On(Change(Kind::kAcquired, generation), 10);
  }
  News Renew(std::int64_t seconds) {
    snapshot_.term->sent = AtSecond(seconds);
    return news_.OnRenewal(snapshot_);
  }

  AuthoritySnapshot snapshot_;
  LeaseNews news_{"billing", "pod-a"};
};

TEST_F(LeaseNewsTest, ATermThatBeginsNamesThePodTheGenerationAndTheTime) {
  const News news = On(Change(Kind::kAcquired, 42), 10);
  ASSERT_TRUE(news.status && news.event);
  EXPECT_EQ(news.status->holder, "pod-a");
  EXPECT_EQ(news.status->generation, 42);
  EXPECT_EQ(news.status->state, State::kAcquired);
  EXPECT_EQ(news.status->since, AtSecond(10).wall);
  EXPECT_THAT(news.event->reason, StrEq("LeaseAcquired"));
  EXPECT_FALSE(news.event->warning);
  EXPECT_EQ(news.event->note, "pod-a took the lease billing, generation 42");
  EXPECT_EQ(news.holds, true);
}

TEST_F(LeaseNewsTest, ALostTermNamesNobodyAndSaysWhy) {
  Hold(42);
  const News news = On(Change(Kind::kLost, 42, "expired"), 30);
  ASSERT_TRUE(news.status && news.event);
  EXPECT_EQ(news.status->holder, "");
  EXPECT_EQ(news.status->generation, 42);
  EXPECT_EQ(news.status->state, State::kLost);
  EXPECT_EQ(news.status->since, AtSecond(30).wall);
  EXPECT_TRUE(news.event->warning);
  EXPECT_THAT(news.event->note, HasSubstr("no renewal was acknowledged"));
  EXPECT_EQ(news.holds, false);
}

TEST_F(LeaseNewsTest, EachReasonOfALossIsASentence) {
  for (const char* reason : {"expired", "conflict", "emptied", "deleted",
                             "recreated", "generation", "copied", "floor"}) {
    LeaseNews news("billing", "pod-a");
    const News lost = news.OnTransition(Change(Kind::kLost, 42, reason),
                                        snapshot_, AtSecond(1));
    ASSERT_TRUE(lost.event);
    EXPECT_THAT(lost.event->note, HasSubstr("generation 42: "));
    EXPECT_FALSE(lost.event->note.ends_with(std::string(": ") + reason));
  }
}

TEST_F(LeaseNewsTest, AReleaseIsToldOnlyOnceItIsAcknowledged) {
  Hold(42);
  const News ending = On(Change(Kind::kReleasing, 42, "released"), 20);
  EXPECT_FALSE(ending.status || ending.event);
  EXPECT_EQ(ending.holds, false);  // no traffic from here on
  const News released = On(Change(Kind::kReleased, 42), 21);
  ASSERT_TRUE(released.status && released.event);
  EXPECT_EQ(released.status->state, State::kReleased);
  EXPECT_THAT(released.event->reason, StrEq("LeaseReleased"));
}

TEST_F(LeaseNewsTest, DoubtIsToldOfATermAndEndsWithTheTimeItBeganAt) {
  Hold(42);
  const News doubt = On(Change(Kind::kUncertain, 42, "renewBy"), 25);
  ASSERT_TRUE(doubt.status && doubt.event);
  EXPECT_EQ(doubt.status->state, State::kUncertain);
  EXPECT_EQ(doubt.status->holder, "pod-a");
  EXPECT_EQ(doubt.status->since, AtSecond(25).wall);
  const News again = On(Change(Kind::kCertain, 42, "held"), 28);
  ASSERT_TRUE(again.status);
  EXPECT_EQ(again.status->state, State::kAcquired);
  EXPECT_EQ(again.status->since, AtSecond(10).wall);
  EXPECT_EQ(again.status->changed, AtSecond(28).wall);
  EXPECT_FALSE(again.holds);
}

TEST_F(LeaseNewsTest, TheDoubtsOfAStandbyAreNoNews) {
  for (const Kind kind : {Kind::kUncertain, Kind::kCertain, Kind::kDraining,
                          Kind::kFinished, Kind::kWatchDenied, Kind::kWarned}) {
    const News news = On(Change(kind, 0), 5);
    EXPECT_FALSE(news.status || news.event || news.holds || news.overtaken);
  }
}

TEST_F(LeaseNewsTest, WhoWaitsIsToldOnceForEachChange) {
  Hold(42);
  snapshot_.identity = "pod-a_1_2";
  EXPECT_FALSE(news_.OnRenewal(snapshot_).status);
  snapshot_.wanted_by = "pod-b_9d1_77aa";
  const News waits = news_.OnRenewal(snapshot_);
  ASSERT_TRUE(waits.status);
  EXPECT_EQ(waits.status->waiting, "pod-b");
  EXPECT_EQ(waits.status->since, AtSecond(10).wall);
  EXPECT_FALSE(news_.OnRenewal(snapshot_).status);
  snapshot_.wanted_by = snapshot_.identity;  // its own wish of before
  ASSERT_TRUE(news_.OnRenewal(snapshot_).status);
  On(Change(Kind::kLost, 42, "expired"), 30);
  snapshot_.wanted_by = "pod-b_9d1_77aa";
  EXPECT_FALSE(news_.OnRenewal(snapshot_).status);
}

TEST_F(LeaseNewsTest, AHolderIsSeenRarelyAndUpToItsLastRenewal) {
  Hold(42);
  const std::int64_t next =
      10 + LeaseNews::kSeenEvery / std::chrono::seconds(1);
  for (std::int64_t at = 12; at < next; at += 2) {
    EXPECT_FALSE(Renew(at).status) << at;
  }
  const News seen = Renew(next);
  ASSERT_TRUE(seen.status);
  EXPECT_EQ(seen.status->seen, AtSecond(next).wall);
  EXPECT_EQ(seen.status->since, AtSecond(10).wall);
  EXPECT_FALSE(seen.event);
  EXPECT_FALSE(Renew(next + 2).status);
  // One that cannot renew was not seen since.
  const News doubt = On(Change(Kind::kUncertain, 42, "renewBy"), next + 12);
  EXPECT_EQ(doubt.status->seen, AtSecond(next + 2).wall);
}

TEST_F(LeaseNewsTest, AnotherHolderOvertakesWhatWasNotSent) {
  Transition seen = Change(Kind::kHolderObserved, 43);
  seen.holder = "pod-b_1_2";
  const News news = On(seen, 50);
  EXPECT_TRUE(news.overtaken);
  EXPECT_FALSE(news.status || news.event);
}

TEST_F(LeaseNewsTest, AStandbyTellsOfAFreeLeaseOnlyIfNobodyFollows) {
  EXPECT_FALSE(On(Change(Kind::kHolderObserved, 0), 1).status);
  Transition seen = Change(Kind::kHolderObserved, 43);
  seen.holder = "pod-b_1_2";
  On(seen, 50);
  const News news = On(Change(Kind::kHolderObserved, 0), 60);
  ASSERT_TRUE(news.status);
  EXPECT_EQ(news.status->state, State::kReleased);
  EXPECT_EQ(news.status->generation, 43);
  EXPECT_EQ(news.status->holder, "");
  EXPECT_EQ(news.status_in, LeaseNews::kFreeFor);
  EXPECT_FALSE(news.event);
}

TEST_F(LeaseNewsTest, ARefusalSaysWhatIsInTheWay) {
  Transition refused = Change(Kind::kRefused, 0, "forbidden");
  refused.message = "RBAC forbids the verb update";
  const News news = On(refused, 5);
  ASSERT_TRUE(news.event);
  EXPECT_THAT(news.event->reason, StrEq("AcquisitionRefused"));
  EXPECT_EQ(
      news.event->note,
      "pod-a cannot take the lease billing: RBAC forbids the verb update");
}

TEST_F(LeaseNewsTest, EventsAreLimitedAndBeginAgainTenMinutesLater) {
  int told = 0;
  for (int i = 0; i < 3 * LeaseNews::kMostEvents; ++i) {
    const News news = On(Change(Kind::kLost, 42 + i, "expired"), 10 + i);
    EXPECT_TRUE(news.status);  // the newest state is told always
    if (news.event) ++told;
  }
  EXPECT_EQ(told, LeaseNews::kMostEvents);
  EXPECT_TRUE(On(Change(Kind::kLost, 99, "expired"), 700).event);
}

}  // namespace
}  // namespace tenure::notices
