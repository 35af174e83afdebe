#include "sidecar/authority/need.h"

#include <algorithm>
#include <utility>

namespace tenure {
namespace {

// The longest pause between requests that can still count as continuous need.
constexpr Duration kLongestPause = std::chrono::minutes(2);
// Requests closer together than this may be one request reported twice.
constexpr Duration kAWhile = std::chrono::milliseconds(500);

Duration Left(Duration of, const Instant& since, const Instant& now) {
  // Use the shorter elapsed time: an application may use either clock (S2).
  return std::max(of - ShortestElapsed(since, now), Duration{0});
}

}  // namespace

void Need::Ask(const Instant& now) {
  const Duration pause = asked_ ? ShortestElapsed(*asked_, now) : Duration{0};
  if (pause > step_aside_after_) {
    const Duration before = std::exchange(last_pause_, pause);
    // An application in a crash loop asks at each start, after pauses that
    // double. Do not mistake that for a regular interval.
    const bool grows = pause > before / 2 * 3;
    pause_ = grows || pause > kLongestPause ? Duration{0} : pause;
  }
  if (!asked_ || pause > step_aside_after_) pause_over_ = now;
  asked_ = now;
}

bool Need::Waits() const {
  return asked_ && ShortestElapsed(pause_over_, *asked_) >= kAWhile;
}

Duration Need::AsksAgainIn(const Instant& now) const {
  if (!asked_) return Duration{0};
  return Left(last_pause_ / 2 * 3, *asked_, now);
}

Duration Need::EndsIn(const Instant& now) const {
  if (!asked_) return Duration{0};
  // Ignore pause_ once the application has asked steadily for twice that long.
  const bool usual = ShortestElapsed(pause_over_, *asked_) <= pause_ * 2;
  const Duration lasts =
      std::max(step_aside_after_, usual ? pause_ / 2 * 3 : Duration{0});
  return Left(lasts, *asked_, now);
}

Duration Need::ReadersRelyFor(const Instant& now) const {
  if (!told_) return Duration{0};
  const Duration told = Left(renew_deadline_, told_under_, now);
  // The grace applies only after SIGTERM, when the application is ending too.
  if (!draining_since_ || reader_grace_ == Duration::max()) return told;
  return std::min(told, std::max(Left(reader_grace_, *draining_since_, now),
                                 Left(reader_grace_, *told_, now)));
}

}  // namespace tenure
