#include "sidecar/core/group/runs/write_turns.h"

#include <algorithm>
#include <chrono>

#include "sidecar/core/group/locks/tickets.h"

namespace tenure::group {
namespace {

constexpr Duration kTicketAfter = std::chrono::milliseconds(500);
// Enough for a conflict, a read and a write at the longest supported latency.
constexpr Duration kLongestWriteTurn = std::chrono::seconds(10);
constexpr Duration kLookAgain = std::chrono::milliseconds(20);

}  // namespace

bool WriteTurns::MayWrite(const std::string& name) {
  const Time now = context_->now;
  const auto [found, added] = turns_.try_emplace(name);
  Turn& turn = found->second;
  if (added) turn.since = now;
  const std::string queue = context_->names.QueueOfRuns(name);
  const Grant* const own = grants_->Find(turn.ticket);
  Time newest{0};
  Duration turns{0};
  for (const Entry* const ticket :
       view_->TicketsAhead(queue, own == nullptr ? 0 : own->version())) {
    newest = std::max(newest, ticket->since);
    turns += kLongestWriteTurn;
  }
  const bool waits = view_->fresh() && now < newest + turns;
  turn.contended = turn.contended || waits;
  if (own == nullptr && turn.contended && now >= turn.since + kTicketAfter &&
      context_->term() != 0) {
    turn.ticket = grants_->Add<TicketGrant>(queue, name)->id();
    turn.ticket_since = now;
  }
  if (waits) context_->agenda.Add({Topic::kRunLease, name}, now + kLookAgain);
  return !waits;
}

void WriteTurns::OnConflict(const std::string& name) {
  const auto found = turns_.find(name);
  if (found == turns_.end()) return;
  Turn& turn = found->second;
  turn.contended = true;
  // The others no longer wait for this ticket, so the member needs a new one.
  Grant* const ticket = grants_->Find(turn.ticket);
  if (ticket != nullptr &&
      context_->now >= turn.ticket_since + kLongestWriteTurn) {
    ticket->End();
  }
}

void WriteTurns::End(const std::string& name) {
  const auto turn = turns_.extract(name);
  if (turn.empty()) return;
  Grant* const ticket = grants_->Find(turn.mapped().ticket);
  if (ticket != nullptr) ticket->End();
}

}  // namespace tenure::group
