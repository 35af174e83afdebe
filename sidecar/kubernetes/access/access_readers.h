// Where ApiAccess is read from: the pod's service account, or a kubeconfig.
// Each re-reads its files, resolves names and runs plugins on a thread of its
// own.
#ifndef TENURE_ACCESS_ACCESS_READERS_H_
#define TENURE_ACCESS_ACCESS_READERS_H_

#include <memory>
#include <string>
#include <vector>

#include "sidecar/kubernetes/access/api_access.h"
#include "sidecar/kubernetes/access/exec_credential.h"
#include "sidecar/kubernetes/access/kubeconfig.h"
#include "sidecar/support/base/error.h"

namespace tenure::access {

// In a pod: KUBERNETES_SERVICE_HOST and _PORT, token and CA files under
// `mount` (/var/run/secrets/kubernetes.io/serviceaccount), re-read when they
// change. Reads once before returning; errors say which file or variable.
Result<std::unique_ptr<AccessSource>> InClusterAccess(const std::string& mount);

struct KubeconfigRequest {
  std::string path;       // "": KUBECONFIG (a list), or else ~/.kube/config
  std::string context;    // "": current-context
  bool optional = false;  // the caller can fall back to a service account
  PluginConsole console;
};

struct OpenedKubeconfig {
  // Null if the request was optional and no kubeconfig names a server.
  std::unique_ptr<AccessSource> source;
  std::string name_space;          // "" if the context names none
  std::vector<std::string> notes;  // worth logging once
};

// Errors name the file, the field and the remedy.
Result<OpenedKubeconfig> OpenKubeconfig(const KubeconfigRequest& request);

}  // namespace tenure::access

#endif  // TENURE_ACCESS_ACCESS_READERS_H_
