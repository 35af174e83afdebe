// Durations as people write them, as in Go: "1m30s", "500ms", "0"; and as they
// read them: "1 min 30 s".
//
// Thread safety: pure functions.
#ifndef TENURE_BASE_DURATION_TEXT_H_
#define TENURE_BASE_DURATION_TEXT_H_

#include <string>
#include <string_view>

#include "sidecar/support/base/error.h"
#include "sidecar/support/base/instant.h"

namespace tenure {

// Numbers with a unit each (h, m, s, ms, us, ns), added up; or "0". Never
// negative, at most a year. Errors: kInvalidArgument, with the text found.
Result<Duration> ParseDuration(std::string_view text);

// The shortest text ParseDuration reads back as the same value.
std::string FormatDuration(Duration value);

// "15.5s": the same, rounded to the millisecond, in seconds alone.
std::string FlagText(Duration value);

// "2.5s", "450ms", "1000h", "1ns": short enough for a sentence, never with an
// exponent.
std::string ShortTimeText(Duration value);

// "500 ms", "15.5 s", "2 min 17 s", "1 h 30 min"; rounded to the millisecond,
// from two minutes on to the second.
std::string TimeText(Duration value);

// Rounded down, so that no reader believes there is more time than there is.
constexpr std::int64_t WholeMs(Duration value) {
  return std::chrono::floor<std::chrono::milliseconds>(value).count();
}

// "1500 ms"
std::string MsText(Duration value);

constexpr double InSeconds(Duration value) {
  return std::chrono::duration<double>(value).count();
}

}  // namespace tenure

#endif  // TENURE_BASE_DURATION_TEXT_H_
