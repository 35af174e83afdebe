// The view of the group: its lists, its watch, and the names in it.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <cstdint>
#include <vector>

#include "tests/unit/group/member_scene.h"

namespace tenure::group {
namespace {

using testing::AllOf;
using testing::ElementsAre;
using testing::Ge;
using testing::IsEmpty;
using testing::Lt;
using EventKind = WatchEvent::Kind;

std::vector<ListedRecord> Listed(MemberScene* scene) {
  Call call;
  call.verb = Call::Verb::kList;
  return scene->Submit(call).value().records;
}

TEST(GroupView, NoLockIsCreatedBeforeAllPagesOfTheFirstList) {
  MemberScene scene(TestOptions(), "list");
  for (const char* const name : {"g.lock.b", "g.lock.c", "g.lock.d"}) {
    scene.Put(LeaseOf(name, ""));
  }
  const auto& reply = scene.Lock("1", "a");
  EXPECT_EQ(scene.member.NotListed(), "it is being listed");
  EXPECT_EQ(scene.stats().records, 0);
  const std::uint64_t version = scene.server.version;
  scene.Serve();
  EXPECT_THAT(scene.TakeSent(), ElementsAre("list", "create g.lock.a"));
  EXPECT_THAT(scene.watches, ElementsAre(version));
  EXPECT_EQ(reply.value().outcome, Outcome::kOk);
  EXPECT_EQ(scene.member.NotListed(), "");
}

TEST(GroupView, AFailedListIsReportedOnceAndRetriedWithBackOff) {
  MemberScene scene(TestOptions(), "list");
  const auto& reply = scene.Lock("1", "a");
  for (const Duration least :
       {250ms, 500ms, 1000ms, 2000ms, 4000ms, 8000ms, 8000ms}) {
    scene.Fail(least < 1s ? ErrorCode::kForbidden : ErrorCode::kNotSent);
    scene.Withhold("list");
    EXPECT_THAT(scene.RunUntilSent("list"), AllOf(Ge(least), Lt(2 * least)));
  }
  EXPECT_EQ(reply.value().outcome, Outcome::kForbidden);
  EXPECT_EQ(scene.member.NotListed(), "it failed");
  EXPECT_EQ(scene.TakeNotices().size(), 2U);
  EXPECT_EQ(scene.stats().request_failures, 7);
}

TEST(GroupView, ASilentWatchIsReopenedAndThenReplacedByAList) {
  MemberScene scene;
  scene.AddMember("x");
  scene.Put(LeaseOf("g.lock.a", "x"));
  const std::uint64_t seen = scene.server.version;
  scene.watch_delivers = false;
  scene.Kill("x");
  scene.Erase("g.lock.a");
  scene.Erase("g.member.x");
  scene.Pass(3999ms);
  EXPECT_TRUE(scene.stats().view_fresh);
  scene.Pass(1ms);
  EXPECT_FALSE(scene.stats().view_fresh);
  EXPECT_EQ(scene.watches.back(), seen);
  EXPECT_THAT(scene.RunUntilSent("list"), AllOf(Ge(2500ms), Lt(3s)));
  EXPECT_TRUE(scene.stats().view_fresh);
  EXPECT_EQ(scene.stats().records, 0);
  EXPECT_EQ(scene.stats().members, 1);
  EXPECT_THAT(scene.TakeNotices(),
              ElementsAre("warning: The view of the group became stale"));
}

TEST(GroupView, AReopenedWatchThatShowsTheAwaitedRenewalNeedsNoList) {
  MemberScene scene;
  scene.watch_delivers = false;
  scene.Pass(4s);
  scene.Give(scene.server.events.front());
  EXPECT_TRUE(scene.stats().view_fresh);
  scene.watch_delivers = true;
  scene.Give(Tick{});
  EXPECT_EQ(scene.RunUntilSent("list"), kForever);
}

TEST(GroupView, AWatchThatEndsForGoodIsFollowedByAList) {
  for (const EventKind kind : {EventKind::kExpired, EventKind::kDenied}) {
    MemberScene scene;
    scene.Give(Event{kind, {}, "why"});
    scene.Renew();
    EXPECT_FALSE(scene.stats().view_fresh);
    EXPECT_THAT(scene.RunUntilSent("list"), AllOf(Ge(250ms), Lt(500ms)));
    EXPECT_EQ(scene.TakeNotices().size(), kind == EventKind::kDenied ? 1U : 0U);
  }
}

TEST(GroupView, AnotherGenerationOffsetIsReportedOnceForEachMember) {
  MemberScene scene;
  scene.AddMember("x");
  for (const auto& [name, offset] :
       {std::pair{"g.lock.a", 0}, {"g.lock.b", 7}, {"g.lock.c", 7}}) {
    Object record = LeaseOf(name, "x");
    record.generation_offset = offset;
    scene.Put(record);
    EXPECT_EQ(scene.stats().offset_disagrees, offset / 7);
  }
  EXPECT_THAT(scene.TakeNotices(),
              ElementsAre("warning: Members disagree on --generation-offset"));
  // A pod that has left does not count, although its holds may stay.
  scene.Erase("g.member.x");
  Object left = LeaseOf("g.lock.d", "y");
  left.generation_offset = 7;
  scene.Put(left);
  EXPECT_EQ(scene.stats().offset_disagrees, 0);
  scene.AddMember("x");
  EXPECT_EQ(scene.stats().offset_disagrees, 1);
}

TEST(GroupView, OnlyNewChangesOfTheGroupsLeasesCount) {
  MemberScene scene;
  Object record = LeaseOf("g.lock.a", "x");
  record.version = scene.server.version;
  scene.Give(Event{EventKind::kChanged, record, ""});
  for (const EventKind kind :
       {EventKind::kOpened, EventKind::kClosed, EventKind::kBookmark}) {
    record.version = ++scene.server.version;
    scene.Give(Event{kind, record, ""});
  }
  for (const char* const name : {"h.lock.a", "g.other.a", "g.lock."}) {
    scene.Put(LeaseOf(name, "x"));
  }
  Object without_uid = LeaseOf("g.member.x", "x");
  without_uid.version = ++scene.server.version;
  scene.Give(Event{EventKind::kChanged, without_uid, ""});
  EXPECT_EQ(scene.stats().records, 0);
  EXPECT_EQ(scene.stats().members, 1);
  EXPECT_THAT(scene.TakeSent(), IsEmpty());
}

TEST(GroupView, IsListedWithoutWhatThisMemberHasDeleted) {
  MemberScene scene;
  const GrantFacts held = scene.Lock("1", "a").value().facts;
  scene.Lock("2", "b");
  scene.Put(LeaseOf("g.shard.0", ""));
  scene.watch_delivers = false;
  scene.Unlock("2");
  const std::vector<ListedRecord> records = Listed(&scene);
  ASSERT_EQ(records.size(), 2U);
  EXPECT_EQ(records[0].key, "a");
  EXPECT_EQ(records[0].holder, "me");
  EXPECT_EQ(records[0].generation, held.generation);
  EXPECT_EQ(records[0].since, scene.now.wall);
  EXPECT_STREQ(KindName(records[1].kind), "shard");
  EXPECT_EQ(records[1].holder, "");
}

TEST(GroupView, AnEventDuringAListAndALeaseWithoutAVersionAreIgnored) {
  MemberScene scene(TestOptions(), "list");
  scene.Put(LeaseOf("g.lock.a", "x"));
  scene.Give(scene.server.events.back());
  EXPECT_EQ(scene.stats().records, 0);
  Object lease = LeaseOf("g.member.x", "x");
  lease.uid = "1";
  scene.Give(Response{scene.TakeWithheld().id,
                      Found{{lease}, scene.server.version, ""}});
  EXPECT_EQ(scene.stats().members, 0);
}

TEST(GroupView, AnEventFromBeforeTheOwnRenewalDoesNotKeepTheViewFresh) {
  MemberScene scene;
  scene.renews = false;
  scene.server.Store(LeaseOf("g.lock.a", ""));
  scene.membership.version = scene.server.version + 1;
  scene.Give(scene.server.events.back());
  scene.Pass(2s);
  EXPECT_FALSE(scene.stats().view_fresh);
}

TEST(GroupNames, ALeaseOfNoKnownKindIsCalledOther) {
  EXPECT_STREQ(KindName(Names("g", nullptr).KindOf("g.key.a")), "other");
}

}  // namespace
}  // namespace tenure::group
