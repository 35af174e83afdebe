#include "sidecar/daemon/startup_memory.h"

#include <malloc.h>

namespace tenure::daemon {

void ReleaseStartupMemory() { malloc_trim(0); }

}  // namespace tenure::daemon
