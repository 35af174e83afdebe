#include "sidecar/core/authority/policy/regular_use.h"

#include "sidecar/support/base/instant.h"

namespace tenure {

void RegularUse::OnUse(const Instant& now, bool ongoing) {
  const Duration pause =
      last_use_ && !ongoing ? ShortestElapsed(*last_use_, now) : Duration{0};
  last_use_ = now;
  if (pause <= continuous_) return;
  // A crash loop also comes back, but after pauses that double.
  last_pause_is_regular_ =
      pause <= kLongestPause && pause <= last_pause_ / 2 * 3;
  last_pause_ = pause;
  pause_ended_ = now;
}

Duration RegularUse::ExpectedFor(const Instant& now) const {
  // After long continuous use, the pause was an exception.
  if (!last_use_ || !last_pause_is_regular_ ||
      ShortestElapsed(pause_ended_, *last_use_) > last_pause_ * 2) {
    return Duration{0};
  }
  return AtLeastZero(last_pause_ / 2 * 3 - ShortestElapsed(*last_use_, now));
}

}  // namespace tenure
