// Calendar: the clock times that the five fields of a cron expression select.
// It knows nothing of time zones.
//
// Thread safety: values.
#ifndef TENURE_CRON_CALENDAR_H_
#define TENURE_CRON_CALENDAR_H_

#include <chrono>
#include <cstdint>
#include <optional>

namespace tenure::cron {

// The rows of Calendar::nth_weekdays: 0 to 4 for #1 to #5, and this one for L.
inline constexpr int kLastWeek = 5;

// Bit n of a field is set if it selects the value n.
struct Calendar {
  std::uint64_t minutes = 0;
  std::uint64_t hours = 0;
  std::uint64_t days = 0;      // from 1
  std::uint64_t months = 0;    // from 1
  std::uint64_t weekdays = 0;  // Sunday is 0
  // Bit 7 * row + weekday selects that weekday once in a month.
  std::uint64_t nth_weekdays = 0;
  bool last_day = false;
  // Both day fields are restricted, so a day needs to match only one of them.
  bool either_day = false;
  // Neither the minute nor the hour begins with a wildcard.
  bool fixed_time = false;
};

// The first selected minute that is not before `clock`, and the last one that
// is not after it. Nothing only if the calendar selects no time at all.
std::optional<std::chrono::local_seconds> FirstFrom(
    const Calendar& calendar, std::chrono::local_seconds clock);
std::optional<std::chrono::local_seconds> LastUpTo(
    const Calendar& calendar, std::chrono::local_seconds clock);

}  // namespace tenure::cron

#endif  // TENURE_CRON_CALENDAR_H_
