// The HTTP, TCP and gRPC checks of a Kubernetes probe, by the kubelet's rules.
//
// Thread safety: one thread. It blocks without a limit, so the caller runs it
// in a child process and kills that at the timeout.
#ifndef TENURE_PROBE_NETWORK_CHECK_H_
#define TENURE_PROBE_NETWORK_CHECK_H_

#include "sidecar/exec/probe/probe_check.h"
#include "sidecar/support/base/error.h"

namespace tenure::probe {

// REQUIRES: `check` is not of kind kExec, and has a host. Errors: kUnavailable.
Result<void> RunNetworkCheck(ProbeCheck check);

}  // namespace tenure::probe

#endif  // TENURE_PROBE_NETWORK_CHECK_H_
