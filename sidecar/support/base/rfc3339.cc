#include "sidecar/support/base/rfc3339.h"

#include <absl/time/internal/cctz/include/cctz/time_zone.h>

#include <algorithm>
#include <chrono>

#include "sidecar/support/base/text.h"

namespace tenure {
namespace {

namespace cctz = absl::time_internal::cctz;
using MicroTimePoint = std::chrono::sys_time<std::chrono::microseconds>;

constexpr MicroTimePoint kFirstTime =
    std::chrono::sys_days{std::chrono::year{1} / 1 / 1};
constexpr MicroTimePoint kLastTime =
    std::chrono::sys_days{std::chrono::year{10000} / 1 / 1} -
    std::chrono::microseconds{1};

// cctz's UTC is built in, so this reads no zone file.
std::string FormatUtc(const std::string& format, WallTime time) {
  const MicroTimePoint clamped =
      std::clamp(MicroTimePoint{time.since_epoch}, kFirstTime, kLastTime);
  return cctz::format(format, clamped, cctz::utc_time_zone());
}

// cctz takes more than the API server: a leap second, a zone such as z or +01,
// and any number for the year, also one that overflows a WallTime.
bool HasApiServerForm(std::string_view text) {
  return text.size() >= 20 && text[4] == '-' && text[16] == ':' &&
         ReadNumber<int>(text.substr(0, 4)).value_or(0) > 0 && text[17] < '6' &&
         (text.ends_with('Z') || text[text.size() - 3] == ':');
}

}  // namespace

std::string FormatMicroTime(WallTime time) {
  return FormatUtc("%E4Y-%m-%dT%H:%M:%E6SZ", time);
}

std::string FormatSecondsTime(WallTime time) {
  return FormatUtc("%E4Y-%m-%dT%H:%M:%SZ", time);
}

Result<WallTime> ParseMicroTime(std::string_view text) {
  MicroTimePoint time;
  if (HasApiServerForm(text) &&
      cctz::parse("%Y-%m-%dT%H:%M:%E*S%Ez", std::string(text),
                  cctz::utc_time_zone(), &time)) {
    return WallTime{time.time_since_epoch()};
  }
  return Fail(ErrorCode::kInvalidArgument,
              "expected an RFC 3339 time like 2026-11-29T20:48:00.123456Z, "
              "found \"" +
                  OneLine(text, 64) + "\"");
}

}  // namespace tenure
