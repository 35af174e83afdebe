// What the machine and the pod say about this process.
//
// Thread safety: pure, but for ReadHostFacts.
#ifndef TENURE_CONFIG_HOST_FACTS_H_
#define TENURE_CONFIG_HOST_FACTS_H_

#include <optional>
#include <string>

#include "sidecar/config/load_settings.h"

namespace tenure::config {

enum class HostNetwork { kNo, kYes, kUnknown };

struct HostFacts {
  std::string hostname;
  std::string boot_id;
  bool root = false;
  bool in_pod = false;  // KUBERNETES_SERVICE_HOST is set
  // Whether POD_IP is HOST_IP; unknown where either is missing or no address.
  HostNetwork host_network = HostNetwork::kUnknown;
  // POD_TEMPLATE_HASH or CONTROLLER_REVISION_HASH, from the pod's labels.
  std::string revision;
  // JOB_NAME, which injection sets. It is empty in a pod without a Job.
  std::optional<std::string> job;
  std::string runtime_directory;  // XDG_RUNTIME_DIR
  // XDG_STATE_HOME, or what it is by default: only its owner writes there.
  std::string state_directory;
};

HostFacts ReadHostFacts(const Environment& environment);

}  // namespace tenure::config

#endif  // TENURE_CONFIG_HOST_FACTS_H_
