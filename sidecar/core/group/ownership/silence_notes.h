// SilenceNotes: the Leases in which members that have left say for how long
// they saw another member silent (S23; see authority/kernel/silence.h).
//
// A note is a Lease of its own, because a write to the silent member's Lease
// would look like a renewal. Notes are never updated. Every member deletes
// those whose state has passed, and those that a longer note replaces.
//
// Thread safety: one thread at a time.
#ifndef TENURE_GROUP_OWNERSHIP_SILENCE_NOTES_H_
#define TENURE_GROUP_OWNERSHIP_SILENCE_NOTES_H_

#include <set>
#include <string>

#include "sidecar/core/group/context.h"
#include "sidecar/core/group/view.h"

namespace tenure::group {

class SilenceNotes {
 public:
  SilenceNotes(Context* context, View* view) : context_(context), view_(view) {}

  // When the present state of `peer` will have lasted for `length`, by the
  // notes. kNever if there is none.
  Time Reaches(const Peer& peer, Duration length) const;

  // Makes one attempt, in this process's life, to store a note about `peer`.
  void Store(const Peer& peer, Duration length);
  bool Stored(const Peer& peer) const { return stored_.contains(peer.name); }
  // Deletes the needless notes about the member whose Lease is `member`.
  void Sweep(const std::string& member);
  void On(const Request& request, const Response& response);
  bool Settled() const { return in_flight_.empty(); }

 private:
  std::string StateOf(const Peer& peer) const;
  bool Send(Request::Verb verb, Object note);

  Context* const context_;
  View* const view_;
  std::set<std::string> stored_;
  std::set<std::string> in_flight_;
  Time next_sweep_{0};  // after a failed deletion
};

}  // namespace tenure::group

#endif  // TENURE_GROUP_OWNERSHIP_SILENCE_NOTES_H_
