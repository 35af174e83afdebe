// Expiry: finds out that another member is dead, so that its records may be
// deleted (S18). No step trusts the watch. There are two proofs:
//
// a. The member's Lease had one resource version for W, and the API server then
//    deletes it with that version as a precondition. So nobody renewed it.
// b. A read of that Lease returned 404, and W has passed since. A term ends
//    when its Lease is gone, so the last renewal of any earlier term is older
//    than W.
//
// The member may have begun a new term since. A proof therefore covers only the
// records that the view had shown before that request was sent.
//
// Thread safety: one thread at a time.
#ifndef TENURE_GROUP_OWNERSHIP_EXPIRY_H_
#define TENURE_GROUP_OWNERSHIP_EXPIRY_H_

#include <cstdint>
#include <map>
#include <string>

#include "sidecar/core/group/context.h"
#include "sidecar/core/group/ownership/silence_notes.h"
#include "sidecar/core/group/view.h"

namespace tenure::group {

class Expiry {
 public:
  Expiry(Context* context, View* view);

  // W: the longest lease duration that this member, the peer's Lease or its
  // records have, with the allowance for clock drift.
  static Duration WaitFor(const Context& context, const Peer& peer);

  // `name`: that of a member's Lease.
  void Advance(const std::string& name);
  void On(const Request& request, const Response& response);
  // Reads that Lease, also if the view is stale.
  void Refresh(const std::string& name);

  // A member that cannot write its own Lease may share an outage with an owner.
  // So it removes nobody meanwhile, and gives each a new wait afterwards.
  void SetCutOff(bool cut_off);

  // Before this member exits, it finishes the proofs that fit into its drain
  // timeout, and leaves a note (S23) about each other silent member.
  void Drain();
  bool Drained() const;

 private:
  struct Suspect {
    Duration jitter{0};  // so that not all members send the same delete
    bool in_flight = false;
    bool read_due = false;
    Time retry_at{0};
    std::uint64_t covers = 0;  // the view's serial when the request was sent
    // S18b: a read was answered with 404 at that time.
    Time absent_since = kNever;
    std::uint64_t absence_covers = 0;
  };

  bool Obstructs(const Peer& peer) const;
  Time ProofDue(const Peer& peer) const;
  Time GiveUpAt(const Peer& peer) const;
  void LeaveNote(const Peer& peer, const Suspect& suspect);
  Time AbsenceOverAt(const Peer& peer, const Suspect& suspect) const;
  Time AwaitAbsence(const Peer& peer, Suspect* suspect);
  void Send(Request::Verb verb, const Peer& peer, Suspect* suspect);

  Context* const context_;
  View* const view_;
  const std::string own_name_;
  std::map<std::string, Suspect> suspects_;
  SilenceNotes notes_{context_, view_};
  Time drain_until_{0};
  Time cut_off_since_ = kNever;
};

}  // namespace tenure::group

#endif  // TENURE_GROUP_OWNERSHIP_EXPIRY_H_
