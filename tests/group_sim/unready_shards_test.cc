// Workers whose shards run but are not ready. The timeout is two minutes.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <cstddef>
#include <cstdint>

#include "tests/group_sim/world.h"

namespace tenure::group_sim {
namespace {

using namespace std::chrono_literals;  // NOLINT(google-build-using-namespace)

class UnreadyShards : public testing::TestWithParam<int> {
 protected:
  static constexpr std::int32_t kCount = 8;
  static constexpr Duration kNeverReady = Duration::max();

  UnreadyShards() : world_(static_cast<std::uint64_t>(GetParam())) {}
  ~UnreadyShards() override {
    EXPECT_THAT(world_.checker.violations(), testing::IsEmpty());
  }

  // As many as the parameter says.
  void JoinAll(Duration start_time) {
    for (int i = 0; i < GetParam(); ++i) Join(start_time);
    world_.Run(1min);
  }
  Worker* Join(Duration start_time) {
    Worker* const worker = world_.AddWorker(world_.AddSidecar(), kCount, 100ms);
    worker->SetStartTime(start_time);
    world_.Run(1s);
    return worker;
  }
  bool AllWork() const {
    std::size_t working = 0;
    for (const Worker& one : world_.workers) working += one.Working().size();
    return working == std::size_t{kCount};
  }
  // How long until AllWork() returns `wanted`; at most two hours.
  std::int64_t SecondsUntil(bool wanted) {
    std::int64_t passed = 0;
    for (; passed < 7200 && AllWork() != wanted; ++passed) world_.Run(1s);
    return passed;
  }

  World world_;
};

TEST_P(UnreadyShards, LeaveANewPodAfterTheTimeoutAndReturnEverMoreRarely) {
  JoinAll(0s);
  Join(kNeverReady);
  SecondsUntil(false);
  for (const std::int64_t pause : {170, 700, 1900}) {
    EXPECT_THAT(SecondsUntil(true),
                testing::AllOf(testing::Ge(120), testing::Le(135)));
    EXPECT_GE(SecondsUntil(false), pause);
  }
}

TEST_P(UnreadyShards, APodThatHasRecoveredGetsItsShareAgain) {
  JoinAll(0s);
  Worker* const late = Join(kNeverReady);
  world_.Run(3min);
  EXPECT_TRUE(AllWork());
  late->SetStartTime(0s);
  world_.Run(4min);
  EXPECT_TRUE(AllWork());
  world_.CheckShares(kCount, GetParam() + 1);
}

TEST_P(UnreadyShards, StartInTheEndIfAllPodsAreSlow) {
  JoinAll(7min);
  // A shard that has started may move for balance, and then begins again.
  EXPECT_LE(SecondsUntil(true), 3600);
  world_.Run(1h);
  const std::int64_t moves = world_.checker.count("shardGranted");
  world_.Run(1h);
  EXPECT_TRUE(AllWork());
  EXPECT_EQ(world_.checker.count("shardGranted"), moves);
}

INSTANTIATE_TEST_SUITE_P(Pods, UnreadyShards, testing::Values(1, 2, 3));

}  // namespace
}  // namespace tenure::group_sim
