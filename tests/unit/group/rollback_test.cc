// A datastore that goes back in time: S21.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "tests/unit/group/member_scene.h"

namespace tenure::group {
namespace {

using testing::Contains;
using testing::HasSubstr;

class S21Rollback : public testing::Test, public MemberScene {
 protected:
  S21Rollback() { Lock("1", "a"); }

  void RollBack(std::uint64_t version) {
    server.objects.erase("g.lock.a");
    server.version = version;
  }
};

TEST_F(S21Rollback, ThatTheMembersLeaseShowsEndsEveryGrant) {
  Lock("2", "b");
  Withhold("create g.shard");
  Join("a", 1);
  const auto& waiter = Lock("3", "b", kForever);
  RollBack(10);
  ++membership.rollbacks;
  Give(Tick{});
  for (const char* grant : {"1", "2", "a"}) {
    EXPECT_THAT(Query(grant).value().error, HasSubstr("rolled back"));
  }
  EXPECT_FALSE(waiter);
  EXPECT_EQ(watches.back(), 10U);
}

TEST_F(S21Rollback, ALaterListWithoutTheRecordEndsItsGrant) {
  RollBack(10);
  Give(Event{WatchEvent::Kind::kExpired, {}, ""});
  RunUntilSent("list");
  EXPECT_EQ(Query("1").value().outcome, Outcome::kLost);
}

TEST_F(S21Rollback, ALowerVersionOfACreateIsRefusedUntilVersionsCatchUp) {
  const std::uint64_t highest = member.highest_version();
  RollBack(10);
  EXPECT_THAT(Lock("2", "b").value().error, HasSubstr("--generation-offset"));
  EXPECT_EQ(Query("1").value().outcome, Outcome::kLost);
  Pass(5s);
  EXPECT_FALSE(Has("g.lock.b"));
  TakeSent();
  const auto& waited = Lock("3", "c", kForever);
  Pass(5s);
  EXPECT_EQ(waited.value().outcome, Outcome::kForbidden);
  EXPECT_THAT(TakeSent(), testing::Not(Contains("create g.lock.c")));
  EXPECT_EQ(stats().generations_refused, 2);
  server.version = highest;
  Renew();
  EXPECT_GT(Lock("4", "c").value().facts.generation, highest);
}

TEST_F(S21Rollback, WithRaisedVersionsDelaysACallerUntilTheNextRenewal) {
  RollBack(1000);
  ++membership.rollbacks;
  Give(Tick{});
  const auto& reply = Lock("2", "b");
  EXPECT_FALSE(reply);
  Pass(2250ms);
  EXPECT_EQ(reply.value().outcome, Outcome::kOk);
}

TEST_F(S21Rollback, ResponsesThatArriveOutOfOrderAreNone) {
  Withhold("create g.lock.b");
  const auto& reply = Lock("2", "b");
  const Request create = TakeWithheld();
  const Response response{create.id, server.Apply(create)};
  Lock("3", "c");
  Give(response);
  EXPECT_EQ(reply.value().outcome, Outcome::kOk);
}

TEST_F(S21Rollback, ACreateFromBeforeItGrantsNothing) {
  Withhold("create");
  const auto& reply = Lock("2", "b");
  const Request create = TakeWithheld();
  const Response response{create.id, server.Apply(create)};
  server.objects.erase("g.lock.b");
  server.events.clear();
  ++membership.rollbacks;
  Give(response);
  EXPECT_FALSE(reply);
}

TEST_F(S21Rollback, ARecordThatComesBackIsDeletedAgain) {
  const Object record = server.objects.at("g.lock.a");
  watch_delivers = false;
  Unlock("1");
  server.objects[record.name] = record;
  ++membership.rollbacks;
  Give(Tick{});
  EXPECT_EQ(RunUntilSent("delete g.lock.a"), 1s);
}

TEST_F(S21Rollback, AListFromBeforeADeletionIsNone) {
  Withhold("list");
  Give(Event{WatchEvent::Kind::kExpired, {}, ""});
  RunUntilSent("list");
  const Request list = TakeWithheld();
  const Response before{list.id, server.Apply(list)};
  watch_delivers = false;
  Unlock("1");
  Give(before);
  EXPECT_EQ(RunUntilSent("delete g.lock.a"), kForever);
}

TEST_F(S21Rollback, ThatOnlyAReadShowsEndsTheGrantAtTheNextRenewal) {
  RollBack(1000);
  server.Store(LeaseOf("g.lock.a", "x"));
  server.events.clear();
  TakeSent();
  Renew();
  EXPECT_EQ(Query("1").value().outcome, Outcome::kLost);
  EXPECT_THAT(TakeSent(), Contains("list"));
}

TEST_F(S21Rollback, CostsOneReadForAGrantThatOutlivesARenewal) {
  Lock("2", "b");
  Unlock("2");
  TakeSent();
  Pass(14s);
  EXPECT_THAT(TakeSent(), testing::ElementsAre("read g.lock.a"));
}

TEST_F(S21Rollback, ARenewalThatWasStoredBeforeTheRecordStartsNoRead) {
  const std::uint64_t earlier = ++server.version;
  Lock("2", "b");
  TakeSent();
  membership.version = earlier;
  Give(Tick{});
  EXPECT_THAT(TakeSent(), testing::ElementsAre("read g.lock.a"));
}

TEST_F(S21Rollback, AReadFromBeforeTheRenewalDoesNotCount) {
  Withhold("read");
  Call hold;
  hold.verb = Call::Verb::kHold;
  hold.grant = "1";
  Submit(hold);
  Renew();
  TakeSent();
  Serve();
  EXPECT_THAT(TakeSent(), Contains("read g.lock.a"));
}

TEST_F(S21Rollback, AnUnreadRecordIsPromisedForOneLeaseDurationAtMost) {
  Withhold("read");
  Renew();
  Pass(14s);
  EXPECT_EQ(CertaintyAt(Query("1").value().grounds, now).until_valid_until, 1s);
  const auto& waiting = Query("1", 5s);
  Pass(1s);
  EXPECT_THAT(waiting.value().error, HasSubstr("could not read its record"));
  Serve();
  EXPECT_EQ(Query("1").value().outcome, Outcome::kLost);
}

TEST_F(S21Rollback, ALongRetryAfterDoesNotEndAGrant) {
  Withhold("read");
  Renew();
  Fail(ErrorCode::kThrottled, 32s);
  EXPECT_GT(RunUntilSent("read g.lock.a"), 7s);
  Query("1");
  Pass(14s);
  EXPECT_EQ(Query("1").value().outcome, Outcome::kOk);
}

TEST_F(S21Rollback, RefusalsDoNotLengthenThePauseBeforeTheRead) {
  Withhold("read");
  Renew();
  for (int i = 0; i < 3; ++i) {
    Fail(ErrorCode::kForbidden);
    Withhold("read");
    EXPECT_LE(RunUntilSent("read g.lock.a"), 4s);
  }
}

}  // namespace
}  // namespace tenure::group
