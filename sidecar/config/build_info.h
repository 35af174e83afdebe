// Which build this is.
#ifndef TENURE_CONFIG_BUILD_INFO_H_
#define TENURE_CONFIG_BUILD_INFO_H_

namespace tenure::config {

const char* BuildVersion();   // MAJOR.MINOR.PATCH
const char* BuildRevision();  // of the source, or "unknown"

}  // namespace tenure::config

#endif  // TENURE_CONFIG_BUILD_INFO_H_
