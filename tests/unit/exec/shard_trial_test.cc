#include "sidecar/exec/group/shard_trial.h"

#include <gtest/gtest.h>

#include <chrono>
#include <vector>

namespace tenure::exec {
namespace {

Instant AtSecond(int second) {
  return {std::chrono::seconds(second), std::chrono::seconds(second)};
}

GrantResponse ShardList(const std::vector<int>& shards, bool spare = false) {
  GrantResponse list;
  list.lease_duration = std::chrono::seconds(15);
  list.spare = spare;
  for (const int shard : shards) list.shards.emplace_back().shard = shard;
  return list;
}

TEST(ShardTrial, OneShardThatStaysHealthyProvesTheWorkerForGood) {
  ShardTrial trial;
  trial.OnList(ShardList({1, 2}));
  EXPECT_FALSE(trial.IsReady(AtSecond(0)));
  trial.OnStarted(1, AtSecond(0));
  trial.OnStarted(2, AtSecond(1));
  trial.OnFailed(1);
  trial.OnStarted(2, AtSecond(9));  // after an exit with 0
  EXPECT_FALSE(trial.IsReady(AtSecond(15)));
  EXPECT_EQ(trial.NextDeadline(AtSecond(15)), std::chrono::seconds(1));
  EXPECT_TRUE(trial.IsReady(AtSecond(16)));
  EXPECT_EQ(trial.NextDeadline(AtSecond(16)), Duration::max());
  trial.OnFailed(2);
  EXPECT_TRUE(trial.IsReady(AtSecond(17)));
}

TEST(ShardTrial, AShardThatHasLeftProvesNothing) {
  ShardTrial trial;
  trial.OnList(ShardList({1}));
  trial.OnStarted(1, AtSecond(0));
  trial.OnList(ShardList({}));
  EXPECT_FALSE(trial.IsReady(AtSecond(60)));
}

TEST(ShardTrial, AWorkerIsReadyWhileNoShardIsDueToItUnlessOneHasFailed) {
  ShardTrial trial;
  GrantResponse other_count;
  other_count.reason = "busy";
  trial.OnJoinResponse(other_count);
  EXPECT_TRUE(trial.IsReady(AtSecond(0)));
  trial.OnJoinResponse({});
  EXPECT_FALSE(trial.IsReady(AtSecond(0)));
  trial.OnList(ShardList({}, /*spare=*/true));
  EXPECT_TRUE(trial.IsReady(AtSecond(0)));
  trial.OnList(ShardList({1}, /*spare=*/true));
  EXPECT_FALSE(trial.IsReady(AtSecond(0)));
  trial.OnFailed(1);
  trial.OnList(ShardList({}, /*spare=*/true));
  EXPECT_FALSE(trial.IsReady(AtSecond(0)));
}

}  // namespace
}  // namespace tenure::exec
