// RestCall sends one request to the API server with cpprestsdk. It carries the
// Events and the holder's status.
//
// Each call has a connection of its own, because cpprestsdk replays requests on
// a reused one. It follows no redirect, which would pass the token on, and it
// dials an address literal, because a DNS lookup would block the report thread.
//
// Thread safety: any thread may call Run, once, and Cancel. `done` is called on
// the report thread or from inside Run, so hold no lock that it takes.
// Invariants: a call that ran ends with exactly one `done`, even after Cancel.
#ifndef TENURE_REPORT_REST_CALL_H_
#define TENURE_REPORT_REST_CALL_H_

#include <cstddef>
#include <functional>
#include <memory>
#include <string>

#include "sidecar/kubernetes/access/api_access.h"
#include "sidecar/kubernetes/kube/api_session.h"
#include "sidecar/kubernetes/kube/http_outcome.h"
#include "sidecar/support/base/instant.h"

namespace tenure::report {

struct RestRequest {
  kube::ApiRequest request;
  std::shared_ptr<const access::ApiAccess> access;
  std::string address;  // the literal to dial
  std::string user_agent;
  Duration timeout{};
};

struct RestResponse {
  int status = 0;           // 0: no response came
  Duration retry_after{0};  // as the server asked for
  std::string message;  // the failure in words, or the body, cut at kMaxBody
};

inline constexpr std::size_t kMaxBody = std::size_t{64} << 10;

RestResponse RestResponseOf(const kube::HttpOutcome& outcome);

class RestCall {
 public:
  using Done = std::function<void(const RestResponse&)>;
  static std::shared_ptr<RestCall> Create(Done done);

  virtual ~RestCall() = default;
  virtual void Run(const RestRequest& call) = 0;
  virtual void Cancel() = 0;
};

// cpprestsdk has no SOCKS5, sets up proxy tunnels without our TLS settings, and
// joins repeated headers such as Impersonate-Group into one. Debian's build of
// it connects to no IPv6 literal; ours does.
bool NeedsOwnConnection(const access::ApiAccess& access);

// Sends the request as a RestCall or, where that cannot work, over a connection
// like that of the renewals. Calls `done` within the timeout.
// REQUIRES: it is called on the report thread.
void SendRestRequest(const RestRequest& call, access::AccessSource* source,
                     RestCall::Done done);

// Returns the literal to dial on the `turn`th try, or "" if there is none.
std::string AddressFor(const access::ApiAccess& access, std::size_t turn);

}  // namespace tenure::report

#endif  // TENURE_REPORT_REST_CALL_H_
