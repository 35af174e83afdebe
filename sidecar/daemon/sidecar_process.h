// The sidecar: the object graph of `tenure run`, and its life.
//
// Thread safety: the main thread, which becomes the loop thread.
#ifndef TENURE_DAEMON_SIDECAR_PROCESS_H_
#define TENURE_DAEMON_SIDECAR_PROCESS_H_

#include "sidecar/config/load_settings.h"
#include "sidecar/config/sidecar_setup.h"
#include "sidecar/kubernetes/cluster/access_choice.h"

namespace tenure::daemon {

// Runs until drained; the exit code.
int RunSidecar(const config::SidecarSetup& setup,
               const config::Environment& environment,
               cluster::Caller caller = cluster::Caller::kSidecar);

}  // namespace tenure::daemon

#endif  // TENURE_DAEMON_SIDECAR_PROCESS_H_
