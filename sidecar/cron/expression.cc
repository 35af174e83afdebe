#include "sidecar/cron/expression.h"

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <expected>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "sidecar/base/duration_text.h"
#include "sidecar/base/error.h"
#include "sidecar/base/instant.h"
#include "sidecar/base/text.h"
#include "sidecar/cron/calendar.h"

namespace tenure::cron {
namespace {

struct FieldSyntax {
  std::string_view title;
  int lowest;
  int highest;
  std::string_view names;  // three letters for each value, from `lowest`
};

struct Field {
  std::uint64_t values = 0;
  bool unrestricted = false;  // it lists a wildcard without a step above 1
};

std::unexpected<Error> Expected(const std::string& expected,
                                std::string_view found,
                                const std::string& remedy = "") {
  return Fail(ErrorCode::kInvalidArgument,
              "expected " + expected + ", found \"" + OneLine(found, 60) +
                  "\"" + (remedy.empty() ? "" : "; " + remedy));
}

bool IsWildcard(char c) { return c == '*' || c == '?'; }

// A CronJob allows a plus sign and leading zeros.
std::optional<std::int64_t> FieldNumber(std::string_view text) {
  if (text.starts_with('+')) text.remove_prefix(1);
  if (text.starts_with('-')) return std::nullopt;
  return ReadNumber<std::int64_t>(text);
}

Result<int> ParseValue(std::string_view text, const FieldSyntax& syntax) {
  const std::string_view names = syntax.names;
  for (std::size_t at = 0; text.size() == 3 && at < names.size(); at += 3) {
    if (StartsWithIgnoringCase(text, names.substr(at, 3))) {
      return syntax.lowest + static_cast<int>(at / 3);
    }
  }
  const std::int64_t number = FieldNumber(text).value_or(-1);
  if (number >= syntax.lowest && number <= syntax.highest) {
    return static_cast<int>(number);
  }
  std::string expected =
      std::to_string(syntax.lowest) + " to " + std::to_string(syntax.highest);
  if (!names.empty()) {
    expected.append(" or ").append(names.substr(0, 3)).append(" to ");
    expected.append(names.substr(names.size() - 3));
  }
  const bool sunday = number == 7 && names.starts_with("sun");
  return Expected(expected, text, sunday ? "write 0 for Sunday" : "");
}

// Adds one item of a list: *, N or N-M, each with an optional /STEP.
Result<void> AddItem(std::string_view item, const FieldSyntax& syntax,
                     Field* field) {
  const std::size_t slash = item.find('/');
  const bool has_step = slash != std::string_view::npos;
  const std::int64_t step =
      has_step ? FieldNumber(item.substr(slash + 1)).value_or(0) : 1;
  if (step == 0) return Expected("a step of at least 1, as in */5", item);
  const std::string_view range = item.substr(0, slash);
  Result<int> low = syntax.lowest;
  Result<int> high = syntax.highest;
  if (range.size() == 1 && IsWildcard(range[0])) {
    field->unrestricted = field->unrestricted || step == 1;
  } else if (const std::size_t dash = range.find('-');
             dash == std::string_view::npos) {
    low = ParseValue(range, syntax);
    if (!has_step) high = low;
  } else if (dash == 0 || dash + 1 == range.size() || IsWildcard(range[0])) {
    return Expected("a range such as 1-5, or a step such as */5", item);
  } else {
    low = ParseValue(range.substr(0, dash), syntax);
    high = ParseValue(range.substr(dash + 1), syntax);
  }
  if (!low) return std::unexpected(low.error());
  if (!high) return std::unexpected(high.error());
  if (*low > *high) {
    return Expected(
        "an ascending range", item,
        "write " + std::to_string(*low) + "-" + std::to_string(syntax.highest) +
            "," + std::to_string(syntax.lowest) + "-" + std::to_string(*high));
  }
  for (int value = *low; value <= *high; ++value) {
    if ((value - *low) % step == 0) field->values |= std::uint64_t{1} << value;
  }
  return {};
}

Result<Field> ParseField(std::string_view text, const FieldSyntax& syntax) {
  Field field;
  for (const std::string& item : Split(text, ',')) {
    if (item.empty()) continue;  // as in a CronJob
    if (const Result<void> added = AddItem(item, syntax, &field); !added) {
      return Fail(ErrorCode::kInvalidArgument,
                  std::string(syntax.title) + ": " + added.error().message);
    }
  }
  return field;
}

std::vector<std::string> FieldTexts(std::string_view text) {
  std::string spaced(text);
  std::ranges::replace_if(spaced, IsSpace, ' ');
  std::vector<std::string> texts = Split(spaced, ' ');
  std::erase(texts, "");
  return texts;
}

Result<Expression> ParseFields(std::string_view text) {
  const std::vector<std::string> texts = FieldTexts(text);
  if (texts.size() != 5) {
    return Expected(
        "five fields (minute, hour, day of month, month, day of week)", text,
        texts.size() > 5
            ? "remove the seconds or the year, or use '@every 10s'"
            : "write for example '0 2 * * *', in quotes, or @daily");
  }
  const Result<Field> minute = ParseField(texts[0], {"minute", 0, 59, ""});
  const Result<Field> hour = ParseField(texts[1], {"hour", 0, 23, ""});
  const Result<Field> day = ParseField(texts[2], {"day of month", 1, 31, ""});
  const Result<Field> month = ParseField(
      texts[3], {"month", 1, 12, "janfebmaraprmayjunjulaugsepoctnovdec"});
  const Result<Field> weekday =
      ParseField(texts[4], {"day of week", 0, 6, "sunmontuewedthufrisat"});
  for (const Result<Field>* field : {&minute, &hour, &day, &month, &weekday}) {
    if (!*field) return std::unexpected(field->error());
  }
  const Calendar calendar{
      .minutes = minute->values,
      .hours = hour->values,
      .days = day->values,
      .months = month->values,
      .weekdays = weekday->values,
      .either_day = !day->unrestricted && !weekday->unrestricted,
      .fixed_time = !IsWildcard(texts[0][0]) && !IsWildcard(texts[1][0])};
  if (!FirstFrom(calendar, {})) {
    return Expected("a date and time that exist", text,
                    "it never fires, so choose a day that the month has, and "
                    "give each field a value");
  }
  return Expression{.text = Joined(texts, " "), .calendar = calendar};
}

Result<Expression> ParseMacro(std::string_view text) {
  constexpr std::string_view kEvery = "@every ";
  if (text.starts_with(kEvery)) {
    const Result<Duration> given = ParseDuration(text.substr(kEvery.size()));
    if (!given) return std::unexpected(given.error());
    const auto every = std::chrono::floor<std::chrono::seconds>(*given);
    if (every != *given || every.count() == 0) {
      return Expected("whole seconds, at least 1s", text);
    }
    return Expression{std::string(text), every, {}};
  }
  std::string_view fields;
  if (text == "@yearly" || text == "@annually") fields = "0 0 1 1 *";
  if (text == "@monthly") fields = "0 0 1 * *";
  if (text == "@weekly") fields = "0 0 * * 0";
  if (text == "@daily" || text == "@midnight") fields = "0 0 * * *";
  if (text == "@hourly") fields = "0 * * * *";
  if (fields.empty()) {
    return Expected(
        "@yearly, @monthly, @weekly, @daily, @hourly or @every DURATION", text);
  }
  Result<Expression> expression = ParseFields(fields);
  if (expression) expression->text = text;
  return expression;
}

}  // namespace

Result<Expression> ParseExpression(std::string_view text) {
  if (text.size() > kMaxExpressionBytes) {
    return Expected("at most " + std::to_string(kMaxExpressionBytes) + " bytes",
                    text, "shorten lists with ranges and steps, as in 0-30/5");
  }
  if (text.contains("TZ=")) {
    return Expected("an expression without TZ= or CRON_TZ=", text,
                    "name the zone in the time zone option");
  }
  return Trimmed(text).starts_with('@') ? ParseMacro(text) : ParseFields(text);
}

}  // namespace tenure::cron
