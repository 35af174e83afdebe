#include "sidecar/notices/lease_news.h"

#include <utility>

#include "sidecar/authority/lease_record.h"

namespace tenure::notices {
namespace {

using State = TenureStatus::State;

// Why a term ended without a release, by the core's word for it.
std::string WhyLost(std::string_view reason) {
  if (reason == "expired") {
    return "no renewal was acknowledged in time";
  }
  if (reason == "conflict") return "another pod has taken it";
  if (reason == "emptied") return "somebody removed the holder from the Lease";
  if (reason == "deleted" || reason == "recreated") {
    return "the Lease was deleted";
  }
  if (reason == "generation") {
    return "the Lease has a higher generation than this pod's";
  }
  if (reason == "copied") return "a copy of this sidecar has renewed it";
  if (reason == "floor") {
    return "a generation as high as this one was already in use; this pod "
           "takes the lease again above it";
  }
  return std::string(reason);
}

std::string WaitingPod(const AuthoritySnapshot& snapshot) {
  if (snapshot.wanted_by == snapshot.identity) return "";
  return std::string(PodOf(snapshot.wanted_by));
}

}  // namespace

News LeaseNews::OnTransition(const Transition& transition,
                             const AuthoritySnapshot& snapshot,
                             const Moment& now) {
  switch (transition.kind) {
    case Transition::Kind::kAcquired:
      return Acquired(transition, snapshot, now);
    case Transition::Kind::kUncertain:
    case Transition::Kind::kCertain:
      return Doubted(transition, snapshot, now);
    case Transition::Kind::kLost:
    case Transition::Kind::kReleased:
      return Ended(transition, now);
    case Transition::Kind::kReleasing: {
      News news;
      news.holds = false;
      in_term_ = false;
      return news;
    }
    case Transition::Kind::kHolderObserved:
      return Observed(transition, snapshot, now);
    case Transition::Kind::kRefused: {
      News news;
      news.event = Tell("AcquisitionRefused", true,
                        pod_ + " cannot " + (in_term_ ? "renew" : "take") +
                            " the lease " + lease_ + ": " + transition.message,
                        now);
      return news;
    }
    case Transition::Kind::kDraining:
    case Transition::Kind::kFinished:
    case Transition::Kind::kWatchDenied:
    case Transition::Kind::kWarned:
      break;
  }
  return {};
}

News LeaseNews::OnRenewal(const AuthoritySnapshot& snapshot) {
  News news;
  if (!in_term_ || !snapshot.term) return news;
  std::string waiting = WaitingPod(snapshot);
  const Moment& renewal = snapshot.term->sent;
  if (waiting == status_.waiting &&
      LongestElapsed(seen_, renewal.instant) < kSeenEvery) {
    return news;
  }
  status_.waiting = std::move(waiting);
  See(renewal);
  news.status = status_;
  return news;
}

News LeaseNews::Acquired(const Transition& transition,
                         const AuthoritySnapshot& snapshot, const Moment& now) {
  in_term_ = true;
  observed_ = 0;
  acquired_ = now.wall;
  status_ = TenureStatus{};
  status_.holder = pod_;
  status_.generation = transition.generation;
  status_.waiting = WaitingPod(snapshot);
  See(now);
  const std::string what = pod_ + " took the lease " + lease_ +
                           ", generation " +
                           std::to_string(transition.generation);
  Become(State::kAcquired, "LeaseAcquired", what, now.wall);
  News news;
  news.overtaken = true;
  news.status = status_;
  news.event = Tell("LeaseAcquired", false, what, now);
  news.holds = true;
  return news;
}

// Between renew_by and the end of the claim, and back.
News LeaseNews::Doubted(const Transition& transition,
                        const AuthoritySnapshot& snapshot, const Moment& now) {
  if (!in_term_) return {};  // only a holder's doubts are told
  if (snapshot.term) See(snapshot.term->sent);
  News news;
  if (transition.kind == Transition::Kind::kUncertain) {
    const std::string what =
        pod_ + " could not renew the lease " + lease_ +
        " in time; its application was told to stop work until it can";
    Become(State::kUncertain, "LeaseUncertain", what, now.wall);
    news.event = Tell("LeaseUncertain", true, what, now);
  } else if (status_.state == State::kUncertain) {
    Become(State::kAcquired, "LeaseAcquired",
           pod_ + " renews the lease " + lease_ + " again, generation " +
               std::to_string(status_.generation),
           now.wall);
    status_.since = acquired_;
  } else {
    return news;
  }
  news.status = status_;
  return news;
}

News LeaseNews::Ended(const Transition& transition, const Moment& now) {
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
  Become(lost ? State::kLost : State::kReleased, reason, what, now.wall);
  News news;
  news.status = status_;
  news.event = Tell(reason, lost, what, now);
  news.holds = false;
  return news;
}

// A holder tells of the end of its own term, unless it died. So a standby that
// sees the lease become free tells of that, if nobody takes it.
News LeaseNews::Observed(const Transition& transition,
                         const AuthoritySnapshot& snapshot, const Moment& now) {
  News news;
  if (!transition.holder.empty()) {
    observed_ = transition.generation;
    news.overtaken = true;
    return news;
  }
  if (observed_ == 0) return news;
  status_ = TenureStatus{};
  status_.generation = std::exchange(observed_, 0);
  Become(State::kReleased, "LeaseFree",
         "nobody holds the lease " + lease_ + ", as " + pod_ + " saw" +
             (snapshot.paused.empty()
                  ? ""
                  : "; the lease is paused: " + snapshot.paused),
         now.wall);
  news.status = status_;
  news.status_in = kFreeFor;
  return news;
}

void LeaseNews::See(const Moment& renewal) {
  status_.seen = renewal.wall;
  seen_ = renewal.instant;
}

void LeaseNews::Become(State state, const char* reason, std::string message,
                       WallTime now) {
  status_.state = state;
  status_.since = status_.changed = now;
  status_.reason = reason;
  status_.message = std::move(message);
}

std::optional<Event> LeaseNews::Tell(const char* reason, bool warning,
                                     std::string note, const Moment& now) {
  if (!events_.Next(kMostEvents, now.instant)) return std::nullopt;
  return Event{reason, warning, std::move(note), now.wall};
}

}  // namespace tenure::notices
