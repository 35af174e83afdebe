#include "sidecar/support/cron/warnings.h"

#include <algorithm>
#include <array>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "sidecar/support/base/error.h"
#include "sidecar/support/base/text.h"
#include "sidecar/support/cron/expression.h"
#include "sidecar/support/cron/schedule.h"

namespace tenure::cron {

std::vector<Warning> ExpressionWarnings(const Schedule& schedule) {
  const Result<Expression> expression = ParseExpression(schedule.expression());
  if (!expression) return {};
  const std::string quoted = "\"" + expression->text + "\"";
  std::vector<Warning> warnings;
  for (const OversizedStep& step : expression->oversized_steps) {
    Warning warning{"oversized-step",
                    "in " + quoted + ", the step of " + step.item +
                        " exceeds its field, so it selects only " + step.field +
                        " " + std::to_string(step.value),
                    "write " + std::to_string(step.value) +
                        " in its place if you mean that"};
    if (ParseExpression("@every " + step.interval)) {
      warning.remedy +=
          ", or replace the whole schedule with '@every " + step.interval + "'";
    }
    warnings.push_back(warning);
  }
  if (expression->calendar.either_day) {
    warnings.push_back(
        {"two-day-fields",
         quoted + " restricts the day of month and the day of week, so it "
                  "fires whenever either one matches",
         "write * in one of them, as in '0 9 * * MON#1' for a month's first "
         "Monday"});
  }
  return warnings;
}

std::optional<Warning> IgnoredTzWarning(const Schedule& schedule,
                                        std::string_view tz,
                                        const std::string& option) {
  constexpr auto kUtcNames = std::to_array<std::string_view>(
      {"", "UTC", "utc", "UTC0", "UCT", "GMT", "GMT0", "Universal", "Zulu"});
  const std::string_view zone = tz.substr(tz.starts_with(':') ? 1 : 0);
  if (schedule.expression().starts_with("@every") ||
      std::ranges::count(kUtcNames, zone.substr(zone.rfind('/') + 1)) > 0) {
    return std::nullopt;
  }
  const bool known = Schedule::Parse(schedule.expression(), zone).has_value();
  return Warning{
      "ignored-tz",
      "the schedule ignores TZ=" + OneLine(tz, 60) + ", and fires in UTC",
      "set " + option + std::string(known ? zone : "ZONE") +
          ", or UTC to keep its times"};
}

}  // namespace tenure::cron
