// A worker and its shards between their usual states.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "tests/unit/group/shard_scene.h"

namespace tenure::group {
namespace {

class WorkerGrants : public testing::Test, public MemberScene {
 protected:
  void Disconnect() {
    Call gone;
    gone.verb = Call::Verb::kUnlock;
    gone.grant = "w";
    gone.caller_gone = true;
    Submit(gone);
  }
};

TEST_F(WorkerGrants, ARequestedShardOutlastsAListAndYieldsToAnotherHolder) {
  Withhold("create g.shard");
  Join("w", 1);
  Fail(ErrorCode::kForbidden);
  Give(Event{WatchEvent::Kind::kExpired, {}, ""});
  AddWorker(this, "x", 1);
  Put(LeaseOf("g.shard.0", "x", 1));
  TakeSent();
  Work(this, 5s);
  EXPECT_THAT(TakeSent(), testing::Not(testing::Contains("create g.shard.0")));
  Disconnect();
  EXPECT_EQ(stats().shard_failures, 0);
}

TEST_F(WorkerGrants, AShardThatIsCreatedAfterItsWorkerHasGoneIsDeleted) {
  Withhold("create g.shard");
  Join("w", 1);
  Disconnect();
  Serve();
  EXPECT_FALSE(Has("g.shard.0"));
}

TEST_F(WorkerGrants, ARollbackTakesTheShardsOfALeavingWorker) {
  Join("w", 1);
  Give(Drain{});
  ++membership.rollbacks;
  EXPECT_THAT(ShardsOf(this), testing::IsEmpty());
  EXPECT_EQ(Join("next", 1).value().outcome, Outcome::kDraining);
}

TEST_F(WorkerGrants, ARefusalByAdmissionEndsEvenALaterJoin) {
  Join("w", 1);
  Disconnect();
  Withhold("create");
  const auto& reply = Join("next", 1, kForever);
  Fail(ErrorCode::kRefused);
  Withhold("create");
  Pass(5s);
  EXPECT_EQ(reply.value().outcome, Outcome::kForbidden);
}

TEST_F(WorkerGrants, AStalledMarkThatAdmissionDropsIsRetriedAfterAPause) {
  Join("w", 2);
  AddWorker(this, "x", 2);
  Withhold("update g.shard");
  Work(this, 91s);
  Give(Response{TakeWithheld().id,
                Found{{server.objects.at("g.shard.1")}, 0, ""}});
  EXPECT_THAT(RunUntilSent("update g.shard.1"),
              testing::AllOf(testing::Ge(2s), testing::Le(4s)));
}

}  // namespace
}  // namespace tenure::group
