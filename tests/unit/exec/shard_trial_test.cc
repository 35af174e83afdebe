#include "sidecar/exec/group/shard_trial.h"

#include <gtest/gtest.h>

#include <chrono>
#include <optional>
#include <string>
#include <vector>

namespace tenure::exec {
namespace {

using std::chrono::seconds;

constexpr bool kChecked = true;
constexpr bool kNoCheck = false;

Instant AtSecond(int second) { return {seconds(second), seconds(second)}; }

GrantResponse ShardList(const std::vector<std::string>& grants,
                        bool spare = false) {
  GrantResponse list;
  list.lease_duration = seconds(90);  // The proof stays at 15 s.
  list.trial_timeout = seconds(600);
  list.trial = WorkerTrial::kPending;
  list.spare = spare;
  for (const std::string& grant : grants) list.shards.emplace_back().id = grant;
  return list;
}

// It has started the shard "a" at second 0.
ShardTrial Started(bool checked, const GrantResponse& list = ShardList({"a"})) {
  ShardTrial trial(checked);
  trial.OnList(list);
  trial.OnStarted("a", AtSecond(0));
  return trial;
}

bool IsReadyAt(ShardTrial* trial, int second) {
  trial->Advance(AtSecond(second));
  return trial->IsReady();
}

TEST(ShardTrial, OneShardThatStaysHealthyProvesTheWorker) {
  ShardTrial trial = Started(kNoCheck, ShardList({"a", "b"}));
  trial.OnStarted("b", AtSecond(1));
  trial.OnFailed("a", AtSecond(2));
  trial.OnStarted("b", AtSecond(9));  // after an exit with 0
  EXPECT_FALSE(IsReadyAt(&trial, 15));
  EXPECT_EQ(trial.NextDeadline(AtSecond(15)), seconds(1));
  EXPECT_TRUE(IsReadyAt(&trial, 16));
  EXPECT_EQ(trial.NextDeadline(AtSecond(16)), Duration::max());
  trial.OnFailed("a", AtSecond(17));
  EXPECT_TRUE(IsReadyAt(&trial, 17));
}

TEST(ShardTrial, TheProofIsLostWhenTheLastGoodShardFails) {
  ShardTrial trial = Started(kNoCheck);
  EXPECT_EQ(trial.Advance(AtSecond(20)), WorkerTrial::kProven);
  trial.OnFailed("a", AtSecond(25));
  EXPECT_EQ(trial.Advance(AtSecond(25)), WorkerTrial::kPending);
  trial.OnStarted("a", AtSecond(26));
  EXPECT_FALSE(IsReadyAt(&trial, 40));
  EXPECT_TRUE(IsReadyAt(&trial, 41));
  trial.OnList(ShardList({}));
  EXPECT_TRUE(IsReadyAt(&trial, 99));
  EXPECT_EQ(trial.Gate(), ReadinessGate::kProven);
  EXPECT_FALSE(trial.needs_restart());
}

TEST(ShardTrial, AReportIsRepeatedUntilTheSidecarShowsIt) {
  ShardTrial trial = Started(kNoCheck);
  EXPECT_EQ(trial.Advance(AtSecond(15)), WorkerTrial::kProven);
  EXPECT_EQ(trial.Advance(AtSecond(15)), std::nullopt);
  GrantResponse list = ShardList({"a"});
  trial.OnList(list);
  EXPECT_EQ(trial.Advance(AtSecond(16)), WorkerTrial::kProven);
  list.trial = WorkerTrial::kProven;
  trial.OnList(list);
  EXPECT_EQ(trial.Advance(AtSecond(17)), std::nullopt);
}

TEST(ShardTrial, AShardThatHasLeftProvesNothing) {
  ShardTrial trial = Started(kNoCheck);
  trial.OnList(ShardList({}));
  EXPECT_FALSE(IsReadyAt(&trial, 60));
  EXPECT_FALSE(trial.needs_restart());
}

TEST(ShardTrial, AWorkerIsReadyWhileNoShardIsDueToItUnlessOneHasFailed) {
  ShardTrial trial(kNoCheck);
  GrantResponse other_count;
  other_count.reason = "busy";
  trial.OnJoinResponse(other_count);
  EXPECT_TRUE(IsReadyAt(&trial, 0));
  trial.OnJoinResponse({});
  EXPECT_FALSE(IsReadyAt(&trial, 0));
  trial.OnList(ShardList({}, /*spare=*/true));
  EXPECT_TRUE(IsReadyAt(&trial, 0));
  trial.OnList(ShardList({"a"}, /*spare=*/true));
  EXPECT_FALSE(IsReadyAt(&trial, 0));
  trial.OnStarted("a", AtSecond(0));
  trial.OnFailed("a", AtSecond(0));
  EXPECT_FALSE(trial.needs_restart());
  trial.OnList(ShardList({}, /*spare=*/true));
  EXPECT_FALSE(IsReadyAt(&trial, 0));
  EXPECT_TRUE(trial.needs_restart());
}

TEST(ShardTrial, TheProofOfAnotherWorkerCountsOnlyWhileItLasts) {
  GrantResponse list = ShardList({"a"});
  list.revision_proven = true;
  ShardTrial trial = Started(kChecked, list);
  trial.OnFailed("a", AtSecond(1));
  EXPECT_EQ(trial.Advance(AtSecond(9000)), std::nullopt);
  list.shards.clear();
  trial.OnList(list);
  EXPECT_TRUE(IsReadyAt(&trial, 9000));
  EXPECT_FALSE(trial.needs_restart());
  trial.OnList(ShardList({}));
  EXPECT_FALSE(IsReadyAt(&trial, 9000));
}

TEST(ShardTrial, TheTimeoutBeginsAfterTheStartLimit) {
  ShardTrial trial = Started(kChecked);
  trial.OnHealth(false, seconds(300), AtSecond(2));
  EXPECT_EQ(trial.NextDeadline(AtSecond(10)), seconds(890));
  trial.OnHealth(false, seconds(25), AtSecond(25));  // the startup probe passed
  EXPECT_EQ(trial.Advance(AtSecond(624)), std::nullopt);
  EXPECT_EQ(trial.Advance(AtSecond(625)), WorkerTrial::kUnready);
  EXPECT_EQ(trial.NextDeadline(AtSecond(625)), Duration::max());
  trial.OnHealth(true, seconds(25), AtSecond(630));
  EXPECT_EQ(trial.Advance(AtSecond(630)), WorkerTrial::kPending);
  EXPECT_FALSE(IsReadyAt(&trial, 644));
  EXPECT_TRUE(IsReadyAt(&trial, 645));
}

TEST(ShardTrial, AWorkerThatIsUnreadyWhileBusyIsProvenAndStaysSo) {
  ShardTrial trial = Started(kChecked);
  trial.OnHealth(true, seconds(0), AtSecond(1));
  trial.OnHealth(false, seconds(0), AtSecond(5));
  EXPECT_FALSE(IsReadyAt(&trial, 60));
  trial.OnHealth(true, seconds(0), AtSecond(61));
  EXPECT_EQ(trial.Advance(AtSecond(61)), WorkerTrial::kProven);
  trial.OnHealth(false, seconds(0), AtSecond(65));
  EXPECT_EQ(trial.Advance(AtSecond(9000)), std::nullopt);
}

TEST(ShardTrial, WithoutTrialsInTheSidecarAWorkerIsReadyAndReportsNothing) {
  GrantResponse list = ShardList({"a"});
  list.trial_timeout = Duration{0};
  ShardTrial trial = Started(kChecked, list);
  trial.OnFailed("a", AtSecond(0));
  EXPECT_EQ(trial.Advance(AtSecond(30)), std::nullopt);
  list.shards.clear();
  trial.OnList(list);
  EXPECT_TRUE(trial.IsReady());
  EXPECT_FALSE(trial.needs_restart());
}

}  // namespace
}  // namespace tenure::exec
