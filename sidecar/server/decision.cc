#include "sidecar/server/decision.h"

#include <algorithm>
#include <chrono>
#include <string_view>

namespace tenure::server {

bool IsDecided(const BoardView& view) {
  const auto held = [&](const LeaseView& lease) {
    return CertaintyAt(*lease.snapshot, view.now).certainty == Certainty::kHeld;
  };
  const auto taken = [&](const LeaseView& lease) {
    const AuthoritySnapshot& seen = *lease.snapshot;
    const CertaintyAnswer answer = CertaintyAt(seen, view.now);
    const bool rival = seen.saw_holder_write && seen.holder != seen.identity &&
                       !seen.holder_of_own_job && !seen.holder_stuck;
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

Duration DecisionWait(const BoardView& view, Duration timeout) {
  const bool blocked = std::ranges::any_of(view.leases, [](const auto& lease) {
    return !lease.snapshot->settled || !lease.snapshot->refusal.empty();
  });
  constexpr Duration kWhileBlocked = std::chrono::seconds(15);
  return blocked ? std::min(timeout, kWhileBlocked) : timeout;
}

}  // namespace tenure::server
