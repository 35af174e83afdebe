#include "sidecar/kubernetes/access/kubeconfig_cluster.h"

#include <filesystem>
#include <iterator>
#include <system_error>
#include <utility>

#include "sidecar/kubernetes/access/certificate_name.h"
#include "sidecar/kubernetes/access/credential_text.h"
#include "sidecar/kubernetes/access/server_url.h"
#include "sidecar/support/base/base64.h"
#include "sidecar/support/base/text.h"
#include "sidecar/support/os/program.h"

namespace tenure::access {
namespace {

// Where the system keeps the certificates that it trusts: as kubectl looks for
// them, which is written in Go.
constexpr const char* kSystemTrust[] = {
    "/etc/ssl/certs/ca-certificates.crt",
    "/etc/pki/tls/certs/ca-bundle.crt",
    "/etc/ssl/ca-bundle.pem",
    "/etc/pki/tls/cacert.pem",
    "/etc/pki/ca-trust/extracted/pem/tls-ca-bundle.pem",
    "/etc/ssl/cert.pem",
};

Result<void> TakeServer(const KubeCluster& cluster, ApiAccess* access) {
  // kubectl reads a bare "host:port" as plain HTTP.
  const bool bare = !cluster.server.empty() && !cluster.server.contains('/');
  auto url = ParseServerUrl((bare ? "http://" : "") + cluster.server,
                            cluster.where + ".server");
  if (!url.has_value()) return std::unexpected(url.error());
  if (!url->user_info.empty()) {
    return Fail(ErrorCode::kInvalidArgument,
                cluster.where +
                    ".server: expected no user info in the URL, "
                    "found some; Kubernetes takes none");
  }
  access->tls = url->scheme == "https";
  access->host = url->host;
  access->port = url->port;
  access->port_in_url = url->port_given;
  access->path_prefix = url->path;
  auto name = cluster.tls_server_name.empty()
                  ? CertificateName(url->host, cluster.where + ".server")
                  : CertificateName(cluster.tls_server_name,
                                    cluster.where + ".tls-server-name");
  if (!name.has_value()) return std::unexpected(name.error());
  access->verify_name = *std::move(name);
  access->insecure = cluster.insecure;
  return {};
}

Result<void> TakeProxy(const KubeCluster& cluster, ApiAccess* access) {
  if (cluster.proxy_url.empty()) return {};
  const std::string where = cluster.where + ".proxy-url";
  auto url = ParseProxyUrl(cluster.proxy_url, where);
  if (!url.has_value()) return std::unexpected(url.error());
  if (!access->tls) {
    return Fail(ErrorCode::kInvalidArgument,
                where +
                    ": expected an https:// server behind a proxy, found "
                    "http://; remove one of them");
  }
  access->proxy_host = url->host;
  access->proxy_port = url->port;
  if (url->scheme == "socks5") {
    access->socks_login = url->user_info;
  } else if (!url->user_info.empty()) {
    if (!url->user_info.contains(':')) url->user_info += ':';
    access->proxy_authorization = "Basic " + EncodeBase64(url->user_info);
  }
  return {};
}

Result<void> TakeTrust(const KubeCluster& cluster, ApiAccess* access,
                       std::vector<std::string>* files) {
  auto ca = DataOrFile(cluster.where, "certificate-authority", cluster.ca_data,
                       cluster.ca_file, files);
  if (!ca.has_value()) return std::unexpected(ca.error());
  if (cluster.insecure && !ca->empty()) {
    return Fail(ErrorCode::kInvalidArgument,
                cluster.where +
                    ": expected certificate-authority or "
                    "insecure-skip-tls-verify, found both; remove one");
  }
  access->ca_pem = *std::move(ca);
  return {};
}

void AddCertificateDirectory(const std::string& directory, std::string* pem) {
  std::error_code error;
  for (std::filesystem::directory_iterator entry(directory, error), end;
       !error && entry != end; entry.increment(error)) {
    const auto text = ReadCredentialFile(entry->path());
    // Such directories hold each certificate under several names.
    if (text && text->contains("BEGIN CERTIFICATE") && !pem->contains(*text)) {
      *pem += "\n" + *text;
    }
  }
}

}  // namespace

Result<void> TakeCluster(const KubeCluster& cluster, ApiAccess* access,
                         std::vector<std::string>* files) {
  Result<void> done = TakeServer(cluster, access);
  if (done) done = TakeProxy(cluster, access);
  if (done) done = TakeTrust(cluster, access, files);
  return done;
}

Result<void> TakeSystemTrust(const KubeCluster& cluster, ApiAccess* access,
                             std::vector<std::string>* files) {
  std::vector<std::string> places(std::begin(kSystemTrust),
                                  std::end(kSystemTrust));
  const std::string named = os::Variable("SSL_CERT_FILE");
  if (!named.empty()) places = {named};
  for (const std::string& place : places) {
    auto text = ReadCredentialFile(place);
    if (!text.has_value()) continue;
    files->push_back(place);
    access->ca_pem = *std::move(text);
    break;
  }
  for (const std::string& directory :
       Split(os::Variable("SSL_CERT_DIR"), ':')) {
    AddCertificateDirectory(directory, &access->ca_pem);
  }
  if (!access->ca_pem.empty()) return {};
  return Fail(
      ErrorCode::kInvalidArgument,
      cluster.where +
          ".certificate-authority: expected the CA of an https:// "
          "server here, or the certificates that the system trusts in " +
          (named.empty() ? places.front() : named) +
          ", found neither; name the file of the CA");
}

}  // namespace tenure::access
