#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>
#include <utility>

#include "tests/unit/group/member_scene.h"

namespace tenure::group {
namespace {

constexpr char kOwnNote[] = "g.silence.x.me";
constexpr char kEarlierNote[] = "g.silence.x.earlier";

// A member that cannot finish a proof while it drains.
class BriefMember : public MemberScene {
 public:
  // The silent member x has a lock, and perhaps still its Lease.
  explicit BriefMember(bool has_lease, const std::string& note = "")
      : MemberScene(Brief(), "list") {
    if (has_lease) server.Store(LeaseOf("g.member.x", "x"));
    server.Store(LeaseOf("g.lock.a", "x"));
    if (!note.empty()) server.Store(NoteOf(kEarlierNote, note));
  }
  static Object NoteOf(std::string name, std::string text) {
    Object note = LeaseOf(std::move(name), "earlier");
    note.key = std::move(text);
    return note;
  }
  std::string Leave() {
    Serve();
    Give(Drain{});
    EXPECT_FALSE(member.Drained());
    EXPECT_EQ(RunUntilSent(std::string("create ") + kOwnNote), 4s);
    EXPECT_TRUE(member.Drained());
    return server.objects.at(kOwnNote).key;
  }

 private:
  static Options Brief() {
    Options options = TestOptions();
    options.drain_timeout = 6s;
    return options;
  }
};

class S23Notes : public testing::TestWithParam<bool> {
 protected:
  static std::string FirstNote() { return BriefMember(GetParam()).Leave(); }
};
INSTANTIATE_TEST_SUITE_P(WithAndWithoutLease, S23Notes, testing::Bool());

TEST_P(S23Notes, AddUpAndAreRemoved) {
  BriefMember second(GetParam(), FirstNote());
  BriefMember third(GetParam(), second.Leave());
  EXPECT_FALSE(second.Has(kEarlierNote));
  third.Serve();
  const Duration rest = third.RunUntilSent("delete g.lock.a");
  EXPECT_GE(rest, kW - 8s);
  EXPECT_LT(rest, kW - 7s);
  EXPECT_FALSE(third.Has(kEarlierNote));
}

TEST_P(S23Notes, AreVoidAfterARenewalOrANewRecord) {
  BriefMember scene(GetParam(), FirstNote());
  scene.server.Store(LeaseOf(GetParam() ? "g.member.x" : "g.lock.b", "x"));
  scene.server.Store(LeaseOf("g.lock.c", "y"));
  scene.Withhold("delete g.silence");
  Request list = scene.withheld.front();
  scene.withheld.pop_front();
  scene.Give(Response{list.id, scene.server.Apply(list)});
  EXPECT_GE(scene.RunUntilSent("delete g.lock.a"), kW);
  scene.Serve();
  EXPECT_FALSE(scene.Has(kEarlierNote));
}

TEST_P(S23Notes, CountOnlyInTheFirstList) {
  BriefMember scene(GetParam());
  scene.Serve();
  scene.Put(BriefMember::NoteOf(kEarlierNote, FirstNote()));
  scene.Put(BriefMember::NoteOf("g.silence.x.equal", FirstNote()));
  EXPECT_FALSE(scene.Has("g.silence.x.equal"));
  EXPECT_GE(scene.RunUntilSent("delete g.lock.a"), kW);
}

TEST_P(S23Notes, AreVoidAfterARollback) {
  BriefMember scene(GetParam(), FirstNote());
  scene.Serve();
  ++scene.membership.rollbacks;
  scene.Give(Tick{});
  EXPECT_GE(scene.RunUntilSent("delete g.lock.a"), kW);
}

TEST_P(S23Notes, ARefusedOneIsLoggedAndNotRepeated) {
  BriefMember scene(GetParam());
  scene.Serve();
  scene.Withhold("create");
  scene.Give(Drain{});
  scene.Pass(4s);
  EXPECT_FALSE(scene.member.Drained());
  scene.Fail(ErrorCode::kForbidden);
  EXPECT_TRUE(scene.member.Drained());
  EXPECT_THAT(scene.TakeNotices(),
              testing::Contains(testing::HasSubstr("Could not tell")));
}

TEST(S23Note, NeedsA404ATermAndAnApiServerThatIsNotOverloaded) {
  for (const std::string lack : {"404", "term", "capacity"}) {
    BriefMember scene(true);
    scene.Serve();
    if (lack == "term") {
      scene.renews = false;
      scene.Pass(7s);
      scene.membership.grounds.term.reset();
    } else {
      scene.Withhold("read");
      if (lack == "404") scene.Erase("g.member.x");
      if (lack == "capacity") scene.Put(LeaseOf("g.lock.b", "y"));
      scene.Fail(ErrorCode::kThrottled, 1min);
    }
    scene.Give(Drain{});
    scene.Pass(4s);
    EXPECT_FALSE(scene.Has(kOwnNote)) << lack;
    EXPECT_TRUE(scene.member.Drained()) << lack;
  }
}

TEST(S23Note, OnlyADeletionThatMayHaveLeftItIsRepeated) {
  for (const ErrorCode code : {ErrorCode::kOutcomeUnknown, ErrorCode::kNotFound,
                               ErrorCode::kConflict}) {
    MemberScene scene;
    scene.Withhold("delete");
    scene.Put(BriefMember::NoteOf(kEarlierNote, BriefMember(true).Leave()));
    scene.Fail(code);
    EXPECT_TRUE(scene.Has(kEarlierNote));
    scene.Pass(10s);
    EXPECT_EQ(scene.Has(kEarlierNote), code != ErrorCode::kOutcomeUnknown);
  }
}

TEST(S23Note, OtherLeasesAreLeftAlone) {
  MemberScene scene;
  Object terminating = BriefMember::NoteOf("g.silence.x.a", "s 1");
  terminating.terminating = true;
  for (const Object& other :
       {terminating, BriefMember::NoteOf("g.silence.x.b", "?"),
        BriefMember::NoteOf("h.silence.x.c", "s 1")}) {
    scene.Put(other);
    EXPECT_TRUE(scene.Has(other.name));
  }
  Object no_uid = BriefMember::NoteOf("g.silence.x.d", "s 1");
  no_uid.version = ++scene.server.version;
  scene.TakeSent();
  scene.Give(Event{WatchEvent::Kind::kChanged, no_uid, ""});
  EXPECT_THAT(scene.TakeSent(), testing::IsEmpty());
}

// The member "x" has no Lease, and a hold keeps its newest lock.
TEST(LeavingMember, DoesNotStayForARecordThatItMayAlreadyDelete) {
  for (const bool ended : {false, true}) {
    MemberScene scene(TestOptions(), "delete");
    Object lock = LeaseOf("g.lock.a", "x");
    if (ended) lock.ended = scene.now.wall;
    scene.Put(lock);
    if (!ended) scene.Pass(kW);
    scene.Fail(ErrorCode::kForbidden);
    Object held = LeaseOf("g.lock.b", "x");
    held.keep_until = scene.WallIn(1h);
    scene.Put(held);
    scene.Give(Drain{});
    EXPECT_TRUE(scene.member.Drained());
    scene.Put(LeaseOf("g.lock.c", "x"));
    EXPECT_FALSE(scene.member.Drained());
  }
}

TEST(LeavingMember, DoesNotStayForARecordThatAReadFoundAbsent) {
  MemberScene scene(TestOptions(), "create g.lock.a");
  scene.Lock("g1", "a");
  scene.Put(LeaseOf("g.lock.a", "x"));
  scene.watch_delivers = false;
  scene.Erase("g.lock.a");
  scene.Fail(ErrorCode::kOutcomeUnknown);
  scene.Give(Drain{});
  ASSERT_LT(scene.RunUntilSent("read g.lock.a"), 2s);
  EXPECT_TRUE(scene.member.Drained());
  scene.Pass(10s);
  EXPECT_FALSE(scene.Has(kOwnNote));
}

}  // namespace
}  // namespace tenure::group
