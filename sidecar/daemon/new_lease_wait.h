// NewLeaseWait: explains in the log why a new Lease is not acquired at once
// (S9), and counts that wait down.
//
// Thread safety: the main loop's thread only.
#ifndef TENURE_DAEMON_NEW_LEASE_WAIT_H_
#define TENURE_DAEMON_NEW_LEASE_WAIT_H_

#include <memory>

#include "sidecar/daemon/coordinator/loop.h"
#include "sidecar/daemon/coordinator/recorder.h"
#include "sidecar/daemon/telemetry/telemetry.h"

namespace tenure::daemon {

// Both must outlive the result. Without `waits`, it logs nothing.
std::unique_ptr<Recorder> ObserveNewLeaseWait(bool waits, Loop* loop,
                                              telemetry::Telemetry* telemetry);

}  // namespace tenure::daemon

#endif  // TENURE_DAEMON_NEW_LEASE_WAIT_H_
