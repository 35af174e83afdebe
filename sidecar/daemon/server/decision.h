// Whether a Job that asks only once can act on the answer. A standby's "no" is
// not enough: the Lease may be new, or its holder dead. The holder may also be
// a pod of the same Job, one that is being deleted, or one whose containers
// have not asked yet and may never start.
//
// Thread safety: pure functions; a DecisionWait on one thread at a time.
#ifndef TENURE_SERVER_DECISION_H_
#define TENURE_SERVER_DECISION_H_

#include "sidecar/daemon/server/board_view.h"

namespace tenure::server {

// True if this pod holds what it needs, or is kept from it by a pause or by a
// holder that it has seen at work. With `waited`, the time since the sidecar's
// start, the first renewals do not count: the holder's pod may be deleted and
// not know yet. REQUIRES: `view` has all leases, in order.
bool IsDecided(const BoardView& view, Duration waited = Duration::max());

// Whether a live holder has not begun its work, or will not finish it.
bool HolderIsInTransit(const BoardView& view);

// Holds back the start of a pod until it is decided, or has waited too long:
// the wait hides the sidecar's log, and delays the pod's deletion.
class DecisionWait {
 public:
  explicit DecisionWait(Duration timeout) : timeout_(timeout) {}

  // `waited`: since the sidecar's start. REQUIRES: as for IsDecided.
  bool IsOver(const BoardView& view, Duration waited);

 private:
  Duration timeout_;
};

}  // namespace tenure::server

#endif  // TENURE_SERVER_DECISION_H_
