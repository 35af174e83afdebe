#include "sidecar/config/build_info.h"

namespace tenure::config {

const char* BuildVersion() { return TENURE_VERSION; }
const char* BuildRevision() { return TENURE_REVISION; }

}  // namespace tenure::config
