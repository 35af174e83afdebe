#include "sidecar/daemon/report/holder_tracker.h"

#include <utility>

#include "sidecar/core/authority/kernel/lease_record.h"
#include "sidecar/core/status/reason_text.h"

namespace tenure::report {
namespace {

using State = TenureStatus::State;

// Why a term ended without a release, by the core's word for it.
std::string WhyLost(std::string_view reason) {
  const std::string_view why = status::WhyTermEnded(reason);
  return std::string(why.empty() ? reason : why);
}

std::string WaitingPod(const AuthoritySnapshot& snapshot) {
  if (snapshot.wanted_by == snapshot.identity) return "";
  return std::string(PodOf(snapshot.wanted_by));
}

}  // namespace

HolderUpdate HolderTracker::OnTransition(const Transition& transition,
                                         const AuthoritySnapshot& snapshot,
                                         const Moment& now) {
  switch (transition.kind) {
    case Transition::Kind::kAcquired:
      return Acquired(transition, snapshot, now);
    case Transition::Kind::kUncertain:
    case Transition::Kind::kCertain:
      return CertaintyChanged(transition, snapshot, now);
    case Transition::Kind::kLost:
    case Transition::Kind::kReleased:
      return Ended(transition, now);
    case Transition::Kind::kReleasing: {
      HolderUpdate update;
      update.holds = false;
      in_term_ = false;
      return update;
    }
    case Transition::Kind::kHolderObserved:
      return Observed(transition, snapshot, now);
    case Transition::Kind::kRefused: {
      HolderUpdate update;
      update.event =
          LimitedEvent("AcquisitionRefused", true,
                       pod_ + " cannot " + (in_term_ ? "renew" : "take") +
                           " the lease " + lease_ + ": " + transition.message,
                       now);
      return update;
    }
    case Transition::Kind::kDraining:
    case Transition::Kind::kFinished:
    case Transition::Kind::kWatchDenied:
    case Transition::Kind::kWarned:
      break;
  }
  return {};
}

HolderUpdate HolderTracker::OnRenewal(const AuthoritySnapshot& snapshot) {
  HolderUpdate update;
  if (!in_term_ || !snapshot.term) return update;
  std::string waiting = WaitingPod(snapshot);
  const Moment& renewal = snapshot.term->sent;
  if (waiting == status_.waiting &&
      LongestElapsed(seen_, renewal.instant) < kSeenEvery) {
    return update;
  }
  status_.waiting = std::move(waiting);
  SetLastSeen(renewal);
  update.status = status_;
  return update;
}

HolderUpdate HolderTracker::Acquired(const Transition& transition,
                                     const AuthoritySnapshot& snapshot,
                                     const Moment& now) {
  in_term_ = true;
  observed_ = 0;
  acquired_ = now.wall;
  status_ = TenureStatus{};
  status_.holder = pod_;
  status_.generation = transition.generation;
  status_.waiting = WaitingPod(snapshot);
  SetLastSeen(now);
  const std::string what = pod_ + " took the lease " + lease_ +
                           ", generation " +
                           std::to_string(transition.generation);
  SetState(State::kAcquired, "LeaseAcquired", what, now.wall);
  HolderUpdate update;
  update.cancels_status = true;
  update.status = status_;
  update.event = LimitedEvent("LeaseAcquired", false, what, now);
  update.holds = true;
  return update;
}

// The term has passed its renew deadline, or was renewed after that.
HolderUpdate HolderTracker::CertaintyChanged(const Transition& transition,
                                             const AuthoritySnapshot& snapshot,
                                             const Moment& now) {
  if (!in_term_) return {};  // Only a holder reports this.
  if (snapshot.term) SetLastSeen(snapshot.term->sent);
  HolderUpdate update;
  if (transition.kind == Transition::Kind::kUncertain) {
    const std::string what =
        pod_ + " could not renew the lease " + lease_ +
        " in time; its application was told to stop work until it can";
    SetState(State::kUncertain, "LeaseUncertain", what, now.wall);
    update.event = LimitedEvent("LeaseUncertain", true, what, now);
  } else if (status_.state == State::kUncertain) {
    SetState(State::kAcquired, "LeaseAcquired",
             pod_ + " renews the lease " + lease_ + " again, generation " +
                 std::to_string(status_.generation),
             now.wall);
    status_.since = acquired_;
  } else {
    return update;
  }
  update.status = status_;
  return update;
}

HolderUpdate HolderTracker::Ended(const Transition& transition,
                                  const Moment& now) {
  in_term_ = false;
  const bool lost = transition.kind == Transition::Kind::kLost;
  std::string what = pod_ + (lost ? " lost" : " released") + " the lease " +
                     lease_ + ", generation " +
                     std::to_string(transition.generation);
  if (lost) {
    what += ": " + WhyLost(transition.reason);
  } else if (!transition.message.empty()) {
    what += "; " + transition.message;
  }
  const char* const reason = lost ? "LeaseLost" : "LeaseReleased";
  status_.holder.clear();
  status_.generation = transition.generation;
  SetState(lost ? State::kLost : State::kReleased, reason, what, now.wall);
  HolderUpdate update;
  update.status = status_;
  update.event = LimitedEvent(reason, lost, what, now);
  update.holds = false;
  return update;
}

// A holder reports the end of its own term, unless it died. So a standby that
// sees the lease become free reports that, if nobody takes it.
HolderUpdate HolderTracker::Observed(const Transition& transition,
                                     const AuthoritySnapshot& snapshot,
                                     const Moment& now) {
  HolderUpdate update;
  if (!transition.holder.empty()) {
    observed_ = transition.generation;
    update.cancels_status = true;
    return update;
  }
  if (observed_ == 0) return update;
  status_ = TenureStatus{};
  status_.generation = std::exchange(observed_, 0);
  SetState(State::kReleased, "LeaseFree",
           "nobody holds the lease " + lease_ + ", as " + pod_ + " saw" +
               (snapshot.paused.empty()
                    ? ""
                    : "; the lease is paused: " + snapshot.paused),
           now.wall);
  update.status = status_;
  update.status_delay = kFreeFor;
  return update;
}

void HolderTracker::SetLastSeen(const Moment& renewal) {
  status_.seen = renewal.wall;
  seen_ = renewal.instant;
}

void HolderTracker::SetState(State state, const char* reason,
                             std::string message, WallTime now) {
  status_.state = state;
  status_.since = status_.changed = now;
  status_.reason = reason;
  status_.message = std::move(message);
}

std::optional<Event> HolderTracker::LimitedEvent(const char* reason,
                                                 bool warning, std::string note,
                                                 const Moment& now) {
  if (!events_.Next(kMostEvents, now.instant)) return std::nullopt;
  return Event{reason, warning, std::move(note), now.wall};
}

}  // namespace tenure::report
