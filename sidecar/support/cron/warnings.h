// Schedules that are valid, but probably fire at other times than intended.
// `inject`, `check`, `exec` and the sidecar all take their warnings from here.
//
// Thread safety: as Schedule::Parse.
#ifndef TENURE_CRON_WARNINGS_H_
#define TENURE_CRON_WARNINGS_H_

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "sidecar/support/cron/schedule.h"

namespace tenure::cron {

struct Warning {
  std::string Text() const { return problem + "; " + remedy; }

  const char* hazard;  // its name in docs/operations/check.md
  std::string problem;
  std::string remedy;
};

std::vector<Warning> ExpressionWarnings(const Schedule& schedule);

// For a schedule without a time zone, where the variable TZ is `tz`. The remedy
// gives the zone after `option`, such as "--time-zone=".
std::optional<Warning> IgnoredTzWarning(const Schedule& schedule,
                                        std::string_view tz,
                                        const std::string& option);

}  // namespace tenure::cron

#endif  // TENURE_CRON_WARNINGS_H_
