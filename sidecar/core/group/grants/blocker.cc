#include "sidecar/core/group/grants/blocker.h"

#include <chrono>
#include <string>

#include "sidecar/core/authority/kernel/lease_record.h"
#include "sidecar/core/group/ownership/expiry.h"

namespace tenure::group {

Blocker BlockerOf(const Entry& entry, const View& view,
                  const Context& context) {
  Blocker blocker;
  const Duration hold_left = view.HoldLeft(entry);
  if (hold_left > Duration{0}) {
    blocker.kept_until =
        WallTime{context.moment.wall.since_epoch +
                 std::chrono::ceil<std::chrono::microseconds>(hold_left)};
  }
  if (entry.owner == nullptr) {
    blocker.doubt = "its record cannot be decoded; delete that Lease";
    return blocker;
  }
  const Peer& owner = *entry.owner;
  blocker.holder = owner.identity;
  blocker.lapse = context.TakeOver(owner.seconds);
  blocker.watched = entry.watched;
  if (owner.renewed) blocker.silent = context.now - owner.unchanged_since;
  if (entry.terminating) {
    blocker.doubt = "a finalizer blocks the deletion of its record; remove it";
  } else if (blocker.kept_until) {
    if (!entry.ended && view.IsLive(owner)) blocker.provisional = hold_left;
  } else if (entry.ended) {
    blocker.doubt = "its hold is over, and its record is not deleted yet";
  } else if (!view.IsLive(owner)) {
    blocker.doubt = "its holder " + std::string(PodOf(owner.identity)) +
                    " has stopped renewing, and is not proved dead yet";
    blocker.proof =
        AtLeastZero(After(owner.unchanged_since,
                          Expiry::WaitFor(context, owner) + kProofMargin) -
                    context.now);
  }
  return blocker;
}

std::optional<Blocker> BlockerOf(const Grant& grant, const Grants& grants) {
  const Context& context = *grants.context();
  if (grant.has_record()) return std::nullopt;
  if (const Grant* const holder = grants.Holder(grant.name())) {
    Blocker blocker;
    blocker.holder = context.options.identity;
    blocker.lapse = grants.ownership()->LongestPromise();
    blocker.own_caller = true;
    if (holder->lost() == nullptr && holder->state() == Grant::State::kHeld) {
      blocker.silent = context.now - holder->last_reply();
    }
    return blocker;
  }
  const Grant* const first = grants.FirstWaiter(grant.name());
  const Entry* const entry = grants.view().Find(grant.name());
  if (entry != nullptr && grants.view().Blocks(*entry)) {
    Blocker blocker = BlockerOf(*entry, grants.view(), context);
    if (first->busy) return blocker;
    // The record may have no working holder, so await the first caller's read.
    if (!blocker.doubt.empty()) return std::nullopt;
  }
  if (first == &grant || first->busy) return first->busy;
  // The caller ahead is about to get it, unless the API server is away.
  if (grant.one_try() && !first->error && context.MemberIsHeld()) {
    return Blocker{};
  }
  return std::nullopt;
}

}  // namespace tenure::group
