// UserCredentials: turns a kubeconfig's user entry into the identity that
// kubectl would present, and caches the answer of its credential plugin.
//
// Thread safety: reads files and runs plugins, so the refresher thread only
// (S13), except for OnRejected.
// Invariants: an expired or rejected answer never comes from the cache.
#ifndef TENURE_ACCESS_KUBECONFIG_USER_H_
#define TENURE_ACCESS_KUBECONFIG_USER_H_

#include <atomic>
#include <optional>
#include <string>

#include "sidecar/kubernetes/access/exec_credential.h"
#include "sidecar/kubernetes/access/kubeconfig.h"
#include "sidecar/kubernetes/access/refreshing_access.h"
#include "sidecar/support/base/error.h"
#include "sidecar/support/base/instant.h"

namespace tenure::access {

class UserCredentials {
 public:
  explicit UserCredentials(const PluginConsole& console) : console_(console) {}

  // `renew`: the server rejected the previous credentials.
  // REQUIRES: TakeCluster has filled `loaded`.
  Result<void> Take(const KubeUser& user, const KubeCluster& cluster,
                    bool renew, LoadedAccess* loaded);

  // Call it before the second Take: see PluginConsole::first_load_only.
  void EndFirstLoad();

  // The server has rejected the cached answer. Any thread.
  void OnRejected() { rejected_ = true; }

 private:
  struct PluginRun {
    KubeExec exec;
    KubeCluster cluster;
    Instant ended;
    Duration took;
    ExecCredential answer;
  };

  Result<void> TakeExec(const KubeExec& exec, const KubeCluster& cluster,
                        LoadedAccess* loaded);

  Result<void> RunPlugin(const KubeExec& exec, const KubeCluster& cluster,
                         const std::string& ca_pem);
  std::string WhyToRestart(const Instant& began) const;

  PluginConsole console_;
  bool terminal_withdrawn_ = false;
  std::atomic<bool> rejected_ = false;
  std::optional<PluginRun> cached_;
};

}  // namespace tenure::access

#endif  // TENURE_ACCESS_KUBECONFIG_USER_H_
