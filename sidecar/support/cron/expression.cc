#include "sidecar/support/cron/expression.h"

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <expected>
#include <iterator>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "sidecar/support/base/duration_text.h"
#include "sidecar/support/base/error.h"
#include "sidecar/support/base/instant.h"
#include "sidecar/support/base/text.h"
#include "sidecar/support/cron/calendar.h"

namespace tenure::cron {
namespace {

struct FieldSyntax {
  std::string_view title;
  int lowest;
  int highest;
  std::string_view names;  // three letters for each value, from `lowest`
  std::string_view unit;   // of a step, as in a duration
  // The weekdays of another scheduler, which are read only to give advice.
  bool foreign = false;
};

constexpr std::string_view kWeekdayNames = "sunmontuewedthufrisat";
constexpr FieldSyntax kDayOfMonth{"day of month", 1, 31, "", "d"};
constexpr FieldSyntax kDayOfWeek{"day of week", 0, 6, kWeekdayNames, "d"};
constexpr FieldSyntax kCrontabWeekday{"", 0, 7, kWeekdayNames, "", true};
constexpr FieldSyntax kQuartzWeekday{"", 1, 7, kWeekdayNames, "", true};

struct Field {
  std::uint64_t values = 0;
  bool unrestricted = false;       // it lists a wildcard without a step above 1
  std::uint64_t nth_weekdays = 0;  // as in Calendar
  bool last_day = false;
  std::vector<OversizedStep> oversized_steps;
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
  const bool day = syntax.title == kDayOfMonth.title;
  return Expected(
      expected, text,
      day && !FieldNumber(text)
          ? "L alone is the last day, and W and offsets are not supported"
          : "");
}

// Adds TUE#2 or FRIL. Schedulers disagree on the day that 6L means, so the
// weekday must be a name.
Result<void> AddNthWeekday(std::string_view item, const FieldSyntax& syntax,
                           Field* field) {
  const std::size_t mark = std::min(item.find('#'), item.size() - 1);
  const std::string_view name = item.substr(0, mark);
  const Result<int> day = ParseValue(name, syntax);
  const bool last = item[mark] != '#';
  const int nth = ReadNumber<int>(item.substr(mark + 1)).value_or(0);
  if (!day || (FieldNumber(name) && !syntax.foreign) ||
      (!last && (nth < 1 || nth > 5))) {
    return Expected("a weekday's name with #1 to #5 or L, as in TUE#2 or FRIL",
                    item);
  }
  const int row = last ? kLastWeek : nth - 1;
  field->nth_weekdays |= std::uint64_t{1}
                         << (7 * row + (*day - syntax.lowest) % 7);
  return {};
}

// What to write for a range that passes the end of its field.
std::string AscendingText(int low, int high, std::int64_t step,
                          const FieldSyntax& syntax) {
  if (step == 1) {
    return std::to_string(low) + "-" + std::to_string(syntax.highest) + "," +
           std::to_string(syntax.lowest) + "-" + std::to_string(high);
  }
  const int size = syntax.highest - syntax.lowest + 1;
  std::vector<std::string> values;
  for (int value = low; value <= high + size; ++value) {
    if ((value - low) % step != 0) continue;
    values.push_back(
        std::to_string(value > syntax.highest ? value - size : value));
  }
  return Joined(values, ",");
}

// Adds *, N or N-M, each with an optional /STEP.
Result<void> AddRange(std::string_view item, const FieldSyntax& syntax,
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
  if (*low > *high && syntax.foreign) *high += 7;
  if (*low > *high) {
    return Expected("an ascending range", item,
                    syntax.names == kWeekdayNames
                        ? ""
                        : "write " + AscendingText(*low, *high, step, syntax));
  }
  for (int value = *low; value <= *high; ++value) {
    const int bit = syntax.foreign ? (value - syntax.lowest) % 7 : value;
    if ((value - *low) % step == 0) field->values |= std::uint64_t{1} << bit;
  }
  // A step of the field's own size, as in */60, does what it says.
  if (step > syntax.highest - syntax.lowest + 1) {
    field->oversized_steps.push_back(
        {std::string(syntax.title), std::string(item), *low,
         syntax.unit.empty() ? "" : std::to_string(step).append(syntax.unit)});
  }
  return {};
}

// REQUIRES: `item` is not empty.
Result<void> AddItem(std::string_view item, const FieldSyntax& syntax,
                     Field* field) {
  const bool last = LowerCase(item.back()) == 'l';
  if (syntax.title == kDayOfMonth.title && last && item.size() == 1) {
    field->last_day = true;
    return {};
  }
  return syntax.names == kWeekdayNames && (last || item.contains('#'))
             ? AddNthWeekday(item, syntax, field)
             : AddRange(item, syntax, field);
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

// The days that `text` selects in `syntax`, by name. Empty if it is invalid.
std::string NamedWeekdays(std::string_view text, const FieldSyntax& syntax) {
  constexpr std::string_view kNames = "SUNMONTUEWEDTHUFRISAT";
  const Result<Field> field = ParseField(text, syntax);
  if (!field) return "";
  std::uint64_t bits = field->nth_weekdays << 7 | field->values;
  std::vector<std::string> items;
  for (const char* suffix : {"", "#1", "#2", "#3", "#4", "#5", "L"}) {
    for (std::size_t day = 0; day < 7; ++day, bits >>= 1) {
      if ((bits & 1) == 0) continue;
      items.push_back(std::string(kNames.substr(3 * day, 3)) + suffix);
    }
  }
  return Joined(items, ",");
}

// Quartz counts from 1 for Sunday, so advice in numbers could shift the days.
Result<Field> ParseWeekdays(std::string_view text) {
  Result<Field> field = ParseField(text, kDayOfWeek);
  if (field) return field;
  const std::string crontab = NamedWeekdays(text, kCrontabWeekday);
  const std::string quartz = NamedWeekdays(text, kQuartzWeekday);
  std::string& message = field.error().message;
  if (!crontab.empty()) message += "; write " + crontab;
  if (!quartz.empty() && quartz != crontab) {
    message += " if 1 is Monday, as in a crontab, or " + quartz +
               " if 1 is Sunday, as in Quartz";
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

const char* FieldCountAdvice(const std::vector<std::string>& texts) {
  if (texts.size() < 5)
    return "write for example '0 2 * * *', in quotes, or @daily";
  const std::string& sixth = texts[5];
  const std::string start =
      Joined(std::vector(texts.begin(), texts.begin() + 6), " ") + " ";
  for (const char* gap : {", ", " ,", "- ", " -", "/ "}) {
    if (start.contains(gap)) {
      return "remove the spaces within a field, as in 9,17 or MON-FRI";
    }
  }
  if (!IsDigit(sixth[0]) && sixth != "L" &&
      !ParseField(sixth.substr(0, sixth.find('-')), kDayOfWeek)) {
    return "give only the schedule, without a user, command or time zone";
  }
  return "remove the seconds or the year, and write weekdays as names, "
         "because 1 is MON here but SUN in Quartz and EventBridge; for "
         "seconds, use '@every 10s'";
}

Result<Expression> ParseFields(std::string_view text) {
  const std::vector<std::string> texts = FieldTexts(text);
  if (texts.size() != 5) {
    return Expected(
        "five fields (minute, hour, day of month, month, day of week)", text,
        FieldCountAdvice(texts));
  }
  const Result<Field> minute = ParseField(texts[0], {"minute", 0, 59, "", "m"});
  const Result<Field> hour = ParseField(texts[1], {"hour", 0, 23, "", "h"});
  const Result<Field> day = ParseField(texts[2], kDayOfMonth);
  const Result<Field> month = ParseField(
      texts[3], {"month", 1, 12, "janfebmaraprmayjunjulaugsepoctnovdec", ""});
  const Result<Field> weekday = ParseWeekdays(texts[4]);
  std::vector<OversizedStep> steps;
  for (const Result<Field>* field : {&minute, &hour, &day, &month, &weekday}) {
    if (!*field) return std::unexpected(field->error());
    std::ranges::copy((*field)->oversized_steps, std::back_inserter(steps));
  }
  const Calendar calendar{
      .minutes = minute->values,
      .hours = hour->values,
      .days = day->values,
      .months = month->values,
      .weekdays = weekday->values,
      .nth_weekdays = weekday->nth_weekdays,
      .last_day = day->last_day,
      .either_day = !day->unrestricted && !weekday->unrestricted,
      .fixed_time = !IsWildcard(texts[0][0]) && !IsWildcard(texts[1][0])};
  if (!FirstFrom(calendar, {})) {
    return Expected("a date and time that exist", text,
                    "it never fires, so choose a day that the month has, and "
                    "give each field a value");
  }
  return Expression{.text = Joined(texts, " "),
                    .calendar = calendar,
                    .oversized_steps = steps};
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
    return Expression{std::string(text), every, {}, {}};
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
