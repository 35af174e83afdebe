// Scenes: the lease goes to a pod whose application can use it (L6).
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <cstddef>
#include <string>
#include <vector>

#include "tests/sim/calm_world.h"
#include "tests/sim/checkers.h"

namespace tenure::sim {
namespace {

using std::chrono::milliseconds;
using std::chrono::minutes;
using std::chrono::seconds;

struct Odd {
  const char* name;
  Application kind;
};

class AnOddApplication : public testing::TestWithParam<Odd> {};

// The odd one holds, and the other comes later.
void LetTheOddOneBegin(World& world) {
  while (HolderOf(world, 2) != 0) {
    ASSERT_LT(world.scene().now(), minutes(2));
    world.node(1).Crash(milliseconds(500));
    world.RunUntil(world.scene().now() + milliseconds(100));
  }
}

TEST_P(AnOddApplication, LetsOneThatNeedsTheLeaseHaveIt) {
  WorldPlan plan = CalmPlan(2, minutes(10));
  plan.traits.applications = {GetParam().kind, Application::kWorks};
  World world(plan);
  LetTheOddOneBegin(world);
  const TrueTime began = world.scene().now();
  EXPECT_LE(RunUntilHeld(world, 2, 0, minutes(9)) - began, seconds(15));
  // And keeps it.
  world.RunUntil(minutes(9));
  EXPECT_EQ(HolderOf(world, 2), 1);
}

// What was slow once is not slow for ever, also for one who asks the API server
// next to nothing.
TEST(AStandbyInNeed, HasTheLeaseAlsoAfterASlowSpell) {
  WorldPlan plan = CalmPlan(2, minutes(10));
  plan.traits.applications = {Application::kNeverAsks, Application::kWorks};
  World world(plan);
  // Cut off: its first requests get no answer.
  while (HolderOf(world, 2) != 0) {
    ASSERT_LT(world.scene().now(), minutes(2));
    world.service().link(1).partitioned = true;
    world.RunUntil(world.scene().now() + milliseconds(100));
  }
  world.RunUntil(minutes(3));
  world.service().MendLink(1);
  EXPECT_LE(RunUntilHeld(world, 2, 0, minutes(9)), minutes(3) + seconds(15));
}

// Up to the slowest writes with which a lease can be kept. A holder that needs
// the lease never doubts it, however the other asks.
TEST(AStandbyInNeed, HasTheLeaseAlsoWhereWritesAreSlow) {
  for (int ms = 500; ms < 3500; ms += 120) {
    for (const Application first :
         {Application::kNeverAsks, Application::kWorks}) {
      SCOPED_TRACE(ms);
      WorldPlan plan = CalmPlan(2, minutes(10));
      plan.traits.applications = {first, Application::kWorks};
      plan.traits.admission = milliseconds(ms);
      World world(plan);
      LetTheOddOneBegin(world);
      const TrueTime began = world.scene().now();
      if (first == Application::kNeverAsks) {
        EXPECT_LE(RunUntilHeld(world, 2, 0, minutes(9)) - began,
                  seconds(ms < 2000 ? 30 : 45));
      }
      while (world.scene().now() < minutes(5)) {
        ASSERT_EQ(HolderOf(world, 2), first == Application::kWorks ? 0 : 1);
        world.RunUntil(world.scene().now() + milliseconds(100));
      }
    }
  }
}

// Where nobody needs it more, the lease is held all the same.
TEST_P(AnOddApplication, HoldsWhereNobodyElseNeedsIt) {
  WorldPlan plan = CalmPlan(2, minutes(20));
  plan.traits.applications = {GetParam().kind, Application::kNeverAsks};
  World world(plan);
  world.RunUntil(minutes(1));
  int held = 0;
  constexpr int kLooks = 18 * 60 * 4;
  for (int look = 0; look < kLooks; ++look) {
    held += HolderOf(world, 2) >= 0 ? 1 : 0;
    world.RunUntil(world.scene().now() + milliseconds(250));
  }
  EXPECT_GE(held, kLooks * 98 / 100);
}

// Both slots are taken, one of them in vain: whoever waits finds out which.
TEST(ASlot, IsNotKeptFromOneThatNeedsIt) {
  constexpr int kNodes = 3;
  for (const Application kind :
       {Application::kNeverAsks, Application::kCrashLoops}) {
    for (int odd = 0; odd < kNodes; ++odd) {
      WorldPlan plan = CalmPlan(kNodes, minutes(10));
      plan.leases = 2;
      plan.policy = LeaseSetPolicy::kAny;
      plan.traits.applications.assign(kNodes * 2, Application::kWorks);
      const auto first = static_cast<std::size_t>(odd) * 2;
      plan.traits.applications[first] = kind;
      plan.traits.applications[first + 1] = kind;
      World world(plan);
      world.RunUntil(minutes(2));
      for (int node = 0; node < kNodes; ++node) {
        const bool holds =
            world.node(node).AnswerNow(0).certainty == Certainty::kHeld ||
            world.node(node).AnswerNow(1).certainty == Certainty::kHeld;
        EXPECT_EQ(holds, node != odd) << "node " << node << ", odd " << odd;
      }
    }
  }
}

INSTANTIATE_TEST_SUITE_P(
    That, AnOddApplication,
    testing::Values(Odd{"NeverAsks", Application::kNeverAsks},
                    Odd{"CrashLoops", Application::kCrashLoops},
                    Odd{"ReadsOnce", Application::kReadsOnce}),
    [](const auto& odd) { return std::string(odd.param.name); });

}  // namespace
}  // namespace tenure::sim
