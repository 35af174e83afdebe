#include <utility>

#include "sidecar/kubernetes/access/access_readers.h"
#include "sidecar/kubernetes/access/api_access.h"
#include "sidecar/kubernetes/access/kubeconfig.h"
#include "sidecar/kubernetes/access/kubeconfig_cluster.h"
#include "sidecar/kubernetes/access/kubeconfig_user.h"
#include "sidecar/kubernetes/access/refreshing_access.h"
#include "sidecar/support/base/text.h"

namespace tenure::access {
namespace {

// The entries that one context refers to.
struct Selection {
  std::vector<std::string> files;
  std::string name_space;
  KubeCluster cluster;
  KubeUser user;
};

template <typename T>
Result<T> Entry(const std::map<std::string, T>& entries,
                const std::string& name, const std::string& where) {
  const auto found = entries.find(name);
  if (found != entries.end()) return found->second;
  std::string known;
  for (const auto& [other, unused] : entries) {
    if (known.size() < 200)
      known += (known.empty() ? "" : ", ") + OneLine(other, 80);
  }
  return Fail(ErrorCode::kInvalidArgument,
              where + ": expected one of [" + known + "], found \"" +
                  OneLine(name, 80) + "\"; correct the name");
}

Result<Selection> Select(const Kubeconfig& config, const std::string& name) {
  const std::string& file = config.files.front();
  if (name.empty() && !config.contexts.contains(name)) {
    return Fail(ErrorCode::kInvalidArgument,
                file +
                    ": current-context: expected a context's name, found "
                    "nothing; set it or give --context");
  }
  const auto context = Entry(config.contexts, name, file + ": context");
  if (!context) return std::unexpected(context.error());
  const auto cluster =
      Entry(config.clusters, context->cluster, context->where + ".cluster");
  if (!cluster) return std::unexpected(cluster.error());
  const auto user =
      Entry(config.users, context->user, context->where + ".user");
  // A plain HTTP server, such as `kubectl proxy`, needs no user.
  if (!user && !context->user.empty() &&
      StartsWithIgnoringCase(cluster->server, "https:")) {
    return std::unexpected(user.error());
  }
  return Selection{config.files, context->name_space, *cluster,
                   user.value_or(KubeUser{})};
}

// Gateways select a cluster by TLS name, and tunnels by proxy address.
bool SameDestination(const KubeCluster& a, const KubeCluster& b) {
  const auto proxy = [](const KubeCluster& cluster) {
    return cluster.proxy_url.substr(cluster.proxy_url.rfind('@') + 1);
  };
  return a.server == b.server && a.tls_server_name == b.tls_server_name &&
         proxy(a) == proxy(b);
}

// Follows changed credentials, but stays with the context and the server that
// it started with: a Lease in another cluster would exclude nobody.
class KubeconfigLoader : public AccessLoader {
 public:
  KubeconfigLoader(const KubeconfigRequest& request, std::string context,
                   PipedFiles piped, Selection selection)
      : paths_(KubeconfigPaths(request.path)),
        context_(std::move(context)),
        piped_(std::move(piped)),
        selection_(std::move(selection)),
        credentials_(request.console) {}

  Result<LoadedAccess> Load(bool renew) override;
  void OnRejected() override { credentials_.OnRejected(); }

 private:
  Result<void> Reselect();

  const std::vector<std::string> paths_;
  const std::string context_;
  PipedFiles piped_;
  Selection selection_;
  UserCredentials credentials_;
  bool first_load_ = true;
};

Result<void> KubeconfigLoader::Reselect() {
  const auto config = ReadKubeconfig(paths_, &piped_);
  if (!config) return std::unexpected(config.error());
  auto next = Select(*config, context_);
  if (!next) return std::unexpected(next.error());
  if (!SameDestination(next->cluster, selection_.cluster)) {
    return Fail(ErrorCode::kInvalidArgument,
                next->cluster.where +
                    ": server, tls-server-name or proxy-url has changed; "
                    "restart Tenure to use the new one");
  }
  selection_ = *std::move(next);
  return {};
}

Result<LoadedAccess> KubeconfigLoader::Load(bool renew) {
  LoadedAccess loaded;
  ApiAccess& access = loaded.access;
  if (!std::exchange(first_load_, false)) {
    credentials_.EndFirstLoad();
    // On failure the previous entries stay, so their plugin still renews
    // tokens.
    if (const auto read = Reselect(); !read) {
      access.refresh_error = read.error().message;
    }
  }
  const KubeCluster& cluster = selection_.cluster;
  loaded.files = selection_.files;
  access.default_namespace =
      selection_.name_space.empty() ? "default" : selection_.name_space;
  Result<void> done = TakeCluster(cluster, &access, &loaded.files);
  if (done) done = credentials_.Take(selection_.user, cluster, renew, &loaded);
  // Last: a plugin is told of the CA that the kubeconfig names, and no other.
  if (done && access.tls && !cluster.insecure && access.ca_pem.empty()) {
    done = TakeSystemTrust(cluster, &access, &loaded.files);
  }
  if (!done) return std::unexpected(done.error());
  return loaded;
}

// Whether kubectl would consider the context unconfigured.
bool NamesNoServer(const Kubeconfig& config, const std::string& name) {
  const auto context = config.contexts.find(name);
  if (context == config.contexts.end()) return name.empty();
  const auto user = config.users.find(context->second.user);
  if (user != config.users.end() && !user->second.as.empty()) return false;
  const auto cluster = config.clusters.find(context->second.cluster);
  return cluster == config.clusters.end() || cluster->second.server.empty();
}

}  // namespace

Result<OpenedKubeconfig> OpenKubeconfig(const KubeconfigRequest& request) {
  OpenedKubeconfig opened;
  PipedFiles piped;
  const auto config = ReadKubeconfig(KubeconfigPaths(request.path), &piped);
  if (!config) {
    const bool named = !request.path.empty() || !request.context.empty();
    if (request.optional && !named &&
        config.error().code == ErrorCode::kNotFound) {
      return opened;
    }
    return std::unexpected(config.error());
  }
  const std::string& context =
      request.context.empty() ? config->current_context : request.context;
  if (config->contexts.contains(context)) {
    opened.name_space = config->contexts.at(context).name_space;
  }
  if (request.optional && NamesNoServer(*config, context)) return opened;
  const auto selection = Select(*config, context);
  if (!selection) return std::unexpected(selection.error());
  auto source = NewRefreshingAccess(std::make_unique<KubeconfigLoader>(
      request, context, std::move(piped), *selection));
  if (!source) return std::unexpected(source.error());
  opened.source = *std::move(source);
  if (selection->cluster.insecure) {
    opened.notes.push_back(
        "The kubeconfig sets insecure-skip-tls-verify: any server that answers "
        "for " +
        opened.source->Current()->host + " is trusted as the API server");
  }
  if (selection->user.auth_provider) {
    opened.notes.emplace_back(
        "The id-token of auth-provider oidc is not refreshed: the lease is "
        "lost when it expires, unless kubectl updates the kubeconfig. Use an "
        "exec plugin for long work");
  }
  return opened;
}

}  // namespace tenure::access
