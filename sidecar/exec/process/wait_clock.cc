#include "sidecar/exec/process/wait_clock.h"

#include <chrono>
#include <utility>

#include "sidecar/support/base/duration_text.h"

namespace tenure::exec {
namespace {

constexpr Duration kFirstLine = std::chrono::seconds(1);
constexpr Duration kNextLine = std::chrono::minutes(1);

}  // namespace

WaitClock::WaitClock(const Instant& start, std::optional<Duration> timeout)
    : start_(start),
      timeout_(timeout.value_or(Duration{0})),
      next_line_{start, kFirstLine} {}

Duration WaitClock::TimeLeft(const Instant& now) const {
  if (timeout_ == Duration{0}) return Duration::max();
  return Deadline{start_, timeout_}.Remaining(now);
}

void WaitClock::ReportAgain() {
  if (reported_) next_line_ = Deadline{};
}

void WaitClock::DelayFirstLine(Duration delay) {
  if (!reported_) next_line_ = Deadline{start_, delay + kFirstLine};
}

std::string WaitClock::TakeLine(const Instant& now, const std::string& what) {
  next_line_ = Deadline{now, kNextLine};
  std::string text = "waiting for " + what;
  if (std::exchange(reported_, true)) {
    const auto waited =
        std::chrono::floor<std::chrono::seconds>(LongestElapsed(start_, now));
    text = "still waiting after " + TimeText(waited) + " for " + what;
  }
  if (TimeLeft(now) == Duration::max()) return text;
  return text + "; giving up in " +
         TimeText(std::chrono::ceil<std::chrono::seconds>(TimeLeft(now)));
}

}  // namespace tenure::exec
