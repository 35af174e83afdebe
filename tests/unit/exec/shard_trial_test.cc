#include "sidecar/exec/group/shard_trial.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <chrono>
#include <string>
#include <vector>

namespace tenure::exec {
namespace {

using std::chrono::seconds;
using testing::ElementsAre;
using testing::IsEmpty;

constexpr seconds kNoCheck{0};

Instant AtSecond(int second) { return {seconds(second), seconds(second)}; }

GrantResponse ShardList(const std::vector<std::string>& grants,
                        bool spare = false) {
  GrantResponse list;
  list.lease_duration = seconds(90);  // The proof stays at 15 s.
  list.spare = spare;
  for (const std::string& grant : grants) list.shards.emplace_back().id = grant;
  return list;
}

// The seconds from `first` to `last` in which a report is due.
std::vector<int> ReportSeconds(ShardTrial* trial, int first, int last) {
  std::vector<int> due;
  for (int second = first; second <= last; ++second) {
    if (!trial->TakeUnready(AtSecond(second)).empty()) due.push_back(second);
  }
  return due;
}

TEST(ShardTrial, OneShardThatStaysHealthyProvesTheWorker) {
  ShardTrial trial(kNoCheck);
  trial.OnList(ShardList({"a", "b"}));
  EXPECT_FALSE(trial.IsReady(AtSecond(0)));
  trial.OnStarted("a", AtSecond(0));
  trial.OnStarted("b", AtSecond(1));
  trial.OnFailed("a", AtSecond(2));
  trial.OnStarted("b", AtSecond(9));  // after an exit with 0
  EXPECT_FALSE(trial.IsReady(AtSecond(15)));
  EXPECT_EQ(trial.NextDeadline(AtSecond(15)), seconds(1));
  EXPECT_TRUE(trial.IsReady(AtSecond(16)));
  EXPECT_EQ(trial.NextDeadline(AtSecond(16)), Duration::max());
  trial.OnFailed("a", AtSecond(17));
  EXPECT_TRUE(trial.IsReady(AtSecond(17)));
}

TEST(ShardTrial, TheProofIsLostWhenTheLastGoodShardFails) {
  ShardTrial trial(kNoCheck);
  trial.OnList(ShardList({"a"}));
  trial.OnStarted("a", AtSecond(0));
  EXPECT_TRUE(trial.IsReady(AtSecond(20)));
  trial.OnFailed("a", AtSecond(25));
  trial.OnStarted("a", AtSecond(26));
  EXPECT_FALSE(trial.IsReady(AtSecond(40)));
  EXPECT_TRUE(trial.IsReady(AtSecond(41)));
  trial.OnFailed("a", AtSecond(50));
  trial.OnList(ShardList({}));
  EXPECT_FALSE(trial.IsReady(AtSecond(99)));
  trial.OnList(ShardList({}, /*spare=*/true));
  EXPECT_TRUE(trial.IsReady(AtSecond(99)));
}

TEST(ShardTrial, AShardThatHasLeftProvesNothing) {
  ShardTrial trial(kNoCheck);
  trial.OnList(ShardList({"a"}));
  trial.OnStarted("a", AtSecond(0));
  trial.OnList(ShardList({}));
  EXPECT_FALSE(trial.IsReady(AtSecond(60)));
}

TEST(ShardTrial, AWorkerIsReadyWhileNoShardIsDueToItUnlessOneHasFailed) {
  ShardTrial trial(kNoCheck);
  GrantResponse other_count;
  other_count.reason = "busy";
  trial.OnJoinResponse(other_count);
  EXPECT_TRUE(trial.IsReady(AtSecond(0)));
  trial.OnJoinResponse({});
  EXPECT_FALSE(trial.IsReady(AtSecond(0)));
  trial.OnList(ShardList({}, /*spare=*/true));
  EXPECT_TRUE(trial.IsReady(AtSecond(0)));
  trial.OnList(ShardList({"a"}, /*spare=*/true));
  EXPECT_FALSE(trial.IsReady(AtSecond(0)));
  trial.OnFailed("a", AtSecond(0));
  trial.OnList(ShardList({}, /*spare=*/true));
  EXPECT_FALSE(trial.IsReady(AtSecond(0)));
}

TEST(ShardTrial, TheProofAndTheReportsFollowTheCheck) {
  ShardTrial trial(seconds(25));
  trial.OnList(ShardList({"a"}));
  trial.OnStarted("a", AtSecond(0));
  EXPECT_EQ(trial.NextDeadline(AtSecond(0)), seconds(10));
  EXPECT_THAT(ReportSeconds(&trial, 0, 30), ElementsAre(10, 20, 25, 27, 29));
  EXPECT_FALSE(trial.IsReady(AtSecond(30)));
  EXPECT_TRUE(trial.timed_out());
  trial.OnHealth(true, AtSecond(30));
  EXPECT_FALSE(trial.IsReady(AtSecond(44)));
  EXPECT_TRUE(trial.IsReady(AtSecond(45)));
  EXPECT_THAT(ReportSeconds(&trial, 30, 100), IsEmpty());
}

TEST(ShardTrial, AProvenWorkerThatTimesOutIsNotReadyOnceItsShardsHaveLeft) {
  ShardTrial trial(seconds(120));
  GrantResponse list = ShardList({"a"});
  list.trial_timeout = seconds(5);
  trial.OnList(list);
  trial.OnStarted("a", AtSecond(0));
  trial.OnHealth(true, AtSecond(0));
  EXPECT_TRUE(trial.IsReady(AtSecond(20)));
  trial.OnHealth(false, AtSecond(20));
  EXPECT_THAT(trial.TakeUnready(AtSecond(25)),
              ElementsAre(testing::FieldsAre("a", 1, seconds(5), seconds(5))));
  trial.OnList(ShardList({}));
  EXPECT_FALSE(trial.IsReady(AtSecond(26)));
}

TEST(ShardTrial, WithoutTrialsInTheSidecarAWorkerIsReadyAndReportsNothing) {
  ShardTrial trial(seconds(5));
  GrantResponse list = ShardList({"a"});
  list.trial_timeout = Duration{0};
  trial.OnList(list);
  trial.OnStarted("a", AtSecond(0));
  trial.OnFailed("a", AtSecond(0));
  EXPECT_TRUE(trial.IsReady(AtSecond(0)));
  EXPECT_THAT(ReportSeconds(&trial, 0, 30), IsEmpty());
}

}  // namespace
}  // namespace tenure::exec
