// PendingAttempts: turns the events of this pod's callers into attempts, and
// keeps them until they are worth a write. Most runs end before that, and a
// caller that was refused often asks again.
//
// Thread safety: one thread at a time. No I/O; time is an argument.
#ifndef TENURE_REPORT_PENDING_ATTEMPTS_H_
#define TENURE_REPORT_PENDING_ATTEMPTS_H_

#include <chrono>
#include <cstddef>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "sidecar/core/status/attempts.h"
#include "sidecar/core/status/run_event.h"
#include "sidecar/support/base/deadline.h"
#include "sidecar/support/base/instant.h"

namespace tenure::report {

class PendingAttempts {
 public:
  static constexpr Duration kDelay = std::chrono::seconds(1);
  static constexpr std::size_t kMaxPending = 2048;  // further ones are lost

  struct Due {
    std::string lease;  // empty: by key
    status::Attempt attempt;
  };

  explicit PendingAttempts(std::string pod) : pod_(std::move(pod)) {}

  void On(const status::RunEvent& event, const Moment& now);
  // The sidecar ends: all are due, and those that wait have given up.
  void EndAll(const Moment& now);

  // Duration::max() if nothing is pending but waits.
  Duration DueIn(const Instant& now) const;
  // Removes and returns those that are due, the oldest first.
  std::vector<Due> Take(const Instant& now);

 private:
  struct Entry {
    Due due;
    bool waits = false;
    Deadline delay;
  };

  const std::string pod_;
  std::map<std::string, Entry> entries_;  // by caller
};

}  // namespace tenure::report

#endif  // TENURE_REPORT_PENDING_ATTEMPTS_H_
