// Random schedules in every zone, against a clock that is watched minute by
// minute.
#include <gtest/gtest.h>

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "sidecar/support/base/instant.h"
#include "sidecar/support/base/prng.h"
#include "sidecar/support/cron/calendar.h"
#include "sidecar/support/cron/embedded_zones.h"
#include "sidecar/support/cron/expression.h"
#include "sidecar/support/cron/schedule.h"
#include "sidecar/support/cron/time_zone.h"

namespace tenure::cron {
namespace {

using std::chrono::local_seconds;
using std::chrono::sys_seconds;

constexpr std::chrono::minutes kMinute(1);
constexpr std::chrono::days kDay(1);

std::string RandomField(Prng* random, unsigned lowest, unsigned count) {
  const std::uint64_t low = lowest + random->Below(count);
  const std::uint64_t high = low + random->Below(lowest + count - low);
  const std::string step = std::to_string(1 + random->Below(count));
  const std::vector<std::string> forms{
      "*", "*/" + step, std::to_string(low),
      std::to_string(lowest) + "," + std::to_string(low),
      std::to_string(low) + "-" + std::to_string(high)};
  return forms[random->Below(forms.size())];
}

std::string RandomExpression(Prng* random) {
  std::string text = RandomField(random, 0, 60);
  // Most clocks change in the first hours of a day.
  text += ' ' + RandomField(random, 0, random->Below(2) == 0 ? 4 : 24);
  if (random->Below(3) != 0) return text + " * * *";
  text += ' ' + RandomField(random, 1, 29);
  text += ' ' + RandomField(random, 1, 12);
  return text + ' ' + RandomField(random, 0, 7);
}

// A day or two before a clock change, if the zone has one within a year. Since
// 1973, every offset is whole minutes.
sys_seconds RandomStart(Prng* random, const TimeZone& zone) {
  const std::uint64_t years = random->Below(4) == 0 ? 8000 : 80;
  sys_seconds time(kDay * (1100 + random->Below(years * 365)));
  for (int i = 0; i < 366; ++i, time += kDay) {
    if (zone.ClockAt(time + kDay) - zone.ClockAt(time) != kDay) break;
  }
  return time - kDay;
}

bool Selects(const Calendar& calendar, local_seconds clock) {
  const auto has = [](std::uint64_t bits, auto n) {
    return (bits >> n & 1) != 0;
  };
  const auto midnight = std::chrono::floor<std::chrono::days>(clock);
  const std::chrono::year_month_day date(midnight);
  const auto minute = (clock - midnight) / kMinute;
  const bool day = has(calendar.days, unsigned{date.day()});
  const bool weekday =
      has(calendar.weekdays, std::chrono::weekday(midnight).c_encoding());
  return has(calendar.minutes, minute % 60) &&
         has(calendar.hours, minute / 60) &&
         has(calendar.months, unsigned{date.month()}) &&
         (calendar.either_day ? day || weekday : day && weekday);
}

// A fixed time fires when the clock first reaches or passes it.
std::vector<WallTime> Watch(const Calendar& calendar, const TimeZone& zone,
                            sys_seconds start, sys_seconds end) {
  std::vector<WallTime> firings;
  local_seconds reached = zone.ClockAt(start);
  for (sys_seconds time = start + kMinute; time <= end; time += kMinute) {
    const local_seconds clock = zone.ClockAt(time);
    bool passed = false;
    while (reached < clock) passed |= Selects(calendar, reached += kMinute);
    if (calendar.fixed_time ? passed : Selects(calendar, clock)) {
      firings.push_back({time.time_since_epoch()});
    }
  }
  return firings;
}

// Next and Latest agree that no firing lies between the two around `time`.
void ExpectInverses(const Schedule& schedule, WallTime time) {
  const std::optional<WallTime> next = schedule.Next(time);
  const std::optional<WallTime> latest = schedule.Latest(time);
  if (!next || !latest) FAIL() << "no firing before or after";
  ASSERT_TRUE(*latest <= time && time < *next);
  ASSERT_EQ(schedule.Next(*latest), next);
  ASSERT_EQ(schedule.Latest(*next), next);
  ASSERT_EQ(schedule.Latest({next->since_epoch - std::chrono::microseconds(1)}),
            latest);
}

TEST(ScheduleProperties, FiringsAreThoseOfAWatchedClock) {
  const std::span<const EmbeddedZone> zones = EmbeddedZones();
  for (std::uint64_t seed = 0; seed < zones.size(); ++seed) {
    Prng random(seed);
    const std::string name = zones[seed].name;
    const std::string text = RandomExpression(&random);
    SCOPED_TRACE(testing::Message()
                 << "seed " << seed << ": " << text << " in " << name);
    const TimeZone zone = TimeZone::Load(name).value();
    const Schedule schedule = Schedule::Parse(text, name).value();
    const sys_seconds start = RandomStart(&random, zone);
    const sys_seconds end = start + 2 * kDay + std::chrono::hours(3);
    const std::vector<WallTime> firings =
        Watch(ParseExpression(text).value().calendar, zone, start, end);
    // Some of these times are the very second of a change, or the one before.
    for (sys_seconds at = start + kDay; at < end; at += 30 * kMinute) {
      for (const int seconds : {-1, 0, static_cast<int>(random.Below(1800))}) {
        const WallTime time{at.time_since_epoch() +
                            std::chrono::seconds(seconds)};
        ASSERT_NO_FATAL_FAILURE(ExpectInverses(schedule, time));
        const auto next =
            std::upper_bound(firings.begin(), firings.end(), time);
        if (next == firings.end()) {
          ASSERT_GT(schedule.Next(time), WallTime{end.time_since_epoch()});
        } else {
          ASSERT_EQ(schedule.Next(time), *next);
        }
      }
    }
  }
}

TEST(ScheduleProperties, NextAndLatestAreInversesForIntervals) {
  for (std::uint64_t seed = 0; seed < 1000; ++seed) {
    Prng random(seed);
    SCOPED_TRACE(seed);
    const std::string text =
        "@every " + std::to_string(1 + random.Below(100'000)) + "s";
    const WallTime time{std::chrono::microseconds(random.Next() >> 8)};
    ExpectInverses(Schedule::Parse(text, "").value(), time);
  }
}

}  // namespace
}  // namespace tenure::cron
