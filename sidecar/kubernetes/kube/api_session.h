// ApiSession sends a series of requests to the API server over one connection,
// without blocking. ApiClient is its blocking form.
//
// Like kubectl, it repeats a request after a response with Retry-After. So a
// write must be a dry run, or name the resource version that it replaces.
// Renewals must never be repeated (S5), and use LeaseTransport instead.
//
// Thread safety: it belongs to the thread that runs the given context.
#ifndef TENURE_KUBE_API_SESSION_H_
#define TENURE_KUBE_API_SESSION_H_

#include <functional>
#include <memory>
#include <string>

#include "sidecar/kubernetes/access/api_access.h"
#include "sidecar/kubernetes/kube/http_outcome.h"
#include "sidecar/support/base/instant.h"

namespace boost::asio {
class io_context;
}  // namespace boost::asio

namespace tenure::kube {

inline constexpr char kJsonBody[] = "application/json";
inline constexpr char kMergePatchBody[] = "application/merge-patch+json";
inline constexpr char kApplyBody[] = "application/apply-patch+yaml";

struct ApiRequest {
  std::string method;
  std::string target;  // a percent-encoded path with an optional query
  std::string body;
  const char* content_type = kJsonBody;
};

// Appends `parameter`, such as "limit=1", to the query of `target`.
std::string WithParameter(const std::string& target,
                          const std::string& parameter);

// Asks the API server to give the request up when the client does.
ApiRequest WithTimeout(ApiRequest request, Duration limit);

// Returns the whole HTTP request.
std::string ApiRequestText(const ApiRequest& request,
                           const access::ApiAccess& access,
                           const std::string& user_agent);

class ApiSession {
 public:
  using Done = std::function<void(HttpOutcome)>;

  // `access` must outlive the session. `limit` is the timeout of each try, and
  // also bounds the sum of the pauses between the tries of a request.
  ApiSession(boost::asio::io_context& context, access::AccessSource* access,
             Duration limit);
  // REQUIRES: no request is in progress.
  ~ApiSession();
  ApiSession(const ApiSession&) = delete;
  ApiSession& operator=(const ApiSession&) = delete;

  // Sends `text`, a whole HTTP request. Calls `done` once, and never from
  // inside. `done` may destroy the session.
  // REQUIRES: no request is in progress.
  void Send(std::string text, Done done);

 private:
  struct Connection;

  void Try();
  void OnOutcome(HttpOutcome outcome);

  access::AccessSource* const access_;
  const Duration limit_;
  const std::unique_ptr<Connection> connection_;

  // These describe the request in progress.
  std::string text_;
  Done done_;
  int retries_ = 0;
  Duration paused_{0};
};

}  // namespace tenure::kube

#endif  // TENURE_KUBE_API_SESSION_H_
