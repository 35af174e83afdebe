#include "sidecar/support/cron/schedule.h"

#include <gtest/gtest.h>

#include <chrono>
#include <optional>

#include "sidecar/support/base/instant.h"
#include "tests/unit/cron/firings.h"

namespace tenure::cron {
namespace {

// Berlin's clock changes at 01:00 UTC on 28 March and 31 October 2027.
constexpr char kBerlin[] = "Europe/Berlin";

TEST(Schedule, SkippedFixedTimesFireOnceAtTheChange) {
  EXPECT_EQ(Firings("15,45 2 * * *", kBerlin, "2027-03-27T12:00", 2),
            "2027-03-28T01:00 2027-03-29T00:15");
  EXPECT_EQ(Firings("0 2,3 * * *", kBerlin, "2027-03-27T12:00", 2),
            "2027-03-28T01:00 2027-03-29T00:00");
}

TEST(Schedule, ARepeatedFixedTimeFiresOnlyTheFirstTime) {
  EXPECT_EQ(Firings("30 2 * * *", kBerlin, "2027-10-30T12:00", 2),
            "2027-10-31T00:30 2027-11-01T01:30");
  EXPECT_EQ(Firings("30 2 * * *", kBerlin, "2027-10-31T01:10", 1),
            "2027-11-01T01:30");
}

TEST(Schedule, AWildcardFollowsTheClock) {
  EXPECT_EQ(Firings("*/30 2 * * *", kBerlin, "2027-03-27T12:00", 1),
            "2027-03-29T00:00");
  for (const char* hourly : {"@hourly", "0 * * * *", "0 ? * * *"}) {
    EXPECT_EQ(Firings(hourly, kBerlin, "2027-10-30T23:30", 3),
              "2027-10-31T00:00 2027-10-31T01:00 2027-10-31T02:00");
  }
}

TEST(Schedule, ASkippedDayFiresAtTheChange) {
  EXPECT_EQ(Firings("0 12 30 12 *", "Pacific/Apia", "2011-12-01T00:00", 1),
            "2011-12-30T10:00");
}

TEST(Schedule, SummerTimeContinuesAfter2037) {
  EXPECT_EQ(Firings("0 12 1 1,7 *", kBerlin, "2038-01-01T00:00", 2),
            "2038-01-01T11:00 2038-07-01T10:00");
  EXPECT_EQ(Firings("0 12 1 1,7 *", kBerlin, "9999-01-01T00:00", 3),
            "9999-01-01T11:00 9999-07-01T10:00 never");
}

TEST(Schedule, ALeapDayIsFoundEightYearsAway) {
  EXPECT_EQ(Firings("0 0 29 2 *", "", "2096-02-29T00:00", 2),
            "2104-02-29T00:00 2108-02-29T00:00");
  EXPECT_EQ(
      Schedule::Parse("0 1 29 2 *", "").value().Latest(Utc("2104-02-29T00:59")),
      Utc("2096-02-29T01:00"));
}

TEST(Schedule, EveryCountsFromTheEpochInAnyZone) {
  EXPECT_EQ(Firings("@every 7m", kBerlin, "1970-01-01T00:08", 2),
            "1970-01-01T00:14 1970-01-01T00:21");
  EXPECT_EQ(Firings("@every 1d", kBerlin, "2027-03-27T12:00", 2),
            "2027-03-28T00:00 2027-03-29T00:00");
}

TEST(Schedule, NothingFiresOutsideTheYears1970To9999) {
  constexpr WallTime kLeast{std::chrono::microseconds::min()};
  constexpr WallTime kMost{std::chrono::microseconds::max()};
  for (const char* expression : {"* * * * *", "@every 1m"}) {
    const Schedule schedule = Schedule::Parse(expression, kBerlin).value();
    EXPECT_EQ(schedule.Next(kLeast), WallTime{});
    EXPECT_EQ(schedule.Latest(kLeast), std::nullopt);
    EXPECT_EQ(schedule.Next(kMost), std::nullopt);
    EXPECT_EQ(schedule.Latest(kMost), Utc("9999-12-31T23:59"));
  }
  EXPECT_EQ(Schedule::Parse("0 1 * * *", "").value().Latest(WallTime{}),
            std::nullopt);
}

TEST(Schedule, AnEmptyOneNeverFires) {
  EXPECT_EQ(Schedule().Next(WallTime{}), std::nullopt);
  EXPECT_EQ(Schedule().Latest(WallTime{}), std::nullopt);
}

}  // namespace
}  // namespace tenure::cron
