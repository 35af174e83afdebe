// Backoff: the pause before a failed request to the API server is repeated.
//
// Thread safety: immutable.
#ifndef TENURE_BASE_BACKOFF_H_
#define TENURE_BASE_BACKOFF_H_

#include <algorithm>
#include <chrono>
#include <cstdint>

#include "sidecar/support/base/instant.h"
#include "sidecar/support/base/prng.h"

namespace tenure {

struct Backoff {
  Duration first;
  Duration longest;

  // The pause doubles with each of the `earlier` failures in a row.
  constexpr Duration Pause(int earlier) const {
    return std::min(first * (1 << std::clamp(earlier, 0, 20)), longest);
  }

  // Between that pause and twice as much, so that sidecars that failed together
  // do not return together.
  Duration WithJitter(int earlier, Prng* random) const {
    const Duration pause = Pause(earlier);
    return pause + Duration(static_cast<Duration::rep>(random->Below(
                       static_cast<std::uint64_t>(pause.count()))));
  }

  // After this many failures, the pause grows no further.
  constexpr int Doublings() const {
    int count = 0;
    while (Pause(count) < Pause(count + 1)) ++count;
    return count;
  }
};

namespace backoff {

using std::chrono::milliseconds;
using std::chrono::seconds;

inline constexpr Backoff kGroupList{milliseconds(250), seconds(8)};
inline constexpr Backoff kMemberLease{seconds(1), seconds(1)};
inline constexpr Backoff kRecord{milliseconds(250), milliseconds(250)};
inline constexpr Backoff kRecordRefused{seconds(2), seconds(32)};
inline constexpr Backoff kRuns{milliseconds(250), milliseconds(250)};
inline constexpr Backoff kRunsRefused{seconds(1), seconds(1)};
inline constexpr Backoff kJob{milliseconds(250), seconds(2)};
inline constexpr Backoff kJobRefused{milliseconds(250), seconds(16)};

inline constexpr Backoff kReport{milliseconds(500), seconds(30)};
inline constexpr Backoff kReportRefused{milliseconds(500), seconds(300)};

}  // namespace backoff

}  // namespace tenure

#endif  // TENURE_BASE_BACKOFF_H_
