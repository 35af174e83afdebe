// A member as a whole: failed requests, limits and shutdown.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <cstddef>
#include <string>

#include "tests/unit/group/member_scene.h"

namespace tenure::group {
namespace {

using testing::AllOf;
using testing::Contains;
using testing::ElementsAre;
using testing::Ge;
using testing::IsEmpty;
using testing::Lt;

TEST(RecordErrors, ARefusalEndsATryAtOnce) {
  for (const ErrorCode code :
       {ErrorCode::kForbidden, ErrorCode::kRefused, ErrorCode::kNotFound}) {
    MemberScene scene;
    scene.Withhold("create");
    const auto& reply = scene.Lock("1", "a");
    scene.Fail(code);
    EXPECT_EQ(reply.value().outcome, Outcome::kForbidden);
    EXPECT_EQ(reply.value().error, "it failed");
  }
}

TEST(RecordErrors, ARefusedMembershipEndsAnEndlessWaitAfterFiveSeconds) {
  MemberScene scene;
  scene.membership.problem = "no permission";
  scene.membership.refused = true;
  EXPECT_EQ(scene.Lock("0", "b").value().outcome, Outcome::kOk);
  scene.renews = false;
  scene.membership.grounds.term.reset();
  const auto& reply = scene.Lock("1", "a", kForever);
  scene.Pass(4999ms);
  EXPECT_FALSE(reply);
  scene.Pass(1ms);
  EXPECT_EQ(reply.value().outcome, Outcome::kForbidden);

  scene.membership.refused = false;
  const auto& uncertain = scene.Lock("2", "a");
  scene.Pass(5s);
  EXPECT_EQ(uncertain.value().outcome, Outcome::kUncertain);
  EXPECT_EQ(uncertain.value().error, "no permission");
}

TEST(RecordErrors, ThePauseBeforeARetryDependsOnTheError) {
  struct Case {
    ErrorCode code;
    Duration retry_after, least, most;
  };
  for (const Case& one : {Case{ErrorCode::kNotSent, 0s, 250ms, 500ms},
                          Case{ErrorCode::kThrottled, 1s, 1s, 1250ms},
                          Case{ErrorCode::kThrottled, 1h, 60s, 60250ms},
                          Case{ErrorCode::kForbidden, 0s, 2s, 4s}}) {
    MemberScene scene;
    scene.Withhold("create");
    scene.Lock("1", "a", kForever);
    scene.Fail(one.code, one.retry_after);
    EXPECT_THAT(scene.RunUntilSent("create g.lock.a"),
                AllOf(Ge(one.least), Lt(one.most)));
    EXPECT_THAT(scene.TakeSent(), ElementsAre("create g.lock.a"));
  }
}

TEST(RecordErrors, AreCountedAndLoggedOnceAMinute) {
  MemberScene scene;
  for (const char* const key : {"a", "b", "c"}) {
    scene.Withhold("create");
    scene.Lock(key, key);
    scene.Fail(ErrorCode::kForbidden);
    scene.Pass(30s);
  }
  EXPECT_EQ(scene.stats().request_failures, 3);
  EXPECT_EQ(scene.TakeNotices().size(), 2U);
}

TEST(MemberLimits, SixteenRequestsAreInFlightAndDeletionsGoFirst) {
  MemberScene scene;
  scene.Lock("held", "held");
  scene.Withhold("create");
  for (int i = 0; i < 20; ++i) {
    scene.Lock(std::to_string(i), std::to_string(i), kForever);
  }
  scene.TakeSent();
  scene.Unlock("held");
  scene.Put(LeaseOf("g.lock.a", "x"));
  scene.Give(Event{WatchEvent::Kind::kExpired, {}, ""});
  scene.Pass(1s);
  EXPECT_EQ(scene.withheld.size(), kMaxInFlight);
  EXPECT_THAT(scene.TakeSent(), IsEmpty());
  scene.Serve();
  EXPECT_EQ(scene.TakeSent().at(0), "delete g.lock.held");
  EXPECT_EQ(scene.stats().locks_held, 5);
}

TEST(MemberLimits, TheRateAllowsABurstOfOneSecond) {
  Options options = TestOptions();
  options.lock_rate = 2;
  MemberScene scene(options);
  scene.Pass(10s);
  for (const char* const key : {"a", "b", "c", "d"}) scene.Lock(key, key, 9s);
  EXPECT_EQ(scene.stats().granted, 2);
  scene.Unlock("a");
  EXPECT_THAT(scene.TakeSent(), Contains("delete g.lock.a"));
  EXPECT_EQ(scene.RunUntilSent("create g.lock.c"), 500ms);
  EXPECT_EQ(scene.RunUntilSent("create g.lock.d"), 500ms);
}

TEST(MemberLimits, OneCallerTooManyIsRefusedUntilOneLeaves) {
  MemberScene scene;
  for (std::size_t i = 0; i < kMaxCallers; ++i) {
    ASSERT_EQ(scene.Lock(std::to_string(i), "a", kForever).has_value(), i == 0);
  }
  EXPECT_EQ(scene.Lock("more", "b").value().outcome, Outcome::kLimit);
  scene.Unlock("0");
  EXPECT_EQ(scene.Lock("again", "b").value().outcome, Outcome::kOk);
  EXPECT_EQ(scene.Lock("beyond", "c").value().outcome, Outcome::kLimit);
}

TEST(MemberLimits, AFullGroupRefusesLocksButNoWorkerAndListsAThousand) {
  MemberScene scene(TestOptions(), "list");
  Found all{{}, scene.server.version, ""};
  for (std::size_t i = 0; i < kMaxRecords; ++i) {
    all.objects.push_back(LeaseOf("g.lock." + std::to_string(i), ""));
  }
  scene.Give(Response{scene.TakeWithheld().id, all});
  EXPECT_EQ(scene.Lock("1", "a").value().outcome, Outcome::kLimit);
  Call list;
  list.verb = Call::Verb::kList;
  EXPECT_EQ(scene.Submit(list).value().records.size(), 1000U);
  EXPECT_EQ(scene.Join("2", 1).value().outcome, Outcome::kOk);
}

TEST(MemberDrain, RefusesCallersAndWaitsForHolders) {
  MemberScene scene;
  EXPECT_FALSE(scene.member.Drained());
  scene.Lock("1", "a");
  const auto& waiter = scene.Lock("2", "a", kForever);
  scene.Give(Drain{});
  EXPECT_EQ(waiter.value().outcome, Outcome::kDraining);
  EXPECT_EQ(scene.Lock("3", "b").value().outcome, Outcome::kDraining);
  EXPECT_EQ(scene.Query("1").value().outcome, Outcome::kOk);
  EXPECT_FALSE(scene.member.Drained());
  scene.Unlock("1");
  EXPECT_TRUE(scene.member.Drained());
}

TEST(MemberDrain, DoesNotWaitForThePauseAfterARefusedCreate) {
  MemberScene scene;
  scene.Withhold("create");
  scene.Lock("1", "a");
  scene.Fail(ErrorCode::kForbidden);
  scene.Give(Drain{});
  EXPECT_TRUE(scene.member.Drained());
}

TEST(GroupAgenda, CancellingATaskTwiceLeavesTheOthers) {
  Agenda agenda;
  agenda.Add({Topic::kGrant, "a"}, 1s);
  agenda.Add({Topic::kGrant, "b"}, 2s);
  agenda.Cancel({Topic::kGrant, "a"});
  agenda.Cancel({Topic::kGrant, "a"});
  EXPECT_EQ(agenda.Next(), 2s);
}

}  // namespace
}  // namespace tenure::group
