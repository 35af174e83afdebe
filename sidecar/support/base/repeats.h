// Repeats: limits a repeated message to a few reports in ten minutes, and
// counts the suppressed ones.
//
// Thread safety: one thread at a time.
#ifndef TENURE_BASE_REPEATS_H_
#define TENURE_BASE_REPEATS_H_

#include <cstdint>

#include "sidecar/support/base/instant.h"

namespace tenure {

class Repeats {
 public:
  static constexpr Duration kSpell = std::chrono::minutes(10);

  // Records an occurrence. Returns whether to report it, allowing at most
  // `most` reports per kSpell.
  bool Next(int most, const Instant& now) {
    if (told_ == 0 || ShortestElapsed(began_, now) >= kSpell) {
      began_ = now;
      told_ = 0;
    }
    if (told_ >= most) {
      ++left_out_;
      return false;
    }
    ++told_;
    return true;
  }

  // Returns the number of suppressed occurrences, and resets it.
  std::int64_t TakeLeftOut() {
    const std::int64_t count = left_out_;
    left_out_ = 0;
    return count;
  }

 private:
  Instant began_;  // of this spell
  int told_ = 0;
  std::int64_t left_out_ = 0;
};

}  // namespace tenure

#endif  // TENURE_BASE_REPEATS_H_
