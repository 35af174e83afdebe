// The removal of dead members and their records: S18.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <functional>
#include <string>
#include <utility>

#include "tests/unit/group/member_scene.h"

namespace tenure::group {
namespace {

using testing::AllOf;
using testing::ElementsAre;
using testing::Ge;
using testing::IsEmpty;
using testing::Lt;

// Members add up to 300 ms, so that they do not all act at once.
auto JustAfter(Duration wait) { return AllOf(Ge(wait), Lt(wait + 300ms)); }

// The member "x" holds the lock "a", and does not renew.
class S18DeadMember : public testing::Test, public MemberScene {
 protected:
  S18DeadMember() {
    Put(LeaseOf("g.member.x", "x"));
    Put(LeaseOf("g.lock.a", "x"));
  }

  void WithholdItsRemoval() {
    Withhold("delete g.member.x");
    RunUntilSent("delete g.member.x");
    TakeSent();
  }
};

TEST_F(S18DeadMember, ItsLeaseIsDeletedAfterWAndThenItsRecords) {
  Withhold("delete g.member.x");
  EXPECT_THAT(RunUntilSent("delete g.member.x"), JustAfter(kW));
  const Object& lease = server.objects.at("g.member.x");
  EXPECT_EQ(withheld.at(0).object.uid, lease.uid);
  EXPECT_EQ(withheld.at(0).object.version, lease.version);
  EXPECT_EQ(stats().members, 2);
  Pass(20s);
  EXPECT_THAT(TakeSent(), ElementsAre("delete g.member.x"));

  const Request removal = TakeWithheld();
  Withhold("delete g.lock.a");
  watch_delivers = false;
  Give(Response{removal.id, server.Apply(removal)});
  EXPECT_EQ(withheld.at(0).object.uid, server.objects.at("g.lock.a").uid);
  EXPECT_EQ(stats().members, 1);
  EXPECT_EQ(stats().expired_members, 1);
  EXPECT_THAT(TakeNotices(), ElementsAre("Removed a dead member"));
}

TEST_F(S18DeadMember, ARenewalRestartsTheWait) {
  Pass(15s);
  Put(LeaseOf("g.member.x", "x"));
  EXPECT_THAT(RunUntilSent("delete g.member.x"), JustAfter(kW));
}

TEST_F(S18DeadMember, ANewListDoesNotRestartTheWait) {
  Pass(10s);
  Give(Event{WatchEvent::Kind::kExpired, {}, ""});
  EXPECT_THAT(RunUntilSent("delete g.member.x"), JustAfter(kW - 10s));
}

TEST_F(S18DeadMember, ARenewalThatTheWatchMissedSavesItsRecords) {
  WithholdItsRemoval();
  server.Store(LeaseOf("g.member.x", "x"));
  server.events.clear();
  Serve();
  EXPECT_THAT(TakeSent(), ElementsAre("read g.member.x"));
  EXPECT_EQ(stats().request_failures, 0);
  EXPECT_THAT(RunUntilSent("delete g.lock.a"), JustAfter(kW));
}

TEST_F(S18DeadMember, ADeletionWithoutAResponseProvesNothing) {
  WithholdItsRemoval();
  Fail(ErrorCode::kOutcomeUnknown);
  EXPECT_EQ(stats().request_failures, 1);
  EXPECT_THAT(RunUntilSent("read g.member.x"), JustAfter(1s));
  EXPECT_TRUE(Has("g.lock.a"));
  EXPECT_EQ(RunUntilSent("delete g.member.x"), 1s);
}

TEST_F(S18DeadMember, A404ToTheDeletionStartsTheWaitForAnAbsence) {
  WithholdItsRemoval();
  server.Erase("g.member.x");
  server.events.clear();
  Serve();
  EXPECT_THAT(TakeSent(), ElementsAre("read g.member.x"));
  EXPECT_EQ(RunUntilSent("delete g.lock.a"), kW);
}

TEST_F(S18DeadMember, ARecordSeenAfterTheDeletionWasSentIsNotCovered) {
  WithholdItsRemoval();
  Put(LeaseOf("g.lock.b", "x"));
  Serve();
  EXPECT_FALSE(Has("g.lock.a"));
  EXPECT_EQ(RunUntilSent("delete g.lock.b"), kW);
}

TEST_F(S18DeadMember, ARecordEditedAfterTheDeletionWasSentIsNotCovered) {
  WithholdItsRemoval();
  Put(LeaseOf("g.lock.a", "x"));
  Serve();
  EXPECT_EQ(RunUntilSent("delete g.lock.a"), kW);
}

TEST_F(S18DeadMember, ItsNewLeaseIsNotTakenForTheDeletedOne) {
  WithholdItsRemoval();
  const Request removal = TakeWithheld();
  const Response response{removal.id, server.Apply(removal)};
  AddMember("x");
  Give(response);
  EXPECT_EQ(stats().members, 2);
}

TEST_F(S18DeadMember, AnotherMemberMayHaveRemovedEverything) {
  WithholdItsRemoval();
  const Request removal = TakeWithheld();
  const Response response{removal.id, server.Apply(removal)};
  Erase("g.lock.a");
  Give(response);
  Pass(1min);
  EXPECT_THAT(TakeSent(), IsEmpty());
}

TEST_F(S18DeadMember, TheRecordsOfOtherMembersStay) {
  AddMember("y");
  Put(LeaseOf("g.lock.b", "y"));
  Pass(1min);
  EXPECT_THAT(TakeSent(), ElementsAre("delete g.member.x", "delete g.lock.a"));
}

TEST_F(S18DeadMember, AMemberWithAStaleViewRemovesNobody) {
  watch_delivers = false;
  Withhold("list");
  EXPECT_EQ(RunUntilSent("delete g.member.x"), kForever);
  Serve();
  EXPECT_FALSE(Has("g.member.x"));
}

TEST_F(S18DeadMember, ADrainingMemberFinishesTheProof) {
  Give(Drain{});
  Pass(kW - 1ms);
  EXPECT_FALSE(member.Drained());
  Pass(301ms);
  EXPECT_FALSE(Has("g.lock.a"));
  EXPECT_TRUE(member.Drained());
}

TEST_F(S18DeadMember, ADrainingMemberGivesUpAProofThatFails) {
  Withhold("delete");
  Give(Drain{});
  Pass(17s);
  Give(Tick{});
  EXPECT_TRUE(member.Drained());
}

TEST_F(S18DeadMember, ADrainingMemberWithAStaleViewProvesNothing) {
  Withhold("list");
  Give(Drain{});
  Give(Event{WatchEvent::Kind::kExpired, {}, ""});
  EXPECT_TRUE(member.Drained());
}

TEST_F(S18DeadMember, ATryIsUncertainAndSaysWhenThereIsAVerdict) {
  const auto& reply = Lock("1", "a");
  Pass(5s);
  EXPECT_EQ(reply.value().outcome, Outcome::kUncertain);
  EXPECT_THAT(reply.value().error,
              testing::HasSubstr("x has stopped renewing"));
  EXPECT_EQ(reply.value().blocker.proof, kW);
}

TEST_F(S18DeadMember, ATryBehindAnotherTryIsUncertainToo) {
  Withhold("read");
  Lock("1", "a");
  const auto& reply = Lock("2", "a");
  Serve();
  Pass(5s);
  EXPECT_EQ(reply.value().outcome, Outcome::kUncertain);
  EXPECT_EQ(reply.value().blocker.proof, kW);
}

TEST_F(S18DeadMember, AMemberThatIsCutOffPromisesNoProof) {
  renews = false;
  Withhold("");
  for (const char* const id : {"1", "2", "3"}) {
    const auto& reply = Lock(id, "a");
    Pass(5s);
    EXPECT_EQ(reply.value().blocker.proof, 0s) << id;
  }
}

TEST_F(S18DeadMember, ATryIsBusyAsSoonAsItRenews) {
  const auto& reply = Lock("1", "a");
  Pass(1s);
  Put(LeaseOf("g.member.x", "x"));
  Pass(100ms);
  EXPECT_EQ(reply.value().outcome, Outcome::kBusy);
}

TEST(S18Drain, WaitsOnlyForAProofThatFreesSomething) {
  const auto waits =
      [](const std::function<void(MemberScene*, Object*)>& edit) {
        MemberScene scene;
        Object record = LeaseOf("g.lock.a", "x");
        edit(&scene, &record);
        scene.Withhold("delete");
        scene.Put(record);
        scene.Give(Drain{});
        while (!scene.withheld.empty()) scene.Serve();
        return !scene.member.Drained();
      };
  const WallTime later{500'001h};
  EXPECT_TRUE(waits([](MemberScene*, Object*) {}));
  EXPECT_FALSE(waits([](MemberScene* s, Object*) { s->AddMember("x"); }));
  EXPECT_TRUE(waits([](MemberScene*, Object* it) { it->seconds = 60; }));
  EXPECT_FALSE(waits([](MemberScene*, Object* it) { it->seconds = 0; }));
  EXPECT_FALSE(
      waits([&](MemberScene*, Object* it) { it->keep_until = later; }));
  EXPECT_FALSE(waits([&](MemberScene*, Object* it) { it->ended = later; }));
  EXPECT_FALSE(waits([&](MemberScene* scene, Object* it) {
    it->keep_until = later;
    scene->Put(*it);
    scene->Pass(20s);
    *it = LeaseOf("g.other.a", "x");
  }));
}

TEST(Liveness, ARenewalCountsForHalfALeaseDuration) {
  for (const auto& [age, live] :
       {std::pair{0s, 7500ms}, {5s, 2500ms}, {-60s, 7500ms}}) {
    MemberScene scene;
    Object lease = LeaseOf("g.member.x", "x");
    lease.renewed = WallTime{scene.now.wall.since_epoch - age};
    scene.Put(lease);
    scene.Put(LeaseOf("g.lock.a", "x"));
    scene.Pass(live - 1ms);
    EXPECT_EQ(scene.Lock("1", "a").value().outcome, Outcome::kBusy);
    scene.Pass(1ms);
    EXPECT_FALSE(scene.Lock("2", "a"));
  }
}

TEST(Liveness, WithAStaleViewTheOwnersLeaseIsRead) {
  MemberScene scene;
  scene.AddMember("x");
  scene.Put(LeaseOf("g.lock.a", "x"));
  scene.Put(LeaseOf("g.lock.b", ""));
  scene.watch_delivers = false;
  scene.Withhold("list");
  scene.Pass(20s);
  const auto& reply = scene.Lock("1", "a");
  scene.Pass(100ms);
  EXPECT_EQ(reply.value().outcome, Outcome::kBusy);
  EXPECT_FALSE(scene.Lock("2", "b"));
}

TEST(S18Wait, UsesTheLongestOfThreeDurations) {
  for (const std::string longest : {"own", "lease", "record"}) {
    Options options = TestOptions();
    options.lease_duration_seconds = longest == "own" ? 30 : 15;
    MemberScene scene(options);
    Object lease = LeaseOf("g.member.x", "x");
    Object record = LeaseOf("g.lock.a", "x");
    if (longest == "lease") lease.seconds = 30;
    if (longest == "record") record.seconds = 30;
    scene.Put(lease);
    scene.Put(record);
    scene.Put(LeaseOf("g.lock.b", "x"));
    EXPECT_THAT(scene.RunUntilSent("delete g.member.x"), JustAfter(2 * kW))
        << longest;
  }
}

TEST(S18Wait, AMemberNeverRemovesItself) {
  MemberScene scene;
  scene.renews = false;
  EXPECT_EQ(scene.RunUntilSent("delete g.member.me"), kForever);
}

TEST(S18Absence, TheWaitCountsFromThe404) {
  MemberScene scene;
  scene.Withhold("read");
  scene.Put(LeaseOf("g.lock.a", "x"));
  scene.Pass(3s);
  scene.Serve();
  EXPECT_EQ(scene.RunUntilSent("delete g.lock.a"), kW);
  EXPECT_THAT(scene.TakeSent(), ElementsAre("delete g.lock.a"));
}

TEST(S18Absence, ARecordSeenAfterTheReadWasSentIsNotCovered) {
  MemberScene scene;
  scene.Withhold("read");
  scene.Put(LeaseOf("g.lock.a", "x"));
  scene.Put(LeaseOf("g.lock.b", "x"));
  scene.Serve();
  EXPECT_EQ(scene.RunUntilSent("delete g.lock.b"), 2 * kW);
}

TEST(S18Absence, AFailedReadIsNoAbsence) {
  MemberScene scene;
  scene.Withhold("read");
  scene.Put(LeaseOf("g.lock.a", "x"));
  scene.Fail(ErrorCode::kForbidden);
  EXPECT_THAT(scene.RunUntilSent("delete g.lock.a"), JustAfter(1s + kW));
}

TEST(S18Absence, ALeaseThatComesAndGoesDoesNotRestartTheWait) {
  MemberScene scene;
  scene.Put(LeaseOf("g.lock.a", "x"));
  scene.Put(LeaseOf("g.member.x", "x"));
  scene.Pass(1s);
  scene.Erase("g.member.x");
  EXPECT_EQ(scene.RunUntilSent("delete g.lock.a"), kW - 1s);
}

TEST(S18Records, OneThatCannotBeDecodedIsLoggedAndLeftAlone) {
  MemberScene scene;
  Object no_duration = LeaseOf("g.lock.a", "x");
  no_duration.seconds = 0;
  Object unreadable = LeaseOf("g.lock.b", "x");
  unreadable.unreadable = "garbled";
  for (const Object& record :
       {no_duration, unreadable, LeaseOf("g.lock.c", "")}) {
    scene.Put(record);
    EXPECT_THAT(
        scene.TakeNotices(),
        ElementsAre("warning: Left a record alone that cannot be decoded"));
  }
  scene.Pass(1min);
  EXPECT_THAT(scene.TakeSent(), IsEmpty());
  const auto& reply = scene.Lock("1", "c");
  scene.Pass(5s);
  EXPECT_EQ(reply.value().outcome, Outcome::kUncertain);
  scene.Erase("g.lock.c");
  EXPECT_EQ(scene.stats().records, 2);
}

TEST(S18Records, HoldAtLeastOutlastsItsMember) {
  MemberScene scene;
  Object record = LeaseOf("g.lock.a", "x");
  record.keep_until = WallTime{scene.now.wall.since_epoch + 40s};
  scene.Put(record);
  EXPECT_TRUE(scene.Lock("1", "a").value().blocker.kept_until);
  EXPECT_EQ(scene.RunUntilSent("delete g.lock.a"), 40s);
}

TEST(S18Records, AWrongClockKeepsARecordForOneDayAtMost) {
  MemberScene scene;
  Object record = LeaseOf("g.lock.a", "x");
  record.keep_until = WallTime{scene.now.wall.since_epoch + 48h};
  scene.Put(record);
  scene.Pass(20s);
  scene.now.wall.since_epoch += 24h;
  scene.now.instant = {scene.now.instant.boot + 24h, scene.now.instant.raw};
  scene.BeginNewTerm();
  scene.Pass(10s);
  EXPECT_FALSE(scene.Has("g.lock.a"));
}

TEST(S18Absence, ASecond404DoesNotRestartTheWait) {
  MemberScene scene;
  scene.Withhold("read");
  scene.Put(LeaseOf("g.lock.a", "x"));
  scene.Put(LeaseOf("g.member.x", "x"));
  scene.Pass(10s);
  scene.Fail(ErrorCode::kNotFound);
  scene.Withhold("delete g.member.x");
  scene.Pass(6s);
  scene.server.Erase("g.member.x");
  scene.Fail(ErrorCode::kOutcomeUnknown);
  EXPECT_EQ(scene.RunUntilSent("delete g.lock.a"), kW - 6s);
}

TEST(S20Ended, AnOwnerWhoseRecordsHaveAllEndedNeedsNoProof) {
  MemberScene scene;
  Object hold = LeaseOf("g.lock.a", "gone");
  hold.ended = scene.WallIn(24h);
  scene.Put(hold);
  scene.Pass(1min);
  scene.Give(Drain{});
  EXPECT_THAT(scene.TakeSent(), testing::IsEmpty());
  EXPECT_TRUE(scene.member.Drained());
}

}  // namespace
}  // namespace tenure::group
