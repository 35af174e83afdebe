// L1, L3 and what a calm world costs, on the production driver.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <string>
#include <vector>

#include "tests/sim/calm_world.h"
#include "tests/sim/checkers.h"

namespace tenure::sim {
namespace {

using std::chrono::milliseconds;
using std::chrono::minutes;
using std::chrono::seconds;

constexpr Duration kTakeOver = milliseconds(15'150);  // 15 s x 1.01
constexpr Duration kClockRoom = milliseconds(160);    // a clock 1 % slow

LeaseRecord FreeLease() {
  LeaseRecord record;
  record.duration_seconds = 1;
  return record;
}

std::int64_t RequestsOf(const History& history, int node, RequestKind kind,
                        TrueTime from) {
  return std::count_if(
      history.sent.begin(), history.sent.end(), [&](const Sent& sent) {
        return sent.node == node && sent.kind == kind && sent.at >= from;
      });
}

TEST(Liveness, AFreeLeaseIsAcquiredInTwoRoundTrips) {
  World world(CalmPlan(1, minutes(1)));
  world.service().lease(0).CreateByHand(FreeLease());
  world.RunUntil(seconds(20));  // the pod starts within these
  const History& history = world.history();
  ASSERT_FALSE(history.incidents.empty());
  ASSERT_EQ(HolderOf(world, 1), 0);
  const auto acquired =
      std::find_if(history.transitions.begin(), history.transitions.end(),
                   [](const Transitioned& one) {
                     return one.kind == Transition::Kind::kAcquired;
                   });
  ASSERT_NE(acquired, history.transitions.end());
  EXPECT_LE(acquired->at - history.incidents[0].at, milliseconds(20));
}

TEST(Liveness, AnAbsentLeaseIsAcquiredOnceItWasSeenToStandStill) {
  World world(CalmPlan(3, minutes(1)));
  const TrueTime held = RunUntilHeld(world, 3, -1, minutes(1));
  const TrueTime started = world.history().incidents[0].at;
  EXPECT_GE(held - started, kTakeOver - kClockRoom);
  EXPECT_LE(held - started, kTakeOver + kClockRoom + milliseconds(50));
}

TEST(Liveness, ACleanReleaseHandsOverWithinFiftyMilliseconds) {
  constexpr int kNodes = 21;
  World world(CalmPlan(kNodes, minutes(3)));
  world.RunUntil(minutes(1));
  const int holder = HolderOf(world, kNodes);
  ASSERT_GE(holder, 0);
  const TrueTime before = world.scene().now();
  world.node(holder).Drain();
  const TrueTime held = RunUntilHeld(world, kNodes, holder, minutes(2));
  // Work in the pod looks at the sidecar at least every 1.5 s and ends within
  // half a second: only then is the lease released (S10).
  TrueTime released{0};
  for (const Sent& sent : world.history().sent) {
    if (sent.kind == RequestKind::kRelease) released = sent.at;
  }
  ASSERT_GT(released, before);
  EXPECT_LE(held - released, milliseconds(50));
  // No herd: a standby that lost the race waits for the watch, and reads
  // nothing.
  for (int node = 0; node < kNodes; ++node) {
    if (node == holder) continue;
    EXPECT_LE(RequestsOf(world.history(), node, RequestKind::kAcquire, before),
              1);
    EXPECT_EQ(RequestsOf(world.history(), node, RequestKind::kRead, before), 0);
  }
}

TEST(Liveness, AKilledHolderIsFollowedWhenItsRecordStoodStill) {
  constexpr int kNodes = 3;
  World world(CalmPlan(kNodes, minutes(3)));
  world.RunUntil(minutes(1));
  const int holder = HolderOf(world, kNodes);
  ASSERT_GE(holder, 0);
  world.node(holder).Crash(minutes(2));
  const TrueTime held = RunUntilHeld(world, kNodes, holder, minutes(2));
  TrueTime changed{0};
  for (const Applied& applied : world.history().applied) {
    if (applied.node == holder) changed = std::max(changed, applied.at);
  }
  EXPECT_GE(held - changed, kTakeOver - kClockRoom);
  EXPECT_LE(held - changed, kTakeOver + kClockRoom + milliseconds(50));
}

// As machines are whose wall clocks are kept right, or were never set.
World& KeepClocksRight(World& world, int nodes, Duration apart) {
  for (int node = 0; node < nodes; ++node) {
    NodeClock& clock = world.node(node).clock();
    clock.SetRates(TrueTime{0}, ClockRates{});
    clock.StepWall(TrueTime{0}, node * apart);
  }
  return world;
}

TEST(Liveness, ACalmHolderOnlyWritesAndACalmStandbyAsksNothing) {
  constexpr int kNodes = 3;
  for (const char* preset : {"default", "patient"}) {
    WorldPlan plan = CalmPlan(kNodes, minutes(20));
    plan.times = *TimesForPreset(preset);
    World world(plan);
    KeepClocksRight(world, kNodes, Duration{0}).RunUntil(minutes(10));
    const int holder = HolderOf(world, kNodes);
    ASSERT_GE(holder, 0);
    world.RunUntil(minutes(20));
    for (int node = 0; node < kNodes; ++node) {
      const History& history = world.history();
      EXPECT_EQ(RequestsOf(history, node, RequestKind::kRead, minutes(10)), 0);
      const std::int64_t renewals =
          RequestsOf(history, node, RequestKind::kRenew, minutes(10));
      // Jittered down by up to a tenth.
      const std::int64_t least = minutes(10) / plan.times.renew_interval - 2;
      EXPECT_EQ(renewals, node == holder
                              ? std::clamp(renewals, least, least * 9 / 8 + 3)
                              : 0);
    }
    EXPECT_THAT(Violations(world.history()), testing::IsEmpty());
  }
}

// A few reads tell that the clocks differ, and not the watch is late.
TEST(Liveness, ClocksThatDifferCostAStandbyNextToNothing) {
  constexpr int kNodes = 3;
  for (const Duration apart : {milliseconds(600), milliseconds(1'500),
                               milliseconds(40'000), milliseconds(-40'000)}) {
    World world(CalmPlan(kNodes, minutes(12)));
    KeepClocksRight(world, kNodes, apart).RunUntil(minutes(12));
    for (int node = 0; node < kNodes; ++node) {
      EXPECT_LE(
          RequestsOf(world.history(), node, RequestKind::kRead, minutes(2)), 2)
          << apart.count();
    }
    EXPECT_THAT(Violations(world.history()), testing::IsEmpty());
  }
}

struct Outage {
  const char* name;
  std::vector<bool Link::*> faults;  // each request meets one of them
};

// A request that met a fault is never answered, even after the outage. The
// first write after the outage conflicts with another writer's (S5).
bool StaysHeld(const Outage& outage, const LeaseTimes& times, Duration lasts,
               int phase_percent) {
  WorldPlan plan = CalmPlan(1, minutes(10));
  plan.seed = static_cast<std::uint64_t>(phase_percent) + 1;
  plan.times = times;
  World world(plan);
  world.service().lease(0).CreateByHand(FreeLease());
  KeepClocksRight(world, 1, Duration{0}).RunUntil(seconds(30));
  world.RunUntil(LastChange(world, 0) +
                 times.renew_interval * (100 + phase_percent) / 100);
  const TrueTime start = world.scene().now();
  Chance chance(plan.seed);
  for (int step = 1; step <= 100; ++step) {
    world.service().link(0).*
        outage.faults[chance.Next() % outage.faults.size()] = true;
    world.RunUntil(start + lasts * step / 100);
    world.service().MendLink(0);
  }
  world.service().lease(0).EditByHand(
      [](LeaseRecord* record) { record->document = "label"; });
  world.RunUntil(start + lasts + times.renew_deadline);
  return HolderOf(world, 1) == 0 &&
         std::ranges::none_of(world.history().transitions,
                              [&](const Transitioned& one) {
                                return one.at >= start &&
                                       one.kind == Transition::Kind::kUncertain;
                              });
}

class RideOut : public testing::TestWithParam<Outage> {
 protected:
  static void ExpectSurvival(const LeaseTimes& times, Duration promised) {
    for (const Duration lasts : {promised, promised / 2}) {
      for (int phase = 0; phase < 100; phase += 3) {
        ASSERT_TRUE(StaysHeld(GetParam(), times, lasts, phase))
            << lasts / milliseconds(1) << " ms, from " << phase
            << "% of the renew interval";
      }
    }
  }
};

// L4, for the outages that `tenure plan` promises.
TEST_P(RideOut, AnOutageIsSurvivedWhileHeld) {
  ExpectSurvival(*TimesForPreset("fast"), milliseconds(900));
  ExpectSurvival(*TimesForPreset("default"), seconds(5));
  ExpectSurvival(*TimesForPreset("patient"), seconds(70));
  for (const Duration ride_out : {seconds(6), seconds(60)}) {
    ExpectSurvival(*TimesForRideOut(ride_out, seconds(4), seconds(2), 10'000),
                   ride_out);
  }
}

INSTANTIATE_TEST_SUITE_P(
    Liveness, RideOut,
    testing::Values(Outage{"Refused", {&Link::refused}},
                    Outage{"ConnectsHang", {&Link::connects_hang}},
                    Outage{"RequestsLost", {&Link::partitioned}},
                    Outage{"ResponsesLost", {&Link::half_open}},
                    Outage{"WritesLost", {&Link::writes_lost}},
                    Outage{"Mixed",
                           {&Link::refused, &Link::connects_hang,
                            &Link::partitioned, &Link::half_open,
                            &Link::writes_lost}}),
    [](const auto& outage) { return std::string(outage.param.name); });

// Ends the holder's term, and then the run as soon as `last` has been sent.
void ExpectExcusedAtTheEnd(Duration write, RequestKind last, Duration later) {
  WorldPlan plan = CalmPlan(2, minutes(9));
  plan.quiet_from = minutes(1);
  plan.traits.admission = write;
  plan.traits.applications.assign(2, Application::kNeverAsks);
  World world(plan);
  world.RunUntil(minutes(5));
  ASSERT_GE(HolderOf(world, 2), 0);
  SimNode& holder = world.node(HolderOf(world, 2));
  last == RequestKind::kRelease
      ? holder.Drain()
      : holder.RaiseFloor(0, holder.AnswerNow(0).generation);
  while (world.history().sent.back().kind != last) {
    ASSERT_LT(world.scene().now(), minutes(6));
    world.RunUntil(world.scene().now() + std::chrono::microseconds(100));
  }
  world.RunUntil(world.scene().now() + later);
  History history = world.history();
  history.length = world.scene().now();
  Excuses excuses;
  EXPECT_EQ(SomeoneHoldsAfterFaultsStop(history, &excuses), std::nullopt);
  EXPECT_THAT(excuses, testing::ElementsAre("a handover at the end"));
  history.length += minutes(1);
  EXPECT_NE(SomeoneHoldsAfterFaultsStop(history), std::nullopt);
}

TEST(LivenessChecker, ExcusesOnlyAHandoverThatTheEndOfTheRunCutsShort) {
  ExpectExcusedAtTheEnd(seconds(2), RequestKind::kRelease, seconds(0));
  ExpectExcusedAtTheEnd(seconds(2), RequestKind::kRelease, milliseconds(2100));
  ExpectExcusedAtTheEnd(milliseconds(3600), RequestKind::kAcquire, seconds(0));
}

TEST(LivenessChecker, StillShowsItsExcuseForAnIdleHolderAlone) {
  World world(PlanWorld(33932, minutes(10)));
  world.Run();
  History history = world.history();
  Excuses excuses;
  EXPECT_EQ(NoTermIsLostToSlowness(history, &excuses), std::nullopt);
  EXPECT_THAT(excuses,
              testing::ElementsAre("a slow request to an idle holder"));
  for (const Transitioned& one : history.transitions) {
    ChildRun& command = history.children.emplace_back();
    command.node = one.node;
    command.lease = one.lease;
  }
  EXPECT_NE(NoTermIsLostToSlowness(history), std::nullopt);
}

}  // namespace
}  // namespace tenure::sim
