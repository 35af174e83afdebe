#include "sidecar/support/base/duration_text.h"

#include <array>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <cstdio>
#include <expected>
#include <string>
#include <string_view>

#include "sidecar/support/base/error.h"
#include "sidecar/support/base/instant.h"
#include "sidecar/support/base/text.h"

namespace tenure {
namespace {

constexpr std::int64_t kNanosecond = 1;
constexpr std::int64_t kMicrosecond = 1000 * kNanosecond;
constexpr std::int64_t kMillisecond = 1000 * kMicrosecond;
constexpr std::int64_t kSecond = 1000 * kMillisecond;
constexpr std::int64_t kMinute = 60 * kSecond;
constexpr std::int64_t kHour = 60 * kMinute;
constexpr std::int64_t kDay = 24 * kHour;
constexpr std::int64_t kLongest = 366 * kDay;

struct Unit {
  const char* name;
  std::int64_t nanoseconds;
};

// Largest first, for printing. Days are not printed: Go and Kubernetes
// cannot read them.
constexpr std::array<Unit, 7> kUnits{{{"h", kHour},
                                      {"m", kMinute},
                                      {"s", kSecond},
                                      {"ms", kMillisecond},
                                      {"us", kMicrosecond},
                                      {"\u00b5s", kMicrosecond},
                                      {"ns", kNanosecond}}};

std::unexpected<Error> Malformed(std::string_view text, const char* why) {
  return Fail(ErrorCode::kInvalidArgument,
              "expected a duration such as 15s, 1m30s or 500ms, found \"" +
                  OneLine(text, 40) + "\"" + why);
}

// Takes the leading number off `rest`, in billionths; false if there is none
// or it is beyond every duration allowed.
bool TakeNumber(std::string_view* rest, std::int64_t* whole,
                std::int64_t* billionths) {
  std::size_t at = 0;
  *whole = 0;
  while (at < rest->size() && IsDigit((*rest)[at])) {
    *whole = *whole * 10 + ((*rest)[at] - '0');
    if (*whole > kLongest) return false;
    ++at;
  }
  const std::size_t digits = at;
  *billionths = 0;
  if (at < rest->size() && (*rest)[at] == '.') {
    ++at;
    std::int64_t weight = kSecond / 10;
    const std::size_t first = at;
    while (at < rest->size() && IsDigit((*rest)[at])) {
      *billionths += weight * ((*rest)[at] - '0');
      weight /= 10;
      ++at;
    }
    if (at == first) return false;
  }
  rest->remove_prefix(at);
  return digits > 0;
}

// Takes the leading unit off `rest`; 0 if there is none.
std::int64_t TakeUnit(std::string_view* rest) {
  std::size_t length = 0;
  while (length < rest->size() && !IsDigit((*rest)[length])) ++length;
  const std::string_view name = rest->substr(0, length);
  if (name == "d") {
    rest->remove_prefix(length);
    return kDay;
  }
  for (const Unit& unit : kUnits) {
    if (name == unit.name) {
      rest->remove_prefix(length);
      return unit.nanoseconds;
    }
  }
  return 0;
}

constexpr std::int64_t kInWords = 120;  // seconds; from here on

// "15.5", "0.25": seconds with no more digits than milliseconds need.
std::string SecondsText(std::int64_t ms) {
  char digits[48];
  std::snprintf(digits, sizeof digits, "%lld.%03lld",
                static_cast<long long>(ms / 1000),
                static_cast<long long>(ms % 1000));
  std::string text = digits;
  while (text.back() == '0') text.pop_back();
  if (text.back() == '.') text.pop_back();
  return text;
}

std::string InWords(std::int64_t seconds) {
  const std::int64_t hours = seconds / 3600;
  const std::int64_t minutes = seconds / 60 % 60;
  const std::int64_t rest = seconds % 60;
  std::string text;
  if (hours > 0) text += std::to_string(hours) + " h ";
  if (minutes > 0) text += std::to_string(minutes) + " min ";
  if (rest > 0) text += std::to_string(rest) + " s ";
  text.pop_back();
  return text;
}

}  // namespace

Result<Duration> ParseDuration(std::string_view text) {
  if (text == "0") return Duration{0};
  if (text.empty()) return Malformed(text, "");
  if (text.front() == '-' || text.front() == '+') {
    return Malformed(text, "; durations carry no sign");
  }
  std::string_view rest = text;
  std::int64_t total = 0;
  while (!rest.empty()) {
    std::int64_t whole = 0;
    std::int64_t billionths = 0;
    if (!TakeNumber(&rest, &whole, &billionths)) return Malformed(text, "");
    if (rest.empty()) return Malformed(text, "; add a unit, as in 15s");
    const std::int64_t unit = TakeUnit(&rest);
    if (unit == 0)
      return Malformed(text, "; the units are d, h, m, s, ms, us, ns");
    if (whole > kLongest / unit) return Malformed(text, ", above 8784h");
    // Hours x billionths stays within 64 bits: 3.6e12 x 1e9 does not, so the
    // fraction is scaled in two steps.
    const std::int64_t fraction = unit >= kSecond ? unit / kSecond * billionths
                                                  : unit * billionths / kSecond;
    total += whole * unit + fraction;
    if (total > kLongest) return Malformed(text, ", above 8784h");
  }
  return Duration(total);
}

std::string FormatDuration(Duration value) {
  std::int64_t rest = value.count();
  if (rest <= 0) return "0";
  std::string text;
  for (const Unit& unit : kUnits) {
    const std::int64_t count = rest / unit.nanoseconds;
    if (count == 0) continue;
    text += std::to_string(count) + unit.name;
    rest -= count * unit.nanoseconds;
  }
  return text;
}

std::string TimeText(Duration value) {
  if (value < Duration{0}) return "-" + TimeText(-value);
  const std::int64_t ms =
      std::chrono::round<std::chrono::milliseconds>(value).count();
  if (ms >= kInWords * 1000) return InWords((ms + 500) / 1000);
  if (ms > 0 && ms < 1000) return std::to_string(ms) + " ms";
  return SecondsText(ms) + " s";
}

std::string FlagText(Duration value) {
  return SecondsText(
             std::chrono::round<std::chrono::milliseconds>(value).count()) +
         "s";
}

std::string MsText(Duration value) {
  return std::to_string(WholeMs(value)) + " ms";
}

std::string ShortTimeText(Duration value) {
  if (value < Duration{0})
    return std::string("-").append(ShortTimeText(-value));
  if (value > Duration{0} && value < std::chrono::microseconds(1)) {
    return std::to_string(value.count()) + "ns";
  }
  if (value >= std::chrono::hours(1)) {
    const auto whole = std::chrono::floor<std::chrono::minutes>(value);
    const std::int64_t minutes = whole.count() % 60;
    return std::to_string(whole.count() / 60) + "h" +
           (minutes == 0 ? "" : std::to_string(minutes) + "m") +
           (value == whole ? "" : ShortTimeText(value - whole));
  }
  const double s = InSeconds(value);
  char buffer[32];
  if (value != Duration{0} && value < std::chrono::milliseconds(1)) {
    std::snprintf(buffer, sizeof buffer, "%.4gus", s * 1'000'000);
  } else if (value != Duration{0} && value < std::chrono::seconds(1)) {
    std::snprintf(buffer, sizeof buffer, "%.4gms", s * 1000);
  } else {
    std::snprintf(buffer, sizeof buffer, "%.6gs", s);
  }
  return buffer;
}

}  // namespace tenure
