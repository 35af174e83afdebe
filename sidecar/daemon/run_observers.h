// Tell the RunReporter when this pod has stored runs, on a lease or by key.
//
// Thread safety: each on the loop that calls it.
#ifndef TENURE_DAEMON_RUN_OBSERVERS_H_
#define TENURE_DAEMON_RUN_OBSERVERS_H_

#include <memory>

#include "sidecar/coordinator/group_port.h"
#include "sidecar/coordinator/recorder.h"
#include "sidecar/coordinator/snapshot_board.h"
#include "sidecar/daemon/run_reporter.h"

namespace tenure::daemon {

std::unique_ptr<Recorder> ObserveLeaseRuns(const SnapshotBoard* board,
                                           RunReporter* reporter);

// Passes everything on to `store`.
std::unique_ptr<GroupStore> ObserveKeyRuns(std::unique_ptr<GroupStore> store,
                                           RunReporter* reporter);

}  // namespace tenure::daemon

#endif  // TENURE_DAEMON_RUN_OBSERVERS_H_
