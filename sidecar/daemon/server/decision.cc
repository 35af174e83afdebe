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

bool AnotherPodRenews(const AuthoritySnapshot& seen) {
  return seen.saw_holder_write && seen.holder != seen.identity;
}

bool IsInTransit(const AuthoritySnapshot& seen) {
  return seen.holder_stuck || seen.holder_unused;
}

}  // namespace

bool IsDecided(const BoardView& view) {
  const auto held = [&](const LeaseView& lease) {
    return CertaintyAt(*lease.snapshot, view.now).certainty == Certainty::kHeld;
  };
  const auto taken = [&](const LeaseView& lease) {
    const AuthoritySnapshot& seen = *lease.snapshot;
    const CertaintyAnswer answer = CertaintyAt(seen, view.now);
    const bool rival =
        AnotherPodRenews(seen) && !seen.holder_of_own_job && !IsInTransit(seen);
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
  return IsDecided(view) ||
         waited >= (blocked ? std::min(timeout_, kWhileBlocked) : timeout_);
}

}  // namespace tenure::server
