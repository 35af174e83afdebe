#include "sidecar/support/cron/schedule.h"

#include <algorithm>
#include <chrono>
#include <expected>
#include <memory>
#include <optional>
#include <string_view>
#include <utility>

#include "sidecar/support/base/error.h"
#include "sidecar/support/base/instant.h"
#include "sidecar/support/cron/calendar.h"
#include "sidecar/support/cron/expression.h"
#include "sidecar/support/cron/time_zone.h"

// At a clock change, a calendar with a fixed time fires once for each selected
// time: at the change if that time is skipped, and first if it is repeated. Any
// other calendar fires whenever the clock shows a selected time.

namespace tenure::cron {
namespace {

using std::chrono::sys_seconds;

constexpr std::chrono::seconds kOneSecond(1);
constexpr sys_seconds kEpoch;
constexpr sys_seconds kEndOf9999 =
    std::chrono::sys_days(std::chrono::year(10000) / 1 / 1) - kOneSecond;

// The first firing that is not before `from`. Each round passes a clock change.
std::optional<sys_seconds> FirstFiring(const Calendar& calendar,
                                       const TimeZone& zone, sys_seconds from) {
  while (from <= kEndOf9999) {
    // If the clock jumps at `from`, fixed times that it skips are still ahead.
    const auto clock = calendar.fixed_time
                           ? zone.ClockAt(from - kOneSecond) + kOneSecond
                           : zone.ClockAt(from);
    const auto selected = FirstFrom(calendar, clock);
    if (!selected) break;
    const Occurrence now = zone.Find(clock);
    const Occurrence then = zone.Find(*selected);
    if (calendar.fixed_time) {
      if (then.first >= from) return then.first;
      from = then.change + (then.last - then.first);  // after the repetition
    } else if (from < now.change && now.change <= then.first) {
      from = now.change;  // earlier clock times come again before `selected`
    } else if (then.kind == Occurrence::Kind::kSkipped) {
      from = then.change;
    } else {
      return then.first >= from ? then.first : then.last;
    }
  }
  return std::nullopt;
}

// The last firing that is not after `until`. Each round passes a clock change.
std::optional<sys_seconds> LastFiring(const Calendar& calendar,
                                      const TimeZone& zone, sys_seconds until) {
  while (until >= kEpoch) {
    const auto clock = zone.ClockAt(until);
    const auto selected = LastUpTo(calendar, clock);
    if (!selected) break;
    const Occurrence now = zone.Find(clock);
    const Occurrence then = zone.Find(*selected);
    const bool repeating = now.first < until;
    if (repeating && (calendar.fixed_time || then.last < now.change)) {
      until = now.change - kOneSecond;  // the clock has shown later times
    } else if (calendar.fixed_time) {
      return then.first;
    } else if (then.kind == Occurrence::Kind::kSkipped) {
      until = then.change - kOneSecond;
    } else {
      return then.last <= until ? then.last : then.first;
    }
  }
  return std::nullopt;
}

sys_seconds SecondOf(WallTime time) {
  return sys_seconds(
      std::chrono::floor<std::chrono::seconds>(time.since_epoch));
}

std::optional<WallTime> IfInRange(std::optional<sys_seconds> firing) {
  if (!firing || *firing < kEpoch || *firing > kEndOf9999) return std::nullopt;
  return WallTime{firing->time_since_epoch()};
}

}  // namespace

struct Schedule::Rules {
  std::chrono::seconds every;
  Calendar calendar;
  TimeZone zone;
};

Result<Schedule> Schedule::Parse(std::string_view expression,
                                 std::string_view zone) {
  Result<Expression> parsed = ParseExpression(expression);
  if (!parsed) return std::unexpected(parsed.error());
  Schedule schedule;
  schedule.expression_ = std::move(parsed->text);
  schedule.zone_ = zone.empty() ? "UTC" : zone;
  Result<TimeZone> loaded = TimeZone::Load(schedule.zone_);
  if (!loaded) return std::unexpected(loaded.error());
  schedule.rules_ = std::make_shared<Rules>(
      Rules{parsed->every, parsed->calendar, *std::move(loaded)});
  // Clocks change on such days, so a zone can skip every selected time. By the
  // year 9900, only its permanent rules apply.
  constexpr std::chrono::sys_days kLate(std::chrono::year(9900) / 1 / 1);
  if (parsed->calendar.nth_weekdays != 0 &&
      !schedule.Next(WallTime{kLate.time_since_epoch()})) {
    return Fail(ErrorCode::kInvalidArgument,
                "\"" + schedule.expression_ + "\" never fires in " +
                    schedule.zone_ +
                    ", whose clocks skip that time; choose another hour");
  }
  return schedule;
}

std::optional<WallTime> Schedule::Next(WallTime time) const {
  if (rules_ == nullptr) return std::nullopt;
  const sys_seconds from = std::max(SecondOf(time) + kOneSecond, kEpoch);
  const std::chrono::seconds every = rules_->every;
  if (every.count() == 0) {
    return IfInRange(FirstFiring(rules_->calendar, rules_->zone, from));
  }
  return IfInRange(from + (every - from.time_since_epoch() % every) % every);
}

std::optional<WallTime> Schedule::Latest(WallTime time) const {
  if (rules_ == nullptr || time < WallTime{}) return std::nullopt;
  const sys_seconds until = std::min(SecondOf(time), kEndOf9999);
  const std::chrono::seconds every = rules_->every;
  if (every.count() == 0) {
    return IfInRange(LastFiring(rules_->calendar, rules_->zone, until));
  }
  return IfInRange(until - until.time_since_epoch() % every);
}

}  // namespace tenure::cron
