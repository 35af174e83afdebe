#include "sidecar/kubernetes/access/request_policy.h"

#include "sidecar/support/base/text.h"
#include "sidecar/support/os/program.h"

namespace tenure::access {

std::string HostHeader(const ApiAccess& access) {
  std::string host = HostAndPort(access.host, access.port);
  if (!access.port_in_url) host.resize(host.rfind(':'));
  return host;
}

Headers RequestHeaders(const ApiAccess& access, const std::string& user_agent) {
  Headers headers = {{"Host", HostHeader(access)},
                     {"User-Agent", user_agent},
                     {"Accept", "application/json"}};
  if (!access.bearer_token.empty()) {
    headers.emplace_back("Authorization", "Bearer " + access.bearer_token);
  } else if (!access.basic_authorization.empty()) {
    headers.emplace_back("Authorization", access.basic_authorization);
  }
  headers.insert(headers.end(), access.impersonation.begin(),
                 access.impersonation.end());
  return headers;
}

std::string HeaderLines(const ApiAccess& access,
                        const std::string& user_agent) {
  std::string lines;
  for (const auto& [name, value] : RequestHeaders(access, user_agent)) {
    lines.append(name).append(": ").append(value).append("\r\n");
  }
  return lines;
}

std::string PlainHttpRefusal(const ApiAccess& access, bool peer_is_loopback) {
  if (access.tls || access.bearer_token.empty() || peer_is_loopback) return "";
  return "refused to send the bearer token over plain http to " + access.host +
         "; use an https:// server";
}

std::string ProxyVariableHint(const ApiAccess& access) {
  if (!access.tls || !access.proxy_host.empty()) return "";
  for (const char* const name : {"HTTPS_PROXY", "https_proxy"}) {
    if (os::Variable(name).empty()) continue;
    return std::string("; ") + name +
           " is set but not used: if the server is behind that proxy, set "
           "proxy-url in the kubeconfig";
  }
  return "";
}

}  // namespace tenure::access
