// Gives the sidecar a second to confirm a run or a lock after this process has
// stalled.
//
// Thread safety: only the thread that follows the grant uses it.
#ifndef TENURE_GRACE_H_
#define TENURE_GRACE_H_

#include <algorithm>

#include "http_exchange.h"
#include "sidecar.h"

namespace tenure {

class Grace {
 public:
  // Announces a wait of the follower. Waking late from it is a stall.
  void Expect(BootTime deadline) { due_ = std::max(deadline, SinceBoot()); }

  // Notes a response that has the grant, however old it is.
  void Answered() { used_ = 0; }

  // How long the term lasts if its last response expires at `expiry`.
  BootTime Left(BootTime expiry) {
    const BootTime now = SinceBoot();
    BootTime end = std::max(expiry, until_);
    const bool stalled = now > std::min(due_, end) + kStalled;
    if (stalled && end < now + kAnswerWithin && used_ < kMostGraces) {
      due_ = until_ = end = now + kAnswerWithin;
      ++used_;
    }
    return std::max(end - now, BootTime{0});
  }

 private:
  // Without a response, so that constant stalls do not hide a silent sidecar.
  static constexpr int kMostGraces = 3;

  BootTime due_ = BootTime::max();
  BootTime until_{0};
  int used_ = 0;
};

}  // namespace tenure

#endif  // TENURE_GRACE_H_
