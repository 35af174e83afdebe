// The rules that all requests to the API server follow, whichever transport
// sends them: renewals, watches and reports.
//
// Thread safety: any thread.
#ifndef TENURE_ACCESS_REQUEST_POLICY_H_
#define TENURE_ACCESS_REQUEST_POLICY_H_

#include <string>

#include "sidecar/kubernetes/access/api_access.h"

namespace tenure::access {

std::string HostHeader(const ApiAccess& access);

// Host, User-Agent, Accept, and the headers that carry the identity.
Headers RequestHeaders(const ApiAccess& access, const std::string& user_agent);

// The same as lines, each ending in CRLF.
std::string HeaderLines(const ApiAccess& access, const std::string& user_agent);

// Why no request may be sent over a connection; empty if one may.
std::string PlainHttpRefusal(const ApiAccess& access, bool peer_is_loopback);

// A suffix for connection errors if the environment names a proxy that kubectl
// might use and Tenure does not; otherwise empty.
std::string ProxyVariableHint(const ApiAccess& access);

}  // namespace tenure::access

#endif  // TENURE_ACCESS_REQUEST_POLICY_H_
