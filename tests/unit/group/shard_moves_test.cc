#include "sidecar/core/group/shards/shard_moves.h"

#include <gtest/gtest.h>

#include <chrono>
#include <string>
#include <utility>
#include <vector>

namespace tenure::group {
namespace {

using namespace std::chrono_literals;  // NOLINT(google-build-using-namespace)

// Shard 0 keeps failing in worker 0, and worker 1 has the next turn.
class RelapsingShard {
 public:
  RelapsingShard(const std::vector<int>& owners,
                 std::vector<PlannedWorker> workers)
      : workers_(std::move(workers)) {
    std::vector<PlannedShard> shards;
    for (const int owner : owners) {
      shards.push_back({owner});
      if (owner == 0) ++kept_;
    }
    std::vector<std::string> identities;
    while (identities.size() < workers_.size()) {
      identities.push_back(std::to_string(identities.size()));
    }
    moves_.Observe(shards, workers_, identities, kBegan);
  }

  // Its first four failures took 7 s, and the next one is a second away.
  bool LeavesAfter(Duration stay) {
    const Time now = kBegan + stay;
    return moves_.Leaves({0, kBegan, 7s, now + 1s}, workers_, 0, 1, kept_, now);
  }
  // An hour if it does not leave.
  Duration Stay() {
    Duration stay = 7s;
    while (stay < 1h && !LeavesAfter(stay)) stay += 1s;
    return stay;
  }

 private:
  static constexpr Time kBegan = 1h;

  std::vector<PlannedWorker> workers_;
  ShardMoves moves_;
  int kept_ = 0;
};

TEST(ShardMoves, AWorkerBelowItsShareIsTriedAtOnceOnlyIfItHasNoMarks) {
  EXPECT_EQ(RelapsingShard({0, 0}, {{{0}}, {}}).Stay(), 7s);
  EXPECT_EQ(RelapsingShard({0, 0}, {{{0}}, {{1}}}).Stay(), 200s);
}

TEST(ShardMoves, AWorkerThatHasItsShareMustFirstProveHealthy) {
  EXPECT_TRUE(RelapsingShard({0, 0, 0, 1}, {{{0}}, {}}).LeavesAfter(6s));
  RelapsingShard shard({0, 0, 0, 1, 1}, {{{0}}, {}});
  EXPECT_FALSE(shard.LeavesAfter(6s));
  EXPECT_TRUE(shard.LeavesAfter(7s));
}

TEST(ShardMoves, WhileNoShardRunsNoTurnGoesToAWorkerThatHoldsTooMany) {
  const PlannedWorker broken{{0, 1, 2, 3}};
  EXPECT_EQ(RelapsingShard({0, 1, 1, 1}, {broken, broken}).Stay(), 1h);
  EXPECT_EQ(RelapsingShard({0, 0, 1, 1}, {broken, broken}).Stay(), 200s);
  EXPECT_EQ(RelapsingShard({0, 1, 1, 1}, {broken, {{0}}}).Stay(), 200s);
}

TEST(ShardMoves, WhileNoShardRunsAnIdleWorkerShortensTheTurn) {
  const std::vector<PlannedWorker> broken(3, {{0, 1, 2, 3}});
  EXPECT_EQ(RelapsingShard({0, 0, 1, 2}, broken).Stay(), 135s);
  EXPECT_EQ(RelapsingShard({0, 0, 2, 2}, broken).Stay(), 40s);
}

TEST(ShardMoves, TheOnlyShardOfAWorkerStaysForAWholeTurn) {
  EXPECT_EQ(RelapsingShard({0}, {{{0}}, {{0}}}).Stay(), 200s);
}

TEST(ShardMoves, ATurnEndsEveryFiveSecondsInAWorkerOrInABrokenGroup) {
  for (const bool any_runs : {true, false}) {
    const PlannedWorker broken{{0, 1, 2}};
    RelapsingShard shard(
        {0, 1, 2}, {broken, broken, any_runs ? PlannedWorker{{0}} : broken});
    int ended = 0;
    for (Duration stay = 5min; stay < 7min; stay += 1s) {
      // The first minute has a burst.
      if (shard.LeavesAfter(stay) && stay >= 6min) ++ended;
    }
    EXPECT_EQ(ended, any_runs ? 12 : 4);
  }
}

TEST(ShardMoves, AShardStaysWhileAllOtherWorkersAreFull) {
  EXPECT_EQ(RelapsingShard({0, 0, 1}, {{{0}}, {{}, 1}}).Stay(), 1h);
}

}  // namespace
}  // namespace tenure::group
