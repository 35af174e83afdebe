// Records: creates a record for the first waiter of each name (S15), and
// deletes those without a grant (S17) or without a live member (S18).
//
// Waiting pods take tickets, and leave a free lock to older tickets for a
// moment. That only decides who tries first.
//
// Thread safety: one thread at a time.
// Invariants: one request in flight for each name.
#ifndef TENURE_GROUP_RECORDS_H_
#define TENURE_GROUP_RECORDS_H_

#include <cstdint>
#include <map>
#include <optional>
#include <string>

#include "sidecar/group/context.h"
#include "sidecar/group/grants.h"
#include "sidecar/group/view.h"

namespace tenure::group {

class Records {
 public:
  Records(Context* context, View* view, Grants* grants)
      : context_(context), view_(view), grants_(grants) {}

  void Advance(const std::string& name);
  void On(const Request& request, const Response& response);

  // Cancels the hold-at-least of `grant`, which may have ended already.
  void EndHold(const std::string& grant);

  // No record of ours is left to delete, and none may be.
  bool Settled() const;

 private:
  // A name that this member works on.
  struct Slot {
    bool in_flight = false;
    bool view_changed = false;    // since the request was sent
    std::string created_for;      // a grant's id
    std::int64_t created_in = 0;  // a term
    std::string uid;              // of our record; empty: none is known
    std::uint64_t version = 0;    // of that record
    WallTime keep_until;          // if it was granted
    bool read_due = false;        // a record of ours may exist
    Time retry_at{0};             // after an error
    Time create_at{0};            // after a conflict
    std::uint64_t seen = 0;       // the serial of the view's entry
    std::string ticket;           // a grant's id
    std::string deleting;         // the uid in the last delete
  };

  // These return when they are due again.
  Time Act(const std::string& name, Slot* slot);
  Time TendOwn(const std::string& name, Slot* slot);
  std::optional<Time> CollectGarbage(const std::string& name, Slot* slot);
  Time Contend(Grant* grant, Slot* slot);
  Time TurnOfOlderTickets(const std::string& name, const Slot& slot) const;

  void TendTicket(const std::string& name, Slot* slot);
  void Block(Grant* grant, Blocker blocker);
  void Create(Grant* grant, Slot* slot);
  void Send(Request::Verb verb, const std::string& name, const std::string& uid,
            Slot* slot);
  void OnCreated(const Request& request, const Object& record, Slot* slot);
  void OnRead(const Object& record, Slot* slot);
  void OnError(const Request& request, const StoreError& error, Slot* slot);

  Context* const context_;
  View* const view_;
  Grants* const grants_;
  std::map<std::string, Slot> slots_;
  Time next_warning_{0};
};

}  // namespace tenure::group

#endif  // TENURE_GROUP_RECORDS_H_
