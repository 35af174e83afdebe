#include "sidecar/daemon/server/decision.h"

#include <algorithm>
#include <chrono>
#include <string_view>

namespace tenure::server {
namespace {

// While a Lease cannot be read or acquired.
constexpr Duration kWhileBlocked = std::chrono::seconds(15);
// For a holder's grace period, or for a few holders that get stuck in turn.
constexpr Duration kBehindHolderInTransit = std::chrono::minutes(5);
// A kubelet can take longer to run a deleted pod's preStop hook than to start
// the next pod. Until then, that pod's renewals look like those of a rival.
constexpr Duration kUntilStopHook = std::chrono::seconds(3);

bool AnotherPodRenews(const AuthoritySnapshot& seen) {
  return seen.saw_holder_write && seen.holder != seen.identity;
}

bool IsInTransit(const AuthoritySnapshot& seen) {
  return seen.holder_stuck || seen.holder_unused;
}

bool MayPrecedeStopHook(const AuthoritySnapshot& seen, const Instant& now,
                        Duration waited) {
  const Duration age = seen.holder_alive_at == Instant{}
                           ? Duration{0}
                           : LongestElapsed(seen.holder_alive_at, now);
  // The whole wait lasts only two lease durations.
  const Duration lease = std::chrono::seconds(seen.lease_duration_seconds);
  return waited < age + std::min(kUntilStopHook, lease / 2);
}

}  // namespace

bool IsDecided(const BoardView& view, Duration waited) {
  const auto held = [&](const LeaseView& lease) {
    return CertaintyAt(*lease.snapshot, view.now).certainty == Certainty::kHeld;
  };
  const auto taken = [&](const LeaseView& lease) {
    const AuthoritySnapshot& seen = *lease.snapshot;
    const CertaintyAnswer answer = CertaintyAt(seen, view.now);
    const bool rival = AnotherPodRenews(seen) && !seen.holder_of_own_job &&
                       !IsInTransit(seen) &&
                       !MayPrecedeStopHook(seen, view.now.instant, waited);
    return answer.certainty == Certainty::kStandby &&
           std::string_view(answer.reason) != "silence" &&
           (rival || !seen.paused.empty());
  };
  if (view.lease_set == LeaseSetPolicy::kAny) {
    return std::ranges::any_of(view.leases, held) ||
           std::ranges::all_of(view.leases, taken);
  }
  // Leases are acquired in order, so the first missing one decides.
  const auto missing = std::ranges::find_if_not(view.leases, held);
  return missing == view.leases.end() || taken(*missing);
}

bool HolderIsInTransit(const BoardView& view) {
  return std::ranges::any_of(view.leases, [](const LeaseView& lease) {
    return AnotherPodRenews(*lease.snapshot) && IsInTransit(*lease.snapshot);
  });
}

bool DecisionWait::IsOver(const BoardView& view, Duration waited) {
  // The longer wait outlasts that holder, so that this pod can acquire.
  if (HolderIsInTransit(view))
    timeout_ = std::max(timeout_, kBehindHolderInTransit);
  const bool blocked = std::ranges::any_of(view.leases, [](const auto& lease) {
    return !lease.snapshot->settled || !lease.snapshot->refusal.empty();
  });
  return IsDecided(view, waited) ||
         waited >= (blocked ? std::min(timeout_, kWhileBlocked) : timeout_);
}

}  // namespace tenure::server
