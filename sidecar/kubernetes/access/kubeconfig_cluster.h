// Turns a kubeconfig's cluster entry into the server, proxy and trusted
// certificates of an ApiAccess.
//
// Thread safety: reads files, so the refresher thread only (S13).
#ifndef TENURE_ACCESS_KUBECONFIG_CLUSTER_H_
#define TENURE_ACCESS_KUBECONFIG_CLUSTER_H_

#include <string>
#include <vector>

#include "sidecar/kubernetes/access/api_access.h"
#include "sidecar/kubernetes/access/kubeconfig.h"
#include "sidecar/support/base/error.h"

namespace tenure::access {

// Both functions add the files that they read to `files`.
Result<void> TakeCluster(const KubeCluster& cluster, ApiAccess* access,
                         std::vector<std::string>* files);

// For an https:// server whose CA the kubeconfig does not name.
Result<void> TakeSystemTrust(const KubeCluster& cluster, ApiAccess* access,
                             std::vector<std::string>* files);

}  // namespace tenure::access

#endif  // TENURE_ACCESS_KUBECONFIG_CLUSTER_H_
