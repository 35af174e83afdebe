// The syntax of cron expressions, as docs/guides/schedule-a-job.md has it.
//
// Thread safety: pure functions.
#ifndef TENURE_CRON_EXPRESSION_H_
#define TENURE_CRON_EXPRESSION_H_

#include <chrono>
#include <cstddef>
#include <string>
#include <string_view>
#include <vector>

#include "sidecar/support/base/error.h"
#include "sidecar/support/cron/calendar.h"

namespace tenure::cron {

inline constexpr std::size_t kMaxExpressionBytes = 200;

// An item such as */90 among the minutes, which selects only its first value.
struct OversizedStep {
  std::string field;
  std::string item;
  int value = 0;
  std::string interval;  // the step as a duration; empty for months
};

struct Expression {
  std::string text;               // with single spaces between the fields
  std::chrono::seconds every{0};  // of `@every`; otherwise `calendar` applies
  Calendar calendar;
  std::vector<OversizedStep> oversized_steps;
};

// Errors: kInvalidArgument, also for an expression that never fires.
Result<Expression> ParseExpression(std::string_view text);

}  // namespace tenure::cron

#endif  // TENURE_CRON_EXPRESSION_H_
