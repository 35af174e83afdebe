// Which build this is.
#ifndef TENURE_DAEMON_BUILD_INFO_H_
#define TENURE_DAEMON_BUILD_INFO_H_

namespace tenure::daemon {

const char* BuildVersion();   // MAJOR.MINOR.PATCH
const char* BuildRevision();  // of the source, or "unknown"

}  // namespace tenure::daemon

#endif  // TENURE_DAEMON_BUILD_INFO_H_
