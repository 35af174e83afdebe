// Schedules and their firings as text, for tests.
//
// Thread safety: as Schedule.
#ifndef TENURE_TESTS_UNIT_CRON_FIRINGS_H_
#define TENURE_TESTS_UNIT_CRON_FIRINGS_H_

#include <optional>
#include <string>
#include <string_view>

#include "sidecar/support/base/error.h"
#include "sidecar/support/base/instant.h"
#include "sidecar/support/base/rfc3339.h"
#include "sidecar/support/cron/schedule.h"

namespace tenure::cron {

// "2027-03-28T01:00" is a minute in UTC.
inline WallTime Utc(const std::string& minute) {
  return ParseMicroTime(minute + ":00Z").value();
}

// The next `count` firings as such minutes, with spaces between them.
inline std::string Firings(std::string_view expression, std::string_view zone,
                           const std::string& after, int count) {
  const Result<Schedule> schedule = Schedule::Parse(expression, zone);
  if (!schedule) return schedule.error().message;
  std::string text;
  std::optional<WallTime> time = Utc(after);
  for (int i = 0; i < count && time; ++i) {
    time = schedule->Next(*time);
    if (i > 0) text += ' ';
    text += time ? FormatSecondsTime(*time).substr(0, 16) : "never";
  }
  return text;
}

inline std::string Refusal(std::string_view expression,
                           std::string_view zone = "") {
  const Result<Schedule> schedule = Schedule::Parse(expression, zone);
  return schedule ? "accepted" : schedule.error().message;
}

}  // namespace tenure::cron

#endif  // TENURE_TESTS_UNIT_CRON_FIRINGS_H_
