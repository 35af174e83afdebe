// Records that cannot be created or deleted as usual.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "tests/unit/group/member_scene.h"

namespace tenure::group {
namespace {

using testing::Contains;
using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;

class StuckRecord : public testing::Test, public MemberScene {
 protected:
  void ExpectUncertain(const char* cause) {
    const auto& reply = Lock("try", "a");
    Pass(5s);
    EXPECT_EQ(reply.value().outcome, Outcome::kUncertain);
    EXPECT_THAT(reply.value().error, HasSubstr(cause));
  }
  void AddFinalizer() {
    Object record = server.objects.at("g.lock.a");
    record.terminating = true;
    Put(record);
  }
};

TEST_F(StuckRecord, WithAFinalizerIsNeverBusy) {
  AddMember("x");
  Put(LeaseOf("g.lock.a", "x"));
  AddFinalizer();
  EXPECT_THAT(TakeNotices(), Contains(HasSubstr("finalizer")));
  ExpectUncertain("finalizer");
}

TEST_F(StuckRecord, IsNotBusyForATryBehindAnotherTry) {
  Put(LeaseOf("g.lock.a", ""));
  Withhold("read");
  Lock("1", "a");
  const auto& reply = Lock("2", "a");
  Serve();
  Pass(5s);
  EXPECT_THAT(reply.value().error, HasSubstr("cannot be decoded"));
}

TEST_F(StuckRecord, IsNotBlamedWhileTheApiServerIsAway) {
  Put(LeaseOf("g.lock.a", ""));
  Withhold("read");
  const auto& reply = Lock("1", "a");
  Fail(ErrorCode::kNotSent);
  Withhold("");
  Pass(5s);
  EXPECT_THAT(reply.value().error, testing::Not(HasSubstr("decoded")));
  Give(Event{WatchEvent::Kind::kExpired, {}, ""});
  ExpectUncertain("the API server is slow");
}

TEST_F(StuckRecord, WithAFinalizerIsNotDeletedAgainByItsOwner) {
  Lock("1", "a");
  Withhold("delete");
  Unlock("1");
  AddFinalizer();
  Fail(ErrorCode::kOutcomeUnknown);
  EXPECT_EQ(RunUntilSent("delete g.lock.a"), kForever);
  ExpectUncertain("finalizer");
  Erase("g.lock.a");
  EXPECT_EQ(Lock("2", "a").value().outcome, Outcome::kOk);
}

TEST_F(StuckRecord, IsDeletedSoonAfterAnOutageThatEndsWithARefusal) {
  Lock("1", "a");
  Withhold("");
  Unlock("1");
  for (int failure = 0; failure < 6; ++failure) {
    Fail(ErrorCode::kNotSent);
    Withhold("");
    Pass(500ms);
  }
  Fail(ErrorCode::kForbidden);
  Pass(4s);
  EXPECT_FALSE(Has("g.lock.a"));
}

TEST_F(StuckRecord, AShardWithAFinalizerCountsAsFree) {
  Object record = LeaseOf("g.shard.0", "x", 2);
  record.terminating = true;
  Put(record);
  Join("w", 2);
  Pass(1s);
  EXPECT_EQ(stats().shards_free, 1);
}

TEST_F(StuckRecord, ThatItsOwnerMayNotDeleteIsMarkedAndRetriedEverMoreRarely) {
  Lock("1", "a");
  Withhold("delete");
  Unlock("1");
  for (const Duration least : {2s, 4s, 8s, 16s, 32s, 32s}) {
    Fail(ErrorCode::kForbidden);
    Withhold("delete");
    EXPECT_THAT(RunUntilSent("delete g.lock.a"),
                testing::AllOf(testing::Ge(least), testing::Lt(least + 2s)));
    EXPECT_TRUE(server.objects.at("g.lock.a").ended);
  }
  Fail(ErrorCode::kForbidden);
  EXPECT_EQ(Lock("2", "a").value().outcome, Outcome::kForbidden);
}

TEST_F(StuckRecord,
       WhoseDeletionFailsTwiceIsMarkedUnlessTheServerIsThrottling) {
  for (const ErrorCode code :
       {ErrorCode::kThrottled, ErrorCode::kOutcomeUnknown}) {
    Lock("1", "a");
    Withhold("delete");
    Unlock("1");
    for (const bool again : {false, true}) {
      Fail(code);
      Withhold("delete");
      RunUntilSent("delete g.lock.a");
      EXPECT_EQ(server.objects.at("g.lock.a").ended.has_value(),
                again && code != ErrorCode::kThrottled);
    }
    Serve();
  }
}

TEST_F(StuckRecord, ThatAnotherMemberMayNotDeleteIsRefused) {
  Object record = LeaseOf("g.lock.a", "x");
  record.ended = now.wall;
  Withhold("delete");
  Put(record);
  const auto& reply = Lock("1", "a");
  Fail(ErrorCode::kForbidden);
  EXPECT_EQ(reply.value().outcome, Outcome::kForbidden);
}

TEST_F(StuckRecord, WithoutItsLabelIsFoundByAReadAndRemovedWithItsOwner) {
  Object record = LeaseOf("g.lock.a", "x");
  record.labelled = false;
  Put(record);
  const auto& reply = Lock("1", "a", kForever);
  Pass(kW + 1s);
  EXPECT_EQ(reply.value().outcome, Outcome::kOk);
}

TEST_F(StuckRecord, WithoutItsLabelIsReadUntilItsOwnerDeletesIt) {
  AddMember("x");
  Object record = LeaseOf("g.lock.a", "x");
  record.labelled = false;
  Put(record);
  const auto& reply = Lock("1", "a", kForever);
  Pass(10s);
  Erase("g.lock.a");
  Pass(1500ms);
  EXPECT_EQ(reply.value().outcome, Outcome::kOk);
}

TEST_F(StuckRecord, AShardWithoutItsLabelIsRemovedWithItsOwner) {
  Object record = LeaseOf("g.shard.0", "x", 1);
  record.labelled = false;
  Put(record);
  Join("w", 1);
  EXPECT_LT(RunUntilSent("delete g.shard.0"), kW + 1s);
}

TEST_F(StuckRecord, ACreateThatLosesItsLabelOrComesBackEndedGrantsNothing) {
  for (const bool ended : {false, true}) {
    Withhold("create");
    const auto& reply = Lock("1", "a");
    Request create = TakeWithheld();
    create.object.labelled = ended;
    if (ended) create.object.ended = now.wall;
    Give(Response{create.id, server.Apply(create)});
    EXPECT_EQ(reply.value().outcome, Outcome::kForbidden);
    Pass(10s);
    EXPECT_FALSE(Has("g.lock.a"));
  }
}

TEST_F(StuckRecord, AFullQuotaIsNoRefusal) {
  for (const char* cause : {"exceeded quota", "status unknown for quota"}) {
    Withhold("create");
    const auto& reply = Lock(cause, cause);
    Give(Response{TakeWithheld().id,
                  std::unexpected(StoreError{ErrorCode::kForbidden, cause})});
    Pass(4s);
    EXPECT_EQ(reply.value().outcome, Outcome::kOk);
  }
}

TEST_F(StuckRecord, RetryAfterPausesEveryRequest) {
  Lock("1", "b");
  Withhold("create");
  Lock("2", "c");
  Fail(ErrorCode::kThrottled, 30s);
  TakeSent();
  Unlock("1");
  Join("w", 1, kForever);
  ExpectUncertain("asked this sidecar to wait");
  Pass(24'999ms);
  EXPECT_THAT(TakeSent(), IsEmpty());
  Pass(1ms);
  EXPECT_THAT(TakeSent(), Contains("delete g.lock.b"));
}

TEST_F(StuckRecord, APauseEndsAlsoIfOnlyACreateWaits) {
  Withhold("create");
  Join("w", 1, kForever);
  Fail(ErrorCode::kThrottled, 3s);
  EXPECT_EQ(RunUntilSent("create g.worker.me"), 3s);
  EXPECT_THAT(TakeNotices(),
              ElementsAre("warning: Request for a record failed"));
}

TEST_F(StuckRecord, RetryAfterAlsoDelaysTheDeletionOfGarbage) {
  Withhold("create");
  Lock("1", "b");
  Fail(ErrorCode::kThrottled, 30s);
  Put(LeaseOf("g.lock.a", "me"));
  EXPECT_EQ(RunUntilSent("delete g.lock.a"), 30s);
}

TEST_F(StuckRecord, DelaysOnlyItsOwnUnlock) {
  Lock("1", "a");
  Lock("2", "b");
  Withhold("delete g.lock.a");
  const auto& stuck = Unlock("1");
  EXPECT_TRUE(Unlock("2"));
  EXPECT_FALSE(stuck);
}

TEST_F(StuckRecord, AChangeOfItsHoldGetsAReplyBeforeTheSidecarEnds) {
  Lock("1", "a");
  Call hold;
  hold.verb = Call::Verb::kHold;
  hold.grant = "1";
  hold.hold.at_most = 1h;
  Submit(hold);
  Pass(20s);
  Withhold("read");
  const auto& reply = Submit(hold);
  Fail(ErrorCode::kOutcomeUnknown);
  Give(Drain{});
  EXPECT_FALSE(member.Drained());
  Pass(1s);
  EXPECT_EQ(reply.value().outcome, Outcome::kOk);
  EXPECT_TRUE(member.Drained());
}

}  // namespace
}  // namespace tenure::group
