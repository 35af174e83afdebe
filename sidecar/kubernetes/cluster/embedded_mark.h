// Keeps commands beside an embedded sidecar out of kubectl's current cluster.
// Somebody who tries Tenure locally expects them to act on that sidecar.
//
// The sidecar marks the folders of its sockets with a read lock. The mark needs
// no answer, so it also shows a suspended sidecar, and it ends with the
// process.
//
// Thread safety: the main thread only.
#ifndef TENURE_CLUSTER_EMBEDDED_MARK_H_
#define TENURE_CLUSTER_EMBEDDED_MARK_H_

#include <string>

#include "sidecar/config/load_settings.h"
#include "sidecar/config/settings.h"
#include "sidecar/support/base/error.h"
#include "sidecar/support/os/descriptor.h"

namespace tenure::cluster {

// The folder of `socket` is marked while the result is open.
os::Descriptor MarkAsEmbedded(const std::string& socket);

// For a command that writes to a cluster. Errors: kInvalidArgument, if it would
// reach an embedded sidecar's sockets and `settings` name no cluster.
Result<void> CheckClusterIsMeant(const config::Settings& settings,
                                 const config::Environment& environment);

}  // namespace tenure::cluster

#endif  // TENURE_CLUSTER_EMBEDDED_MARK_H_
