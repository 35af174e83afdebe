// Which API server to use, and how.
//
// Thread safety: the main thread only.
#ifndef TENURE_CLUSTER_ACCESS_CHOICE_H_
#define TENURE_CLUSTER_ACCESS_CHOICE_H_

#include <map>
#include <memory>
#include <string>
#include <vector>

#include "sidecar/config/load_settings.h"
#include "sidecar/config/settings.h"
#include "sidecar/kubernetes/access/api_access.h"
#include "sidecar/support/base/error.h"
#include "sidecar/support/os/descriptor.h"

namespace tenure::cluster {

// A sidecar belongs to its pod. The other callers run beside kubectl, and must
// reach the cluster and the namespace that it reaches.
enum class Caller { kSidecar, kDirectExec, kSubcommand };

inline constexpr char kServiceAccount[] =
    "/var/run/secrets/kubernetes.io/serviceaccount";

// "https://10.0.0.1:443", for people.
std::string DescribeAccess(const access::ApiAccess& access);

struct OpenedAccess {
  // Only with --embedded: the API server runs as long as this is open.
  os::Descriptor embedded{};  // NOLINT(readability-redundant-member-init)
  std::shared_ptr<access::AccessSource> source;
  std::vector<std::string> notes;        // worth logging once
  std::vector<std::string> differences;  // from kubectl; always shown
  std::string name_space;                // of the leases; a valid name
  // Where the pod is; "": in the default namespace of `source`.
  std::string pod_namespace;
};

// The API server of a sidecar with --embedded, on this machine.
OpenedAccess AccessToEmbedded(std::uint16_t port, std::string name_space);

// docs/reference/rbac.md gives the order of the sources. `origins`
// tells where each setting came from; `mount` holds the service account.
Result<OpenedAccess> OpenAccess(
    const config::Settings& settings,
    const std::map<std::string, std::string>& origins,
    const config::Environment& environment, Caller caller,
    const std::string& mount = kServiceAccount);

}  // namespace tenure::cluster

#endif  // TENURE_CLUSTER_ACCESS_CHOICE_H_
