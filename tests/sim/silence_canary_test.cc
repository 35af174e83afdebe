// S23 needs a rare course of events, so its seeded bugs get a scenario: the
// holder is cut off, while other pods try for the lease and exit.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <chrono>
#include <string>
#include <vector>

#include "sidecar/core/authority/canary.h"
#include "tests/sim/calm_world.h"
#include "tests/sim/checkers.h"

namespace tenure::sim {
namespace {

using std::chrono::seconds;

// Two pods start during the partition, and one of them leaves a note. If the
// holder returns, it is cut off again before the other pod starts anew.
std::vector<std::string> ViolationsWith(Canary canary, bool holder_returns) {
  WorldPlan plan = CalmPlan(3, std::chrono::minutes(5));
  plan.times = *EffectiveTimes({60, seconds(50), seconds(2)});
  World world(plan);
  const auto pass = [&world](int count) {
    world.RunUntil(world.scene().now() + seconds(count));
  };
  pass(120);
  const int holder = HolderOf(world, 3);
  SimNode& writer = world.node((holder + 1) % 3);
  SimNode& reader = world.node((holder + 2) % 3);
  bool& cut_off = world.service().link(holder).partitioned;
  released_canary = canary;
  cut_off = true;
  writer.Crash(seconds(1));
  reader.Crash(seconds(3));
  pass(35);
  writer.Drain();
  pass(2);
  if (canary == Canary::kNone) {
    EXPECT_NE(world.service().lease(0).lease()->silence, "");
  }
  if (holder_returns) {
    cut_off = false;
    pass(20);
    cut_off = true;
    reader.Crash(seconds(1));
  }
  world.Run();
  released_canary = Canary::kNone;
  std::vector<std::string> found = Violations(world.history());
  std::erase_if(found, [](const std::string& one) { return one[0] == 'L'; });
  return found;
}

TEST(SilenceCanaries, CountingATimeTwiceIsCaught) {
  EXPECT_THAT(ViolationsWith(Canary::kNone, false), testing::IsEmpty());
  EXPECT_THAT(ViolationsWith(Canary::kAddsUpSilences, false),
              testing::Contains(testing::StartsWith("S2 ")));
}

TEST(SilenceCanaries, ANoteFromBeforeARenewalIsCaught) {
  EXPECT_THAT(ViolationsWith(Canary::kNone, true), testing::IsEmpty());
  EXPECT_THAT(ViolationsWith(Canary::kTrustsAnySilence, true),
              testing::Contains(testing::StartsWith("S2 ")));
}

}  // namespace
}  // namespace tenure::sim
