// LeaseNews: what Kubernetes is told of one lease: the status of its Tenure
// resource, Events, and whether this pod is the holder.
//
// A status says what happened and when, and so stays true: a sidecar that died
// or was frozen cannot correct what it wrote. A holder writes now and then when
// it renewed last, so that a person sees how long ago that was.
//
// Thread safety: one thread at a time. No I/O; time is an argument.
#ifndef TENURE_NOTICES_LEASE_NEWS_H_
#define TENURE_NOTICES_LEASE_NEWS_H_

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "sidecar/authority/authority_snapshot.h"
#include "sidecar/authority/output.h"
#include "sidecar/base/instant.h"
#include "sidecar/base/repeats.h"

namespace tenure::notices {

struct TenureStatus {
  enum class State { kAcquired, kUncertain, kLost, kReleased };

  std::string holder;  // the pod's name; empty: nobody, as far as is known
  std::int64_t generation = 0;
  State state = State::kAcquired;
  WallTime since;       // when that happened
  WallTime changed;     // when it was last something else
  WallTime seen;        // the last renewal that was told; only with a holder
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

struct News {
  // What was to be told before, and has not been sent, is out of date.
  bool overtaken = false;
  std::optional<TenureStatus> status;
  // To be sent after this long, unless it is overtaken.
  Duration status_in{0};
  std::optional<Event> event;
  std::optional<bool> holds;
};

class LeaseNews {
 public:
  // Events in one spell of ten minutes; the log has the rest.
  static constexpr int kMostEvents = 10;
  // How often a holder writes when it renewed last. If it did so less often, a
  // holder that died would look alive for longer.
  static constexpr Duration kSeenEvery = std::chrono::minutes(5);
  // How long a lease is free before that is told: a contender would take it
  // within two seconds.
  static constexpr Duration kFreeFor = std::chrono::seconds(5);

  LeaseNews(std::string lease, std::string pod)
      : lease_(std::move(lease)), pod_(std::move(pod)) {}

  News OnTransition(const Transition& transition,
                    const AuthoritySnapshot& snapshot, const Moment& now);

  // After a renewal: who waits may have changed, or it is time to be seen.
  News OnRenewal(const AuthoritySnapshot& snapshot);

 private:
  News Acquired(const Transition& transition, const AuthoritySnapshot& snapshot,
                const Moment& now);
  News Doubted(const Transition& transition, const AuthoritySnapshot& snapshot,
               const Moment& now);
  void See(const Moment& renewal);
  News Ended(const Transition& transition, const Moment& now);
  News Observed(const Transition& transition, const AuthoritySnapshot& snapshot,
                const Moment& now);
  void Become(TenureStatus::State state, const char* reason,
              std::string message, WallTime now);
  std::optional<Event> Tell(const char* reason, bool warning, std::string note,
                            const Moment& now);

  const std::string lease_;
  const std::string pod_;
  TenureStatus status_;  // as last told
  bool in_term_ = false;
  WallTime acquired_;
  Instant seen_;               // when status_.seen was
  std::int64_t observed_ = 0;  // the generation of the last other holder
  Repeats events_;
};

}  // namespace tenure::notices

#endif  // TENURE_NOTICES_LEASE_NEWS_H_
