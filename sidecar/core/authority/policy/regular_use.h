// RegularUse: how long an application that uses the lease at regular intervals,
// such as once a minute, is expected to come back. Its pod keeps the lease for
// that time, because a waiting replica would repeat the work.
//
// Thread safety: one thread at a time.
#ifndef TENURE_AUTHORITY_POLICY_REGULAR_USE_H_
#define TENURE_AUTHORITY_POLICY_REGULAR_USE_H_

#include <chrono>
#include <optional>

#include "sidecar/support/base/instant.h"

namespace tenure {

class RegularUse {
 public:
  static constexpr Duration kLongestPause = std::chrono::minutes(2);

  // A gap of up to `continuous` between two uses is no pause.
  explicit RegularUse(Duration continuous) : continuous_(continuous) {}

  // `ongoing`: the application has used the lease since the previous call.
  void OnUse(const Instant& now, bool ongoing);
  // The application died or gave the lease up.
  void Forget() { last_pause_is_regular_ = false; }

  // Until one and a half pauses after the last use; 0 without regular pauses.
  Duration ExpectedFor(const Instant& now) const;

 private:
  Duration continuous_;
  std::optional<Instant> last_use_;
  Instant pause_ended_;
  Duration last_pause_ = kLongestPause;
  bool last_pause_is_regular_ = false;
};

}  // namespace tenure

#endif  // TENURE_AUTHORITY_POLICY_REGULAR_USE_H_
