#include "sidecar/cli/access_choice.h"

#include <expected>
#include <filesystem>
#include <memory>
#include <string>
#include <system_error>
#include <utility>
#include <vector>

#include "sidecar/access/access_readers.h"
#include "sidecar/access/api_access.h"
#include "sidecar/access/server_url.h"
#include "sidecar/base/error.h"
#include "sidecar/base/text.h"
#include "sidecar/cli/lab_program.h"
#include "sidecar/config/load_settings.h"
#include "sidecar/config/settings.h"

namespace tenure::cli {
namespace {

using config::Settings;

constexpr char kServiceAccount[] =
    "/var/run/secrets/kubernetes.io/serviceaccount";
constexpr char kLoopback[] = "127.0.0.1";

Result<OpenedAccess> OpenEmbedded(const Settings& settings) {
  Result<os::Companion> server = StartApiServer(settings);
  if (!server) return std::unexpected(server.error());
  const auto url = access::ParseServerUrl(
      Trimmed(server->first_line), "the address that tenure-lab printed");
  if (!url) return std::unexpected(url.error());
  access::ApiAccess access;
  access.tls = false;
  access.host = kLoopback;
  access.verify_name = kLoopback;
  access.port = url->port;
  access.addresses = {kLoopback};
  access.default_namespace = "default";
  return OpenedAccess{
      std::move(server->in), access::FixedAccess(std::move(access)), {}};
}

Result<OpenedAccess> Opened(
    Result<std::unique_ptr<access::AccessSource>> source,
    std::vector<std::string> notes) {
  if (!source) return std::unexpected(source.error());
  return OpenedAccess{{}, *std::move(source), std::move(notes)};
}

}  // namespace

AccessKind ChooseAccess(const Settings& settings,
                        const config::Environment& environment,
                        const std::string& mount) {
  if (settings.embedded) return AccessKind::kEmbedded;
  const auto host = environment.find("KUBERNETES_SERVICE_HOST");
  const bool named = !settings.kubeconfig.empty() || !settings.context.empty();
  std::error_code error;
  if (!named && host != environment.end() && !host->second.empty() &&
      std::filesystem::exists(mount + "/token", error)) {
    return AccessKind::kInCluster;
  }
  return AccessKind::kKubeconfig;
}

std::string DescribeAccess(const access::ApiAccess& access) {
  return (access.tls ? "https://" : "http://") +
         HostAndPort(access.host, access.port) + access.path_prefix;
}

Result<OpenedAccess> OpenAccess(const Settings& settings,
                                const config::Environment& environment) {
  switch (ChooseAccess(settings, environment, kServiceAccount)) {
    case AccessKind::kEmbedded:
      return OpenEmbedded(settings);
    case AccessKind::kInCluster:
      return Opened(access::InClusterAccess(kServiceAccount), {});
    case AccessKind::kKubeconfig:
      break;
  }
  std::vector<std::string> notes;
  auto source =
      access::KubeconfigAccess(settings.kubeconfig, settings.context, &notes);
  if (!source && settings.kubeconfig.empty()) {
    return Fail(
        source.error().code,
        source.error().message + ", or run in a pod with a service account");
  }
  return Opened(std::move(source), std::move(notes));
}

}  // namespace tenure::cli
