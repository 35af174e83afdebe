#include "sidecar/core/group/locks/tickets.h"

#include <algorithm>
#include <chrono>

namespace tenure::group {
namespace {

// A free lock is left to an older ticket for as long as that has waited, within
// these limits. So the turn of a slow pod doubles each time it is passed over.
constexpr Duration kShortestTurn = std::chrono::milliseconds(500);
constexpr Duration kLongestTurn = std::chrono::milliseconds(4000);

}  // namespace

TicketGrant::TicketGrant(Grants* grants, const std::string& lock,
                         const std::string& key)
    : Grant(grants, grants->context()->names.Ticket(
                        lock, grants->context()->options.identity)) {
  facts_.key = key;
}

void TicketGrant::Confirm() {
  SetState(State::kHeld);
  // Its place is known only now, and the watch may have shown it already.
  context_->Wake(Topic::kRecord, context_->names.LockOfTicket(name()));
}

void TicketGrant::Query(const Call& call) {
  context_->Respond(call.id, Reply::Outcome::kLost, kUnknownGrantText);
}

void TicketGrant::Unlock(const Call& call) {
  context_->Respond(call.id, Reply::Outcome::kOk);
}

Grant* Tickets::Own(const std::string& lock) const {
  const auto id = ids_.find(lock);
  return id == ids_.end() ? nullptr : grants_->Find(id->second);
}

void Tickets::Update(const std::string& lock) {
  const Context& context = *grants_->context();
  const View& view = grants_->view();
  const Grant* const first = grants_->FirstWaiter(lock);
  if (first == nullptr) return End(lock);
  if (first->one_try() || Own(lock) != nullptr || context.term() == 0) return;
  const auto foreign = [&view](const auto& named) {
    return !named.second.deleted && !view.IsOwn(named.second);
  };
  const Entry* const entry = view.Find(lock);
  if ((entry != nullptr && !view.IsOwn(*entry)) ||
      std::ranges::any_of(view.Under(context.names.Tickets(lock)), foreign)) {
    ids_[lock] = grants_->Add<TicketGrant>(lock, first->facts().key)->id();
  }
}

void Tickets::End(const std::string& lock) {
  if (Grant* const ticket = Own(lock)) ticket->End();
  ids_.erase(lock);
}

Time Tickets::TurnOfOthers(const std::string& lock) const {
  const Grant* const own = Own(lock);
  Time free_since{0};
  Duration turns{0};
  Time live_until{0};
  for (const Entry* const ticket : grants_->view().TicketsAhead(
           lock, own == nullptr ? 0 : own->version())) {
    free_since = std::max(free_since, ticket->since);
    turns += std::clamp(ticket->since - ticket->created, kShortestTurn,
                        kLongestTurn);
    live_until = std::max(live_until, ticket->owner->live_until);
  }
  return std::min(free_since + turns, live_until);
}

}  // namespace tenure::group
