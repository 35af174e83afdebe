#include "sidecar/authority/policy/holder_return.h"

#include <algorithm>
#include <chrono>

namespace tenure {
namespace {

// An API server that is starting, or whose authorizer is down, denies requests.
bool ShowsOutage(const Response& response) {
  return !response.WasAnswered() ||
         response.FailedWith(ErrorCode::kThrottled) ||
         response.FailedWith(ErrorCode::kForbidden) ||
         response.FailedWith(ErrorCode::kUnauthenticated);
}

}  // namespace

// The holder gets at least as long as its next try can take.
void HolderReturn::PassTime() {
  if (AwaitsWrites(kernel_.now().instant))
    Wait(pacer_.LongestWrite() + pacer_.times().renew_interval);
}

void HolderReturn::OnResponse(const Response& response) {
  if (!ShowsOutage(response)) {
    failing_since_.reset();
    if (response.Is(RequestKind::kCheck)) outage_on_.reset();
    return;
  }
  // A slow write may succeed with the longer timeout of the next try.
  if (!response.Is(RequestKind::kRead) && response.timed_out &&
      response.timeout < pacer_.LongestWrite()) {
    return;
  }
  // Pods come back one by one after a long outage. A single failed request
  // must not delay a failover as much.
  if (!failing_since_) failing_since_ = response.request.sent.instant;
  if (AnotherSidecarHolds()) {
    Wait(std::min<Duration>(
        ShortestElapsed(*failing_since_, kernel_.now().instant),
        std::chrono::seconds(pacer_.times().lease_duration_seconds)));
  }
  if (response.Is(RequestKind::kAcquire))
    outage_on_ = response.request.based_on;
}

void HolderReturn::OnEffects(const Effects& effects) {
  // The holder is back or has released, or its lease must be waited out again.
  if (effects.restarted_wait) {
    turn_ = Deadline{};
    failing_since_.reset();
  }
  // A floor, for one, shows that the store has known another holder.
  const bool overruled = effects.change == Effects::Change::kLost &&
                         effects.reason != EndReason::kExpired &&
                         effects.reason != EndReason::kClock;
  if (overruled || (!kernel_.holding() && !kernel_.StillOurs()))
    ours_since_ = 0;
  if (kernel_.holding() && ours_since_ == 0)
    ours_since_ = kernel_.term().generation;
}

bool HolderReturn::AwaitsWrites(const Instant& now) const {
  return AnotherSidecarHolds() &&
         (pacer_.Silent(now) ||
          outage_on_ == kernel_.record().resource_version);
}

// The Lease's activity is no guide: work may have begun since the last renewal.
bool HolderReturn::AnotherSidecarHolds() const {
  return WrittenByHolder(kernel_.record()) &&
         kernel_.record().holder != kernel_.options().identity;
}

void HolderReturn::Wait(Duration time) {
  const Instant& now = kernel_.now().instant;
  turn_ = Later(turn_, {now, time}, now);
}

}  // namespace tenure
