// The sidecar's postStart hook. The kubelet starts the pod's next container
// only after it has returned.
//
// Thread safety: the main thread only.
#ifndef TENURE_PROBE_START_HOOK_H_
#define TENURE_PROBE_START_HOOK_H_

#include <cstdint>

#include "sidecar/support/base/instant.h"

namespace tenure::probe {

// Waits until /decidedz passes, which the sidecar limits in time, or until no
// sidecar has answered for `patience`. It cannot fail, because the kubelet
// would kill the sidecar.
void WaitForSidecarStart(std::uint16_t probe_port, Duration patience);

}  // namespace tenure::probe

#endif  // TENURE_PROBE_START_HOOK_H_
