// JobStreak: the jobs that have followed each other without a break in this
// term. Rule 9 of "Demand" in docs/development/protocol.md uses it to make a
// holder give way while no request can reach it.
//
// Thread safety: one thread at a time.
#ifndef TENURE_AUTHORITY_POLICY_JOB_STREAK_H_
#define TENURE_AUTHORITY_POLICY_JOB_STREAK_H_

#include <chrono>
#include <optional>

#include "sidecar/support/base/instant.h"

namespace tenure {

class JobStreak {
 public:
  // Call it only for a job that starts while no other one runs.
  void OnStarted(const Instant& now, bool is_run) {
    records_runs_ = is_run;
    several_ = ended_ && ShortestElapsed(*ended_, now) < kBreak;
    if (!several_) began_ = now;
  }
  void OnEnded(const Instant& now) { ended_ = now; }

  // Whether several jobs have lasted for `length`, and ended less than that
  // long ago.
  bool Lasted(Duration length, const Instant& now) const {
    return several_ && ShortestElapsed(began_, *ended_) >= length &&
           ShortestElapsed(*ended_, now) < length;
  }
  bool records_runs() const { return records_runs_; }

 private:
  static constexpr Duration kBreak = std::chrono::seconds(1);

  Instant began_;
  std::optional<Instant> ended_;
  bool several_ = false;
  bool records_runs_ = false;
};

}  // namespace tenure

#endif  // TENURE_AUTHORITY_POLICY_JOB_STREAK_H_
