#include "sidecar/kubernetes/cluster/access_choice.h"

#include <unistd.h>

#include <algorithm>
#include <expected>
#include <filesystem>
#include <memory>
#include <string>
#include <system_error>
#include <utility>
#include <vector>

#include "sidecar/config/lease_name.h"
#include "sidecar/config/load_settings.h"
#include "sidecar/config/settings.h"
#include "sidecar/kubernetes/access/access_readers.h"
#include "sidecar/kubernetes/access/api_access.h"
#include "sidecar/kubernetes/access/credential_text.h"
#include "sidecar/kubernetes/access/kubeconfig.h"
#include "sidecar/kubernetes/access/server_url.h"
#include "sidecar/kubernetes/cluster/embedded_server.h"
#include "sidecar/support/base/error.h"
#include "sidecar/support/base/text.h"
#include "sidecar/support/os/program.h"
#include "sidecar/support/os/terminal.h"

namespace tenure::cluster {
namespace {

using config::Settings;

constexpr char kLoopback[] = "127.0.0.1";

Result<OpenedAccess> OpenEmbedded(const Settings& settings) {
  Result<os::Companion> server = StartApiServer(settings);
  if (!server) return std::unexpected(server.error());
  const auto url = access::ParseServerUrl(
      Trimmed(server->first_line), "the address that tenure-lab printed");
  if (!url) return std::unexpected(url.error());
  OpenedAccess opened = AccessToEmbedded(url->port, "");
  opened.embedded = std::move(server->in);
  return opened;
}

bool HasServiceAccount(const config::Environment& environment,
                       const std::string& mount) {
  std::error_code error;
  return !config::Variable(environment, "KUBERNETES_SERVICE_HOST").empty() &&
         std::filesystem::exists(mount + "/token", error);
}

bool NamesKubeconfig(const Settings& settings) {
  return !settings.kubeconfig.empty() || !settings.context.empty();
}

// A pod's user often cannot enter HOME; that counts as having no kubeconfig.
bool HasImplicitKubeconfig() {
  return std::ranges::any_of(
      access::KubeconfigPaths(""), [](const std::string& path) {
        std::error_code error;
        return std::filesystem::exists(path, error) ||
               (error && !os::Variable("KUBECONFIG").empty());
      });
}

access::KubeconfigRequest RequestFor(const Settings& settings, Caller caller,
                                     bool in_pod) {
  // The sidecar of `exec --direct` has left the process group of its parent.
  const pid_t job = ::getpgid(caller == Caller::kDirectExec ? ::getppid() : 0);
  return {.path = settings.kubeconfig,
          .context = settings.context,
          .optional = in_pod && caller != Caller::kSidecar,
          .console = {.job = job,
                      .borrows_terminal = os::CanBorrowTerminal(job),
                      .first_load_only = caller == Caller::kDirectExec,
                      .show_errors = caller != Caller::kSidecar}};
}

// "" if the service account names none.
std::string AccountNamespace(const std::string& mount) {
  return std::string(
      Trimmed(access::ReadCredentialFile(mount + "/namespace").value_or("")));
}

// Sets `name_space` to that of the kubeconfig's context, which may be empty.
Result<OpenedAccess> OpenCluster(const Settings& settings, Caller caller,
                                 bool in_pod, const std::string& mount,
                                 const std::string& pod_namespace) {
  OpenedAccess opened;
  const bool named = NamesKubeconfig(settings);
  const bool wanted = named || !in_pod || HasImplicitKubeconfig();
  if (wanted && !named && in_pod && caller == Caller::kSidecar) {
    opened.differences.emplace_back(
        "a sidecar uses its pod's service account, not KUBECONFIG or "
        "~/.kube/config as kubectl does; give --kubeconfig to use a file");
  } else if (wanted) {
    auto read = access::OpenKubeconfig(RequestFor(settings, caller, in_pod));
    if (!read && settings.kubeconfig.empty() && !in_pod) {
      read.error().message += ", or run in a pod with a service account";
      if (caller == Caller::kSubcommand) {
        read.error().message +=
            ". Without a cluster, pass --embedded to `runs` or `locks`, or use "
            "`tenure dev --kubeconfig-out FILE` and pass --kubeconfig FILE";
      }
    }
    if (!read) return std::unexpected(read.error());
    opened.source = std::move(read->source);
    opened.notes = std::move(read->notes);
    opened.name_space = std::move(read->name_space);
  }
  if (opened.source != nullptr) {
    // A context's namespace does not say where the pod is.
    opened.pod_namespace = pod_namespace.empty() && in_pod
                               ? AccountNamespace(mount)
                               : pod_namespace;
    return opened;
  }
  auto source = access::InClusterAccess(mount);
  if (!source) return std::unexpected(source.error());
  opened.source = *std::move(source);
  return opened;
}

// The namespace that kubectl uses if the context names none.
std::string KubectlNamespace(const std::string& pod_namespace, bool in_pod,
                             const std::string& mount) {
  if (!in_pod) return "default";
  if (!pod_namespace.empty()) return pod_namespace;
  const std::string of_account = AccountNamespace(mount);
  return of_account.empty() ? "default" : of_account;
}

// Chooses the namespace if no setting names one, except POD_NAMESPACE.
void ChooseNamespace(const std::string& pod_namespace, Caller caller,
                     bool in_pod, const std::string& mount,
                     OpenedAccess* opened) {
  std::string& chosen = opened->name_space;
  if (caller != Caller::kSidecar && !chosen.empty()) return;
  const std::string of_kubectl =
      chosen.empty() ? KubectlNamespace(pod_namespace, in_pod, mount) : chosen;
  chosen = pod_namespace;
  if (chosen.empty() && caller == Caller::kSidecar) {
    chosen = opened->source->Current()->default_namespace;
  }
  if (chosen.empty()) chosen = of_kubectl;
  if (chosen == of_kubectl || opened->embedded.get() >= 0) return;
  opened->differences.push_back(
      "using namespace " + chosen +
      (pod_namespace.empty() ? "" : " from POD_NAMESPACE") +
      ", where kubectl would use " + OneLine(of_kubectl, 80) +
      "; give --namespace to choose");
}

}  // namespace

OpenedAccess AccessToEmbedded(std::uint16_t port, std::string name_space) {
  access::ApiAccess access;
  access.tls = false;
  access.host = kLoopback;
  access.verify_name = kLoopback;
  access.port = port;
  access.addresses = {kLoopback};
  access.default_namespace = "default";
  OpenedAccess opened;
  opened.source = access::FixedAccess(std::move(access));
  opened.name_space = std::move(name_space);
  return opened;
}

std::string DescribeAccess(const access::ApiAccess& access) {
  return (access.tls ? "https://" : "http://") +
         HostAndPort(access.host, access.port) + access.path_prefix;
}

Result<OpenedAccess> OpenAccess(
    const Settings& settings, const std::map<std::string, std::string>& origins,
    const config::Environment& environment, Caller caller,
    const std::string& mount) {
  const bool in_pod =
      !settings.embedded && HasServiceAccount(environment, mount);
  Result<OpenedAccess> opened =
      settings.embedded
          ? OpenEmbedded(settings)
          : OpenCluster(settings, caller, in_pod, mount,
                        config::Variable(environment, "POD_NAMESPACE"));
  if (!opened) return opened;
  const auto origin = origins.find("namespace");
  const bool given = !settings.name_space.empty() && origin != origins.end() &&
                     origin->second != "POD_NAMESPACE";
  if (given) {
    opened->name_space = settings.name_space;
  } else {
    // Without the port, kubectl does not use the service account's namespace.
    const bool has_port =
        !config::Variable(environment, "KUBERNETES_SERVICE_PORT").empty();
    ChooseNamespace(settings.name_space, caller, in_pod && has_port, mount,
                    &*opened);
  }
  // It becomes a part of request paths.
  if (const Result<void> ok = config::CheckNamespace(opened->name_space); !ok) {
    return Fail(ErrorCode::kInvalidArgument,
                given ? origin->second + ": " + ok.error().message
                      : "the namespace of the kubeconfig's context or of the "
                        "service account: " +
                            ok.error().message + ", or give --namespace");
  }
  if (const auto access = opened->source->Current();
      !access->tls && !access->bearer_token.empty()) {
    opened->differences.emplace_back(
        "the kubeconfig has a token for an http:// server: kubectl never sends "
        "it, Tenure does to a loopback address; remove it or use https://");
  }
  return opened;
}

}  // namespace tenure::cluster
