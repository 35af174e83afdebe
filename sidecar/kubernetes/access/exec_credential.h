// ExecCredential: what a credential plugin of a kubeconfig answers
// (client.authentication.k8s.io/v1 and v1beta1).
//
// Thread safety: one thread. Runs a program, and so blocks: the refresher
// thread only (S13).
#ifndef TENURE_ACCESS_EXEC_CREDENTIAL_H_
#define TENURE_ACCESS_EXEC_CREDENTIAL_H_

#include <sys/types.h>

#include <functional>
#include <optional>
#include <string>

#include "sidecar/kubernetes/access/kubeconfig.h"
#include "sidecar/support/base/error.h"
#include "sidecar/support/base/instant.h"

namespace tenure::access {

struct ExecCredential {
  std::string token;  // clean
  std::string client_cert_pem;
  std::string client_key_pem;
  std::optional<WallTime> expires;
};

// How a plugin reaches the user.
struct PluginConsole {
  // The process group that the user started. While it is in a terminal's
  // foreground, plugins run in it and can prompt. 0: they never can.
  pid_t job = 0;
  // The job is in the background, but gets the terminal when it uses it.
  bool borrows_terminal = false;
  // Once the credentials are loaded, the terminal belongs to a guarded command.
  bool first_load_only = false;
  // Whether to pass on a plugin's standard error also without a terminal.
  bool show_errors = false;

  bool HasTerminal() const;
};

// `ca_pem` is told to plugins that ask for the cluster. Errors carry the first
// words of the plugin's standard error, never its output. A run without the
// terminal is killed when `why_to_stop` returns a reason.
Result<ExecCredential> RunCredentialPlugin(
    const KubeExec& exec, const KubeCluster& cluster, const std::string& ca_pem,
    const PluginConsole& console = {},
    const std::function<std::string()>& why_to_stop = nullptr);

}  // namespace tenure::access

#endif  // TENURE_ACCESS_EXEC_CREDENTIAL_H_
