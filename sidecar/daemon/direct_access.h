// Chooses the cluster and namespace of `exec --direct`. That is where kubectl
// looks, unless the Lease is where releases dd7b0af and 0f8e0ab put it: a new
// Lease would lack its recorded runs and would not exclude its holders.
//
// Thread safety: the main thread only; waits for the API servers.
#ifndef TENURE_DAEMON_DIRECT_ACCESS_H_
#define TENURE_DAEMON_DIRECT_ACCESS_H_

#include <string>

#include "sidecar/base/error.h"
#include "sidecar/config/load_settings.h"
#include "sidecar/config/sidecar_setup.h"
#include "sidecar/daemon/access_choice.h"

namespace tenure::daemon {

// `once` is the run that must not be repeated; "": none. Sends requests only if
// the two places differ. Errors: those of OpenAccess, and kConflict if the
// Leases do not show which place is meant.
Result<OpenedAccess> OpenDirectAccess(const config::SidecarSetup& setup,
                                      const config::Environment& environment,
                                      const std::string& once);

}  // namespace tenure::daemon

#endif  // TENURE_DAEMON_DIRECT_ACCESS_H_
