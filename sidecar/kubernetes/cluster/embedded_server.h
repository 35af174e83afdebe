// The fake API server of --embedded, which the program tenure-lab runs.
//
// Thread safety: the main thread only.
#ifndef TENURE_CLUSTER_EMBEDDED_SERVER_H_
#define TENURE_CLUSTER_EMBEDDED_SERVER_H_

#include <string>

#include "sidecar/config/settings.h"
#include "sidecar/support/base/error.h"
#include "sidecar/support/os/child_process.h"

namespace tenure::cluster {

// The path of tenure-lab. Errors: kNotFound, saying that `feature` needs it.
Result<std::string> FindLabProgram(const std::string& feature);

// The API server of `run --embedded`; its first line is its URL.
Result<os::Companion> StartApiServer(const config::Settings& settings);

}  // namespace tenure::cluster

#endif  // TENURE_CLUSTER_EMBEDDED_SERVER_H_
