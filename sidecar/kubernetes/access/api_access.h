// ApiAccess: where the API server is and how to be let in, as of now.
//
// Whatever can block (files, DNS, credential plugins) happens on the refresher
// thread of AccessSource; the transports only read the latest immutable
// snapshot, so the renew path waits for none of it (S13).
#ifndef TENURE_ACCESS_API_ACCESS_H_
#define TENURE_ACCESS_API_ACCESS_H_

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "sidecar/support/base/error.h"

namespace tenure::access {

using Headers = std::vector<std::pair<std::string, std::string>>;

// Immutable once published.
struct ApiAccess {
  bool tls = true;
  std::string host;  // name, IPv4 or IPv6 literal without brackets
  std::uint16_t port = 443;
  bool port_in_url = true;  // and therefore in the Host header
  std::string path_prefix;  // of the server URL; "" or "/k8s/clusters/c-1"
  // What the certificate must name (SAN only): tls-server-name, or the host.
  std::string verify_name;
  bool insecure = false;  // only if the kubeconfig says so
  // The only trust: the cluster's CA, or what the system trusts where a
  // kubeconfig names none.
  std::string ca_pem;
  std::string client_cert_pem;
  std::string client_key_pem;
  std::string bearer_token;  // trimmed, free of control bytes
  std::string plugin;        // the command that gave the credentials, or ""
  std::string basic_authorization;  // "Basic ..." or ""; only with TLS
  Headers impersonation;            // values are free of control bytes
  std::string proxy_host;           // "" for none
  std::uint16_t proxy_port = 0;
  std::string proxy_authorization;  // "Basic ..." or ""
  // Set if the proxy speaks SOCKS5, not HTTP CONNECT: "name:password" or "".
  std::optional<std::string> socks_login;
  // Literals of what must be dialled (the proxy if there is one): the last
  // good answer of the resolver; IPv6 without brackets.
  std::vector<std::string> addresses;
  // Rises when anything of TLS changed: connections of an older one are
  // replaced, not reused.
  std::uint64_t tls_serial = 0;

  std::string default_namespace;  // of the context or the service account

  // Why the last attempt to re-read failed, in one line; what is above is then
  // what was read before. Empty if it did not.
  std::string refresh_error;
};

// Thread safety: Current and Refresh from any thread.
class AccessSource {
 public:
  virtual ~AccessSource() = default;
  virtual std::shared_ptr<const ApiAccess> Current() const = 0;
  // After a 401: re-read everything soon and run the credential plugin again.
  // Never blocks; coalesced.
  virtual void Refresh() = 0;
  // After a failed connection: the same, but a plugin's valid answer is kept.
  virtual void RefreshEndpoint() { Refresh(); }
  // `report` gets the first error of each series of failed reloads, on the
  // refresher thread. What it uses must last as long as the process.
  using Report = std::function<void(const std::string&)>;
  virtual void OnFailure(const Report& /*report*/) {}
};

// One that never changes: for `run --embedded`, and for tests.
std::unique_ptr<AccessSource> FixedAccess(ApiAccess access);

}  // namespace tenure::access

#endif  // TENURE_ACCESS_API_ACCESS_H_
