// Scenes: how a process ends, and what its application leaves behind.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <functional>
#include <vector>

#include "tests/sim/calm_world.h"
#include "tests/sim/checkers.h"

namespace tenure::sim {
namespace {

using std::chrono::milliseconds;
using std::chrono::minutes;
using std::chrono::seconds;

constexpr int kShutdownNodes = 2;

// An application that registers no work relies on what it was told.
class AReader : public testing::Test {
 protected:
  static WorldPlan Plan() {
    WorldPlan plan = CalmPlan(kShutdownNodes, minutes(5));
    plan.traits.applications.assign(kShutdownNodes, Application::kReads);
    return plan;
  }
  void SetUp() override {
    world.RunUntil(minutes(1));
    holder = HolderOf(world, kShutdownNodes);
    ASSERT_GE(holder, 0);
  }
  void Judge() {
    const TrueTime held =
        RunUntilHeld(world, kShutdownNodes, holder, minutes(3));
    EXPECT_EQ(NobodyHoldsWhileAReaderRelies(world.history()), std::nullopt);
    // It goes on for up to 5 s; what it was told then lapses with the renew
    // deadline.
    EXPECT_LE(held, minutes(1) + seconds(16));
  }

  World world{Plan()};
  int holder = -1;
};

TEST_F(AReader, IsNotOvertakenAfterSigterm) {
  world.node(holder).Drain();
  Judge();
}

struct Away {
  const char* name;
  bool Link::* how;
};

class WithoutTheApiServer : public testing::TestWithParam<Away> {
 protected:
  // Without work; 20 s is the drain timeout.
  static void ExpectToEnd(World& world) {
    world.service().link(0).*GetParam().how = true;
    world.node(0).Drain();
    const int process = world.node(0).process();
    world.RunUntil(world.scene().now() + seconds(21));
    EXPECT_FALSE(world.node(0).alive() && world.node(0).process() == process);
    EXPECT_EQ(NoWorkIsImagined(world.history()), std::nullopt);
  }
  static WorldPlan Plan() {
    WorldPlan plan = CalmPlan(1, minutes(5));
    plan.traits.applications = {Application::kNeverAsks};
    return plan;
  }
};

TEST_P(WithoutTheApiServer, AHolderEndsInTime) {
  for (int phase = 0; phase < 5; ++phase) {
    World world(Plan());
    world.RunUntil(minutes(1) + phase * milliseconds(500));
    ASSERT_EQ(HolderOf(world, 1), 0);
    ExpectToEnd(world);
  }
}

TEST_P(WithoutTheApiServer, AStandbyEndsInTime) {
  World world(Plan());
  LeaseRecord anothers;
  anothers.holder = "another";
  anothers.duration_seconds = 3600;
  world.service().lease(0).CreateByHand(anothers);
  world.RunUntil(minutes(1));
  ASSERT_EQ(HolderOf(world, 1), -1);
  ExpectToEnd(world);
}

TEST_P(WithoutTheApiServer, OneThatIsJustAcquiringEndsInTime) {
  World world(Plan());
  const std::vector<Sent>& sent = world.history().sent;
  while (sent.empty() || sent.back().kind != RequestKind::kAcquire) {
    ASSERT_LT(world.scene().now(), minutes(1));
    world.RunUntil(world.scene().now() + std::chrono::microseconds(100));
  }
  ExpectToEnd(world);
}

INSTANTIATE_TEST_SUITE_P(
    Link, WithoutTheApiServer,
    testing::Values(Away{"Partitioned", &Link::partitioned},
                    Away{"Refused", &Link::refused},
                    Away{"HalfOpen", &Link::half_open}),
    [](const auto& away) { return std::string(away.param.name); });

// kill -9 of `tenure exec` and all that it runs, and nothing is left to report
// its work done.
class AKilledWrapper : public testing::Test {
 protected:
  // Kills while work is registered; long enough ago for its claim to be over.
  static void KillAt(World& world, int node, int lease) {
    while (!world.node(node).WorkRegistered(lease)) {
      ASSERT_LT(world.scene().now(), minutes(3));
      world.RunUntil(world.scene().now() + milliseconds(50));
    }
    world.RunUntil(world.scene().now() + seconds(1));
    world.worker(node, lease).Kill();
    ASSERT_FALSE(world.node(node).WorkRegistered(lease));
    world.RunUntil(world.scene().now() + seconds(20));
  }
};

TEST_F(AKilledWrapper, DelaysNoHandOver) {
  World world(CalmPlan(kShutdownNodes, minutes(10)));
  world.RunUntil(minutes(1));
  const int holder = HolderOf(world, kShutdownNodes);
  ASSERT_GE(holder, 0);
  KillAt(world, holder, 0);
  const TrueTime before = world.scene().now();
  world.node(holder).Drain();
  EXPECT_LE(RunUntilHeld(world, kShutdownNodes, holder, minutes(8)) - before,
            seconds(3));
}

TEST(AStalledSidecar, RightlyKeepsARunWhoseWrapperCouldNotReportItsEnd) {
  World world(CalmPlan(1, minutes(3)));
  SimNode& pod = world.node(0);
  world.worker(0, 0).RecordRuns();
  world.RunUntil(minutes(1));
  while (!pod.WorkRegistered(0)) {
    ASSERT_LT(world.scene().now(), minutes(2));
    world.RunUntil(world.scene().now() + milliseconds(50));
  }
  pod.Drain();
  pod.Stop(/*work_too=*/false);
  world.RunUntil(world.scene().now() + seconds(9));
  pod.Resume();
  world.Run();
  ASSERT_EQ(world.history().drains_given_up.size(), 1U);
  EXPECT_EQ(world.history().drains_given_up[0].work_running, 1);
  EXPECT_EQ(NoWorkIsImagined(world.history()), std::nullopt);
}

// Which gives up the second lease to contend for the first: only without work.
TEST_F(AKilledWrapper, KeepsNoProcessFromAnotherLease) {
  WorldPlan plan = CalmPlan(1, minutes(10));
  plan.leases = 2;
  World world(plan);
  world.RunUntil(minutes(1));
  ASSERT_EQ(world.node(0).AnswerNow(0).certainty, Certainty::kHeld);
  ASSERT_EQ(world.node(0).AnswerNow(1).certainty, Certainty::kHeld);
  KillAt(world, 0, 1);
  world.service().lease(0).Delete();
  world.RunUntil(minutes(8));
  EXPECT_EQ(world.node(0).AnswerNow(0).certainty, Certainty::kHeld);
  EXPECT_EQ(world.node(0).AnswerNow(1).certainty, Certainty::kHeld);
}

}  // namespace
}  // namespace tenure::sim
