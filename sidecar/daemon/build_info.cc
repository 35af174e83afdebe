#include "sidecar/daemon/build_info.h"

namespace tenure::daemon {

const char* BuildVersion() { return TENURE_VERSION; }
const char* BuildRevision() { return TENURE_REVISION; }

}  // namespace tenure::daemon
