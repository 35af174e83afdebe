// Whether a Job that asks only once can act on the answer. A standby's "no" is
// not enough: the Lease may be new, or its holder dead. The holder may also be
// an evicted pod of the same Job, or a pod whose containers never start.
//
// Thread safety: pure functions.
#ifndef TENURE_SERVER_DECISION_H_
#define TENURE_SERVER_DECISION_H_

#include "sidecar/server/board_view.h"

namespace tenure::server {

// True if this pod holds what it needs, or is kept from it by a pause or by a
// holder that it has seen alive. REQUIRES: `view` has all leases, in order.
bool IsDecided(const BoardView& view);

// How long the pod's start waits for that: `timeout`, but less while a Lease
// cannot be read or acquired, because the wait hides the sidecar's log.
Duration DecisionWait(const BoardView& view, Duration timeout);

}  // namespace tenure::server

#endif  // TENURE_SERVER_DECISION_H_
