#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "sidecar/exec/lease/waiter.h"
#include "tests/unit/exec/boot_instant.h"

namespace tenure::exec {
namespace {

using std::chrono::seconds;
using testing::HasSubstr;

status::LeaseStatus OtherHolds() {
  status::LeaseStatus report;
  report.certainty = Certainty::kStandby;
  report.holder = "pod-b_1_2";
  report.holder_generation = 12;
  report.holder_activity = "command";
  return report;
}

// The exit code when the holder still renews after `waited`; -1: it waits on.
int SkipCodeAfter(status::LeaseStatus report, Duration waited) {
  WaiterOptions options;
  options.skip_if_held = true;
  options.once = "day:1";
  Waiter waiter(options, At(Duration{0}));
  report.take_over = seconds(15);
  report.holder_silent = Duration{0};
  report.asked = At(waited);
  waiter.OnReport(report);
  const auto end = waiter.Decide(report.asked);
  return end ? end->exit_code : -1;
}

TEST(SkipIfHeld, NeverExitsWith0BesideAnIdleHolder) {
  status::LeaseStatus report = OtherHolds();
  report.holder_activity = "idle";
  EXPECT_EQ(SkipCodeAfter(report, seconds(45)), -1);
  EXPECT_EQ(SkipCodeAfter(report, seconds(46)), 75);
}

TEST(SkipIfHeld, TakesAClientGoElectorForWorking) {
  status::LeaseStatus report = OtherHolds();
  report.holder_activity = "";
  report.holder_generation = 0;
  EXPECT_EQ(SkipCodeAfter(report, seconds(2)), -1);
  EXPECT_EQ(SkipCodeAfter(report, seconds(3)), 0);
}

TEST(SkipIfHeld, TakesNoRegistrationForProofOfWork) {
  status::LeaseStatus report;
  report.certainty = Certainty::kHeld;
  report.runs_under_way = {"day:1"};
  report.holder_activity = "idle";
  EXPECT_EQ(SkipCodeAfter(report, seconds(60)), -1);
  report.holder_activity = "command";
  EXPECT_EQ(SkipCodeAfter(report, seconds(0)), 0);
}

TEST(SkipIfHeld, SkipsIfTheHolderWasSeenToRenewSinceTheStart) {
  WaiterOptions options;
  options.skip_if_held = true;
  Waiter waiter(options, At(seconds(10)));
  status::LeaseStatus report = OtherHolds();
  report.lease = "billing";
  report.asked = At(seconds(14));
  waiter.OnReport(report);
  EXPECT_FALSE(waiter.Decide(At(seconds(14)))) << "it may be dead";
  report.holder_silent = seconds(2);
  waiter.OnReport(report);
  EXPECT_FALSE(waiter.Decide(At(seconds(14)))) << "it may have died since";
  report.holder_silent = seconds(1);
  waiter.OnReport(report);
  const auto end = waiter.Decide(At(seconds(14)));
  ASSERT_TRUE(end);
  EXPECT_EQ(end->exit_code, 0);
  EXPECT_EQ(end->message,
            "skipped; nothing was run: lease billing is held by pod-b, "
            "generation 12");
}

TEST(SkipIfHeld, LooksWhetherTheHolderIsAliveAlsoWithATimeoutOf0) {
  WaiterOptions options;
  options.timeout = Duration{0};
  options.skip_if_held = true;
  Waiter waiter(options, At(Duration{0}));
  waiter.OnReport(OtherHolds());
  EXPECT_FALSE(waiter.Decide(At(seconds(1))));
  EXPECT_EQ(waiter.Decide(At(seconds(5)))->exit_code, 75) << "it may be dead";
  status::LeaseStatus alive = OtherHolds();
  alive.asked = At(seconds(4));
  alive.holder_silent = seconds(1);
  waiter.OnReport(alive);
  EXPECT_EQ(waiter.Decide(At(seconds(4)))->exit_code, 0);
}

TEST(SkipIfHeld, SpeaksOfWaitingOnlyIfTheHolderDoesNotRenew) {
  WaiterOptions options;
  options.skip_if_held = true;
  Waiter waiter(options, At(Duration{0}));
  status::LeaseStatus report = OtherHolds();
  report.renew_interval = seconds(2);
  waiter.OnReport(report);
  EXPECT_FALSE(waiter.TakeLine(At(seconds(4))));
  EXPECT_TRUE(waiter.TakeLine(At(seconds(5))));
}

TEST(SkipIfHeld, DoesNotSkipOneOfSeveralSlots) {
  WaiterOptions options;
  options.skip_if_held = true;
  Waiter waiter(options, At(Duration{0}));
  status::LeaseStatus report = OtherHolds();
  report.slot = true;
  waiter.OnReport(report);
  const auto end = waiter.Decide(At(seconds(1)));
  ASSERT_TRUE(end);
  EXPECT_EQ(end->exit_code, 64);
  EXPECT_THAT(end->message, HasSubstr("another slot may be free"));
}

TEST(SkipIfHeld, SkipsARunThatIsUnderWay) {
  WaiterOptions options;
  options.once = "b-20";
  options.skip_if_held = true;
  Waiter waiter(options, At(Duration{0}));
  status::LeaseStatus busy;
  busy.certainty = Certainty::kHeld;
  busy.holder_activity = "command";
  busy.runs_under_way = {"b-20"};
  waiter.OnReport(busy);
  EXPECT_THAT(waiter.Decide(At(seconds(1)))->message,
              HasSubstr("nothing was run: run b-20 is under way"));
}

}  // namespace
}  // namespace tenure::exec
