// HolderTracker turns the core's transitions for one lease into what Kubernetes
// should show: the status of the Tenure resource, Events and the pod label.
//
// A sidecar that died or was frozen cannot correct what it wrote. So a status
// never claims that a pod holds the lease now. It says what happened and when,
// which stays true. A holder also rewrites the time of its last renewal every
// few minutes, so that a reader can tell a dead holder from a live one.
//
// Thread safety: one thread at a time. No I/O; time is an argument.
#ifndef TENURE_REPORT_HOLDER_TRACKER_H_
#define TENURE_REPORT_HOLDER_TRACKER_H_

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "sidecar/core/authority/authority_snapshot.h"
#include "sidecar/core/authority/output.h"
#include "sidecar/support/base/instant.h"
#include "sidecar/support/base/repeats.h"

namespace tenure::report {

struct TenureStatus {
  enum class State { kAcquired, kUncertain, kLost, kReleased };

  std::string holder;  // the pod's name; empty: nobody, as far as is known
  std::int64_t generation = 0;
  State state = State::kAcquired;
  WallTime since;    // when that happened
  WallTime changed;  // when it was last something else
  WallTime seen;     // the last renewal that was reported; only with a holder
  std::string waiting;  // the first pod that asked for it; may be empty
  const char* reason = "";
  std::string message;

  friend bool operator==(const TenureStatus&, const TenureStatus&) = default;
};

struct Event {
  const char* reason = "";  // "LeaseAcquired", ...
  bool warning = false;
  std::string note;
  WallTime at;
};

struct HolderUpdate {
  // The status that is still queued is out of date.
  bool cancels_status = false;
  std::optional<TenureStatus> status;
  // The status is sent after this long, unless a later update cancels it.
  Duration status_delay{0};
  std::optional<Event> event;
  std::optional<bool> holds;
};

class HolderTracker {
 public:
  // At most this many Events are sent in ten minutes. The log has the rest.
  static constexpr int kMostEvents = 10;
  // How often a holder writes when it renewed last. If it did so less often, a
  // holder that died would look alive for longer.
  static constexpr Duration kSeenEvery = std::chrono::minutes(5);
  // How long a lease is free before that is reported: a contender would take it
  // within two seconds.
  static constexpr Duration kFreeFor = std::chrono::seconds(5);

  HolderTracker(std::string lease, std::string pod)
      : lease_(std::move(lease)), pod_(std::move(pod)) {}

  HolderUpdate OnTransition(const Transition& transition,
                            const AuthoritySnapshot& snapshot,
                            const Moment& now);

  // Returns a status if the waiting pod has changed or kSeenEvery has passed.
  HolderUpdate OnRenewal(const AuthoritySnapshot& snapshot);

 private:
  HolderUpdate Acquired(const Transition& transition,
                        const AuthoritySnapshot& snapshot, const Moment& now);
  HolderUpdate CertaintyChanged(const Transition& transition,
                                const AuthoritySnapshot& snapshot,
                                const Moment& now);
  void SetLastSeen(const Moment& renewal);
  HolderUpdate Ended(const Transition& transition, const Moment& now);
  HolderUpdate Observed(const Transition& transition,
                        const AuthoritySnapshot& snapshot, const Moment& now);
  void SetState(TenureStatus::State state, const char* reason,
                std::string message, WallTime now);
  std::optional<Event> LimitedEvent(const char* reason, bool warning,
                                    std::string note, const Moment& now);

  const std::string lease_;
  const std::string pod_;
  TenureStatus status_;  // as last reported
  bool in_term_ = false;
  WallTime acquired_;
  Instant seen_;               // when status_.seen was
  std::int64_t observed_ = 0;  // the generation of the last other holder
  Repeats events_;
};

}  // namespace tenure::report

#endif  // TENURE_REPORT_HOLDER_TRACKER_H_
