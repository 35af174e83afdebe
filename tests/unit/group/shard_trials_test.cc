// The plan and the rests of revisions on trial. tests/group_sim has whole
// rollouts.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <chrono>
#include <string>
#include <vector>

#include "sidecar/core/group/shards/shard_plan.h"
#include "sidecar/core/group/shards/trial_tries.h"

namespace tenure::group {
namespace {

using std::chrono::minutes;
using std::chrono::seconds;
using testing::ElementsAre;
using testing::IsEmpty;

PlannedWorker Proven(const std::string& revision) {
  return {{}, 0, revision, true};
}
PlannedWorker Unproven(const std::string& revision,
                       const ShardNumbers& marked = {}) {
  return {marked, 0, revision, false};
}

ShardPlan PlanOf(int self, const std::vector<int>& owners,
                 const std::vector<PlannedWorker>& workers) {
  std::vector<PlannedShard> shards;
  shards.reserve(owners.size());
  for (const int owner : owners) shards.push_back({owner});
  return PlanShards(shards, workers, self);
}

TEST(TrialPlan, TheWorkerThatRunsMostGivesOneShard) {
  const std::vector workers{Proven("a"), Unproven("a"), Unproven("b")};
  EXPECT_FALSE(PlanOf(0, {0, 1, 1}, workers).starts_trial);
  EXPECT_TRUE(PlanOf(1, {0, 1, 1}, workers).starts_trial);
  EXPECT_TRUE(PlanOf(0, {0}, workers).starts_trial);
  EXPECT_FALSE(PlanOf(1, {kHeldByNoWorker, 1, 1}, workers).starts_trial);
  EXPECT_FALSE(PlanOf(1, {2, 1, 1}, workers).starts_trial);
}

TEST(TrialPlan, ARevisionOnTrialTakesOneFreeShardUnlessOthersAreFull) {
  std::vector workers{Proven("a"), Unproven("b", {0}), Unproven("b"),
                      Unproven("b")};
  const std::vector<int> free(4, kFreeShard);
  EXPECT_THAT(PlanOf(0, free, workers).take, ElementsAre(1, 2, 3));
  EXPECT_THAT(PlanOf(2, free, workers).take, ElementsAre(0));
  workers[0].max_shards = 1;
  EXPECT_THAT(PlanOf(3, free, workers).take, testing::SizeIs(1));
}

TEST(TrialPlan, SharesAreEqualWithoutAProvenWorkerOrWithoutARevision) {
  const std::vector<int> owners(6, 0);
  for (const auto& workers : {std::vector{Unproven("a"), Unproven("b")},
                              std::vector{Unproven(""), Unproven("b")},
                              std::vector{Proven("a"), Unproven("")}}) {
    const ShardPlan plan = PlanOf(0, owners, workers);
    EXPECT_EQ(plan.quota, 3);
    EXPECT_FALSE(plan.starts_trial);
    EXPECT_TRUE(plan.other_revision_takes);
  }
}

TEST(TrialPlan, AScaleUpBesideAFailedReleaseIsNoMoveToAnotherRevision) {
  const ShardPlan plan =
      PlanOf(0, {0, 0, 0, 0}, {Proven("a"), Unproven("a"), Unproven("b", {1})});
  EXPECT_EQ(plan.quota, 2);
  EXPECT_FALSE(plan.starts_trial);
  EXPECT_FALSE(plan.other_revision_takes);
}

TEST(TrialPlan, AFullWorkerOfAnotherRevisionTakesNoShard) {
  std::vector workers{Proven("a"), Unproven("b")};
  EXPECT_TRUE(PlanOf(1, {0, 1}, workers).other_revision_takes);
  workers[0].max_shards = 1;
  EXPECT_FALSE(PlanOf(1, {0, 1}, workers).other_revision_takes);
}

// How long the worker rests after a try of `length` that began at `now`.
Duration RestAfter(TrialTries* tries, Duration length, Time* now) {
  tries->OnHeld(5, *now);
  const Time ended = *now + length;
  EXPECT_TRUE(tries->OnIdle(ended));
  EXPECT_FALSE(tries->OnIdle(ended));
  *now = kNever;
  EXPECT_THAT(tries->Marked(ended, now), ElementsAre(5));
  EXPECT_THAT(tries->Marked(*now, now), IsEmpty());
  return *now - ended;
}

TEST(TrialTries, ARestIsThreeTimesTheLastOneOrTheTry) {
  TrialTries tries;
  Time now = minutes(1);
  EXPECT_EQ(RestAfter(&tries, seconds(7), &now), seconds(30));
  EXPECT_EQ(RestAfter(&tries, seconds(7), &now), seconds(90));
  EXPECT_EQ(RestAfter(&tries, seconds(7), &now), seconds(270));
  EXPECT_EQ(RestAfter(&tries, minutes(10), &now), minutes(30));
}

TEST(TrialTries, ARestThatWasCutShortDoesNotGrow) {
  TrialTries tries;
  Time now = minutes(1);
  for (int i = 0; i < 100; ++i) {
    EXPECT_EQ(RestAfter(&tries, seconds(7), &now), seconds(30));
    now -= seconds(29);
  }
}

TEST(TrialTries, ShardsAreMarkedBeforeTheyAreGivenUp) {
  TrialTries tries;
  Time next = kNever;
  EXPECT_FALSE(tries.GiveUp());
  tries.OnHeld(2, seconds(1));
  EXPECT_THAT(tries.Marked(seconds(2), &next), IsEmpty());
  EXPECT_TRUE(tries.GiveUp());
  EXPECT_FALSE(tries.GiveUp());
  EXPECT_THAT(tries.Marked(seconds(2), &next), ElementsAre(2));
}

}  // namespace
}  // namespace tenure::group
