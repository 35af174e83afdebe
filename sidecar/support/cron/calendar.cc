#include "sidecar/support/cron/calendar.h"

#include <bit>
#include <chrono>
#include <cstdint>
#include <optional>

namespace tenure::cron {
namespace {

// A fifth Monday in February can be 40 years away, as from 2072 to 2112.
constexpr int kMonthsToSearch = 40 * 12 + 1;

// The search runs forwards (1) or backwards (-1). This is the nearest value in
// `bits` that is not behind `from` in that direction, or -1.
int Nearest(std::uint64_t bits, int from, int direction) {
  if (from < 0) return -1;
  if (direction > 0) {
    return bits >> from == 0 ? -1 : from + std::countr_zero(bits >> from);
  }
  return 63 - std::countl_zero(bits & ((std::uint64_t{2} << from) - 1));
}

// Where a search enters a month, a day or an hour.
int Edge(int direction) { return direction > 0 ? 0 : 59; }

// `first` is the weekday with which a month of `length` days begins.
std::uint64_t NthWeekdays(std::uint64_t selected, unsigned first,
                          unsigned length) {
  std::uint64_t days = 0;
  for (; selected != 0; selected &= selected - 1) {
    const auto bit = static_cast<unsigned>(std::countr_zero(selected));
    const unsigned earliest = 1 + (bit + 7 - first) % 7;
    const unsigned week =
        bit / 7 == kLastWeek ? (length - earliest) / 7 : bit / 7;
    days |= std::uint64_t{1} << (earliest + 7 * week);
  }
  return days;
}

std::uint64_t SelectedDays(const Calendar& calendar,
                           std::chrono::year_month month) {
  if ((calendar.months >> unsigned{month.month()} & 1) == 0) return 0;
  std::uint64_t weeks = 0;
  for (int i = 0; i < 6; ++i) weeks = weeks << 7 | calendar.weekdays;
  const std::chrono::weekday first{std::chrono::local_days(month / 1)};
  const unsigned length{(month / std::chrono::last).day()};
  const std::uint64_t by_weekday =
      weeks >> first.c_encoding() << 1 |
      NthWeekdays(calendar.nth_weekdays, first.c_encoding(), length);
  const std::uint64_t by_date =
      calendar.days | (calendar.last_day ? std::uint64_t{1} << length : 0);
  const std::uint64_t existing = (std::uint64_t{2} << length) - 2;
  return existing &
         (calendar.either_day ? by_date | by_weekday : by_date & by_weekday);
}

std::optional<std::chrono::minutes> NearestTimeOfDay(const Calendar& calendar,
                                                     int hour, int minute,
                                                     int direction) {
  int found = Nearest(calendar.hours, hour, direction);
  if (found == hour && Nearest(calendar.minutes, minute, direction) < 0) {
    found = Nearest(calendar.hours, hour + direction, direction);
  }
  if (found != hour) minute = Edge(direction);
  minute = Nearest(calendar.minutes, minute, direction);
  if (found < 0 || minute < 0) return std::nullopt;
  return std::chrono::minutes(found * 60 + minute);
}

std::optional<std::chrono::local_seconds> Search(
    const Calendar& calendar,
    std::chrono::local_time<std::chrono::minutes> from, int direction) {
  const int edge = Edge(direction);
  const auto midnight = std::chrono::floor<std::chrono::days>(from);
  const std::chrono::year_month_day date(midnight);
  const auto minutes = static_cast<int>((from - midnight).count());
  std::chrono::year_month month = date.year() / date.month();
  auto day = static_cast<int>(unsigned{date.day()});
  if (Nearest(SelectedDays(calendar, month), day, direction) == day) {
    const auto today =
        NearestTimeOfDay(calendar, minutes / 60, minutes % 60, direction);
    if (today) return midnight + *today;
  }
  const auto time = NearestTimeOfDay(calendar, edge, edge, direction);
  if (!time) return std::nullopt;
  day += direction;
  for (int i = 0; i < kMonthsToSearch; ++i) {
    day = Nearest(SelectedDays(calendar, month), day, direction);
    if (day > 0) return std::chrono::local_days(month / day) + *time;
    month += std::chrono::months(direction);
    day = edge;
  }
  return std::nullopt;
}

}  // namespace

std::optional<std::chrono::local_seconds> FirstFrom(
    const Calendar& calendar, std::chrono::local_seconds clock) {
  return Search(calendar, std::chrono::ceil<std::chrono::minutes>(clock), 1);
}

std::optional<std::chrono::local_seconds> LastUpTo(
    const Calendar& calendar, std::chrono::local_seconds clock) {
  return Search(calendar, std::chrono::floor<std::chrono::minutes>(clock), -1);
}

}  // namespace tenure::cron
