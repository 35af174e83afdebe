#include "sidecar/core/authority/policy/holder_return.h"

#include <algorithm>
#include <chrono>
#include <utility>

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

void HolderReturn::PassTime() {
  if (AwaitsWrites(kernel_.now().instant)) Wait(LongestTry());
}

void HolderReturn::OnResponse(const Response& response) {
  if (!ShowsOutage(response)) return OnAnswer(response);
  // A slow write may succeed with the longer timeout of the next try.
  if (!response.Is(RequestKind::kRead) && response.timed_out &&
      response.timeout < pacer_.LongestWrite()) {
    return;
  }
  OnFailure(response);
}

void HolderReturn::OnAnswer(const Response& response) {
  failing_since_.reset();
  if (response.Is(RequestKind::kCheck)) outage_on_.reset();
  // Reads succeed while a webhook or a full etcd refuses the holder's writes.
  if (outages_.longest && !outages_.ended && !WritesFail())
    outages_.ended = kernel_.now().instant;
}

void HolderReturn::OnFailure(const Response& response) {
  const Instant& sent = response.request.sent.instant;
  if (const auto ended = std::exchange(outages_.ended, std::nullopt))
    outages_.between += ShortestElapsed(*ended, sent);
  if (response.Is(RequestKind::kAcquire)) {
    outage_on_ = response.request.based_on;
    // Until now, only reads have shown that an outage had ended.
    if (!outages_.hit_acquisition) outages_ = {};
    outages_.hit_acquisition = true;
  }
  // Pods come back one by one after a long outage. A single failed request
  // must not delay a failover as much.
  if (!failing_since_) failing_since_ = sent;
  const Duration lasted = std::min<Duration>(
      ShortestElapsed(*failing_since_, kernel_.now().instant),
      std::chrono::seconds(pacer_.times().lease_duration_seconds));
  outages_.longest = std::max(outages_.longest.value_or(lasted), lasted);
  if (AnotherSidecarHolds()) Wait(*outages_.longest);
}

void HolderReturn::OnEffects(const Effects& effects) {
  // The holder is back or has released, or its lease must be waited out again.
  if (effects.restarted_wait) {
    turn_ = Deadline{};
    outages_ = {};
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
  return AnotherSidecarHolds() && (pacer_.Silent(now) || WritesFail());
}

// A holder that has missed its next try is not worth another dry run.
bool HolderReturn::WritesFail() const {
  return outage_on_ == kernel_.record().resource_version &&
         outages_.between < LongestTry();
}

// How long the holder's next try can take.
Duration HolderReturn::LongestTry() const {
  return pacer_.LongestWrite() + pacer_.times().renew_interval;
}

// The Lease's activity is no guide: work may have begun since the last renewal.
bool HolderReturn::AnotherSidecarHolds() const {
  return WrittenByHolder(kernel_.record()) &&
         kernel_.record().holder != kernel_.options().identity;
}

void HolderReturn::Wait(Duration time) {
  const Instant& now = kernel_.now().instant;
  turn_ = Later(turn_, {now, time - outages_.between}, now);
}

}  // namespace tenure
