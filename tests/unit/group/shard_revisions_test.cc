// One worker beside those of other revisions. tests/group_sim has whole
// rollouts.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <cstddef>
#include <cstdint>
#include <string>

#include "tests/unit/group/shard_scene.h"

namespace tenure::group {
namespace {

using testing::ElementsAre;
using testing::IsEmpty;
using testing::SizeIs;

Options WithRevision(const std::string& revision) {
  Options options = TestOptions();
  options.revision = revision;
  return options;
}

class WorkerOfARevision : public testing::Test, public MemberScene {
 protected:
  WorkerOfARevision() : MemberScene(WithRevision("mine")) {}

  void Other(const std::string& identity, const std::string& revision,
             bool proven) {
    AddMember(identity);
    Object worker = LeaseOf("g.worker." + identity, identity, shards_);
    worker.revision = revision;
    worker.proven = proven;
    Put(worker);
  }
  void Holds(const std::string& identity, std::int32_t number) {
    Put(LeaseOf("g.shard." + std::to_string(number), identity, shards_));
  }
  Outcome Report(WorkerTrial trial, const std::string& grant = "w") {
    Call call;
    call.verb = Call::Verb::kResult;
    call.grant = grant;
    call.trial = trial;
    return Submit(call).value().outcome;
  }
  // It holds all shards, and is proven.
  void Install() {
    Join("w", shards_);
    Report(WorkerTrial::kProven);
    Work(this, 1s);
  }
  // It holds shard 1 of two, and a proven worker the other.
  void BeginTrial() {
    shards_ = 2;
    Other("old", "old", true);
    Holds("old", 0);
    Join("w", shards_);
    Work(this, 1s);
    ASSERT_THAT(Numbers(this), ElementsAre(1));
  }
  void ReturnShard() {
    Unlock(ShardsOf(this).at(0).grant);
    Holds("old", 1);
    Work(this, 1s);
  }
  Reply Standing() { return QueryShards("w").value(); }
  const Object& Record() { return server.objects.at("g.worker.me"); }

  std::int32_t shards_ = 4;
};

TEST_F(WorkerOfARevision, PublishesItsProof) {
  Join("w", 1);
  EXPECT_EQ(Record().revision, "mine");
  EXPECT_FALSE(Record().proven);
  EXPECT_EQ(Report(WorkerTrial::kProven, "unknown"), Outcome::kLost);
  EXPECT_EQ(Report(WorkerTrial::kProven), Outcome::kOk);
  Work(this, 1s);
  EXPECT_TRUE(Record().proven);
  EXPECT_EQ(Standing().trial, WorkerTrial::kProven);
  EXPECT_FALSE(Standing().revision_proven);
}

TEST_F(WorkerOfARevision, RepeatsAProofThatAdmissionDroppedAfterAPause) {
  Join("w", 1);
  Withhold("update g.worker");
  Report(WorkerTrial::kProven);
  Work(this, 1s);
  Give(Response{TakeWithheld().id, Found{{Record()}, 0, ""}});
  EXPECT_THAT(RunUntilSent("update g.worker.me"),
              testing::AllOf(testing::Ge(2s), testing::Le(4s)));
}

TEST_F(WorkerOfARevision, LearnsOfAProofOnlyFromAWorkerOfItsRevision) {
  Join("w", shards_);
  Other("old", "old", true);
  Other("twin", "mine", false);
  Work(this, 1s);
  EXPECT_FALSE(Standing().revision_proven);
  Other("twin", "mine", true);
  Work(this, 1s);
  EXPECT_TRUE(Standing().revision_proven);
}

TEST_F(WorkerOfARevision, GivesOneShardToATrialAtOnceAndSharesAfterItsProof) {
  Install();
  Other("new", "new", false);
  Work(this, 1s);
  ASSERT_THAT(Numbers(this, /*draining=*/true), SizeIs(1));
  const std::int32_t given = Numbers(this, true).front();
  Work(this, 5s);
  EXPECT_THAT(Numbers(this, true), ElementsAre(given));
  Unlock(ShardsOf(this).at(static_cast<std::size_t>(given)).grant);
  Holds("new", given);
  Work(this, 1min);
  EXPECT_THAT(Numbers(this), SizeIs(3));
  Other("new", "new", true);
  Work(this, 1s);
  EXPECT_THAT(Numbers(this), SizeIs(2));
  EXPECT_THAT(Numbers(this, true), SizeIs(1));
  Work(this, 20s);
  EXPECT_THAT(Numbers(this, true), IsEmpty()) << "--drain-timeout applies";
}

TEST_F(WorkerOfARevision, StartsNoTrialWhileItsRequestForAShardIsOpen) {
  Install();
  Withhold("create g.shard");
  Unlock(ShardsOf(this).at(0).grant);
  Work(this, 1s);
  Other("new", "new", false);
  Work(this, 1s);
  EXPECT_THAT(Numbers(this, true), IsEmpty());
  Serve();
  Work(this, 1s);
  EXPECT_THAT(Numbers(this, true), SizeIs(1));
}

TEST_F(WorkerOfARevision, WaitsWithTheNextShardIfATrialDidNotTakeTheFirst) {
  shards_ = 1;
  Install();
  Other("new", "new", false);
  Work(this, 1s);
  Unlock(ShardsOf(this).at(0).grant);
  Work(this, 11s);
  EXPECT_THAT(Numbers(this), ElementsAre(0));
  Work(this, 25s);
  EXPECT_THAT(Numbers(this), ElementsAre(0));
  Work(this, 5s);
  EXPECT_THAT(Numbers(this, true), ElementsAre(0));
}

TEST_F(WorkerOfARevision, MarksTheShardOfAnUnreadyTrialBeforeItDrains) {
  BeginTrial();
  TakeNotices();
  Withhold("update g.worker");
  Report(WorkerTrial::kUnready);
  Work(this, 2s);
  EXPECT_THAT(Numbers(this), ElementsAre(1));
  Serve();
  Work(this, 1s);
  EXPECT_THAT(Record().failing, ElementsAre(1));
  EXPECT_THAT(Numbers(this, true), ElementsAre(1));
  EXPECT_THAT(TakeNotices(), ElementsAre("warning: A shard keeps failing"));
  EXPECT_EQ(stats().shard_failures, 1);
  ReturnShard();
  Work(this, 25s);
  EXPECT_THAT(Record().failing, ElementsAre(1));
  Work(this, 5s);
  EXPECT_THAT(Record().failing, IsEmpty());
}

TEST_F(WorkerOfARevision, KeepsItsShardsIfNoOtherRevisionCouldTakeThem) {
  Join("w", 1);
  Report(WorkerTrial::kUnready);
  Work(this, 1min);
  EXPECT_THAT(Numbers(this), ElementsAre(0));
  EXPECT_THAT(Record().failing, IsEmpty());
}

TEST_F(WorkerOfARevision, IsNotSpareAfterAFailedTrial) {
  BeginTrial();
  Other("older", "old", true);
  ReturnShard();
  EXPECT_FALSE(Standing().spare);
}

TEST_F(WorkerOfARevision, IsSpareOnlyBesideWorkersThatWillGiveItNoTrial) {
  shards_ = 1;
  Other("a", "", true);
  Holds("a", 0);
  Other("b", "mine", false);
  Join("w", shards_);
  Work(this, 1s);
  EXPECT_TRUE(Standing().spare);
  Other("c", "old", false);
  Work(this, 1s);
  EXPECT_FALSE(Standing().spare);
}

}  // namespace
}  // namespace tenure::group
