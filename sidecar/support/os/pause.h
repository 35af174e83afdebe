// For subcommands that poll. The sidecar's own threads wait for deadlines.
//
// Thread safety: any thread.
#ifndef TENURE_OS_PAUSE_H_
#define TENURE_OS_PAUSE_H_

#include "sidecar/support/base/instant.h"

namespace tenure::os {

// Blocks the calling thread for `length`, also across signals.
void Pause(Duration length);

}  // namespace tenure::os

#endif  // TENURE_OS_PAUSE_H_
