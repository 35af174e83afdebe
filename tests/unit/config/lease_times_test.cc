#include "sidecar/config/lease_times.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <chrono>

#include "sidecar/config/settings.h"
#include "sidecar/core/authority/authority_options.h"
#include "sidecar/core/authority/renewal_schedule.h"
#include "sidecar/support/base/instant.h"

namespace tenure::config {
namespace {

using std::chrono::milliseconds;
using std::chrono::seconds;
using testing::ElementsAre;
using testing::HasSubstr;
using testing::StartsWith;

LeaseTimes Planned(const Settings& settings) {
  const auto times = ChooseTimes(settings, {});
  EXPECT_TRUE(times.has_value()) << times.error().front();
  return times.value_or(LeaseTimes{});
}

TEST(ChooseTimes, DefaultIsThatOfClientGo) {
  const LeaseTimes times = Planned({});
  EXPECT_EQ(times.lease_duration_seconds, 15);
  EXPECT_EQ(times.renew_deadline, seconds(10));
  EXPECT_EQ(times.renew_interval, seconds(2));
  EXPECT_EQ(times.drift_ppm, 10'000);
}

TEST(ChooseTimes, APresetGivesWayToWhatIsSetAlone) {
  Settings settings;
  settings.preset = "fast";
  settings.lease_duration = seconds(4);
  settings.renew_deadline = seconds(2);
  const LeaseTimes times = Planned(settings);
  EXPECT_EQ(times.lease_duration_seconds, 4);
  EXPECT_EQ(times.renew_deadline, seconds(2));
  EXPECT_EQ(times.renew_interval, milliseconds(500));
}

TEST(ChooseTimes, ALeaseDurationAloneScalesTheOthers) {
  Settings settings;
  settings.lease_duration = seconds(10);
  EXPECT_EQ(Planned(settings).renew_deadline, milliseconds(6600));
  EXPECT_EQ(Planned(settings).renew_interval, milliseconds(1300));
  settings.lease_duration = seconds(60);
  EXPECT_EQ(Planned(settings).renew_deadline, seconds(40));
  for (const char* const preset : {"fast", "default", "patient"}) {
    settings.preset = preset;
    for (int whole = 2; whole <= 300; ++whole) {
      settings.lease_duration = seconds(whole);
      EXPECT_EQ(Planned(settings).lease_duration_seconds, whole) << preset;
    }
  }
}

TEST(ChooseTimes, ThePresetsTimesStayIfScaledOnesDoNotFit) {
  Settings settings;
  settings.lease_duration = seconds(60);
  settings.stop_budget = seconds(30);
  EXPECT_EQ(Planned(settings).renew_deadline, seconds(10));
  EXPECT_EQ(Planned(settings).renew_interval, seconds(2));
  EXPECT_FALSE(OthersFollowLeaseDuration(settings));
}

TEST(ChooseTimes, RideOutLeavesTheStopBudget) {
  Settings settings;
  settings.ride_out = seconds(30);
  settings.stop_budget = seconds(8);
  const LeaseTimes times = Planned(settings);
  EXPECT_GE(times.renew_deadline, seconds(32));
  EXPECT_GE(ValidFor(times) - times.renew_deadline, seconds(8));
  EXPECT_LT(ValidFor(times) - times.renew_deadline, seconds(10));
}

TEST(ChooseTimes, TheStopBudgetIsKeptBesideForeignContenders) {
  Settings settings;
  settings.ride_out = seconds(30);
  settings.foreign_contenders = true;
  const LeaseTimes times = Planned(settings);
  EXPECT_TRUE(times.foreign_contenders);
  EXPECT_GE(ValidFor(times) - times.renew_deadline, seconds(5));
}

TEST(ChooseTimes, AStopBudgetAloneLengthensTheLease) {
  Settings settings;
  settings.stop_budget = seconds(20);
  EXPECT_EQ(Planned(settings).lease_duration_seconds, 31);
}

TEST(ChooseTimes, AStopBudgetThatDoesNotFitIsRefusedWithTheArithmetic) {
  Settings settings;
  settings.stop_budget = seconds(8);
  settings.lease_duration = seconds(15);
  const auto times = ChooseTimes(settings, {});
  ASSERT_FALSE(times.has_value());
  EXPECT_THAT(times.error(),
              ElementsAre("stop-budget: expected to fit between the renew "
                          "deadline and the lease's expiry: 14s850ms - 10s = "
                          "4s850ms, found 8s; raise lease-duration to 19s"));
}

TEST(ChooseTimes, ImpossibleSetsAreRefusedWithTheArithmetic) {
  Settings settings;
  settings.lease_duration = seconds(10);
  settings.renew_deadline = seconds(10);
  const auto times = ChooseTimes(settings, {});
  ASSERT_FALSE(times.has_value());
  EXPECT_THAT(times.error(), ElementsAre(HasSubstr("9.9s")));
}

TEST(ChooseTimes, ProblemsNameThePlacesTheyComeFrom) {
  Settings settings;
  settings.lease_duration = seconds(10);
  settings.renew_deadline = seconds(12);
  const auto times =
      ChooseTimes(settings, {{"renew-deadline", "--renew-deadline"},
                             {"lease-duration", "t.yaml:3:16 leaseDuration"},
                             {"lease", "--lease"}});
  ASSERT_FALSE(times.has_value());
  EXPECT_THAT(
      times.error(),
      ElementsAre(StartsWith("t.yaml:3:16 leaseDuration, --renew-deadline: ")));
}

TEST(ChooseTimes, APartOfASecondIsNoLeaseDuration) {
  for (const Duration value :
       {Duration(milliseconds(2500)), Duration(std::chrono::hours(169))}) {
    Settings settings;
    settings.lease_duration = value;
    const auto times = ChooseTimes(settings, {});
    ASSERT_FALSE(times.has_value());
    EXPECT_THAT(times.error(), ElementsAre(HasSubstr("whole seconds")));
  }
}

TEST(ChooseTimes, PresetAndRideOutExcludeEachOther) {
  Settings settings;
  settings.ride_out = seconds(30);
  EXPECT_TRUE(ChooseTimes(settings, {}).has_value());
  const auto times = ChooseTimes(settings, {{"preset", "--preset"}});
  ASSERT_FALSE(times.has_value());
  EXPECT_THAT(times.error(), ElementsAre(HasSubstr("remove one of the two")));
}

}  // namespace
}  // namespace tenure::config
