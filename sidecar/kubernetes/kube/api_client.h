// ApiClient: blocking requests to the API server for subcommands, one at a time
// over one connection.
//
// Thread safety: one thread; waits for each answer.
#ifndef TENURE_KUBE_API_CLIENT_H_
#define TENURE_KUBE_API_CLIENT_H_

#include <functional>
#include <memory>
#include <nlohmann/json_fwd.hpp>
#include <optional>
#include <string>
#include <string_view>

#include "sidecar/kubernetes/access/api_access.h"
#include "sidecar/kubernetes/kube/http_outcome.h"
#include "sidecar/support/base/error.h"
#include "sidecar/support/base/instant.h"

namespace tenure::kube {

// The body of a 2xx response, or an error that begins with "cannot `what`".
// Errors: kForbidden, kNotFound, kConflict, kRefused for other 4xx responses,
// and kUnavailable if a retry may succeed.
Result<std::string> ResponseBody(const std::string& what, HttpOutcome outcome);

class ApiClient {
 public:
  // `access` must outlive the client. `limit` is the timeout per request.
  ApiClient(access::AccessSource* access, std::string user_agent,
            Duration limit);
  ~ApiClient();
  ApiClient(const ApiClient&) = delete;
  ApiClient& operator=(const ApiClient&) = delete;

  // `target` is a percent-encoded path with an optional query. `body` is JSON,
  // and a merge patch for PATCH. Repeats the request after Retry-After, so a
  // write must be a dry run or name the resource version that it replaces.
  // With `user`, it impersonates that user in place of the kubeconfig's.
  // REQUIRES: `user` has no control character.
  HttpOutcome Send(std::string_view method, const std::string& target,
                   std::string_view body = "", const std::string& user = "");

  // Calls `on_item` for each object of a collection, with one page in memory at
  // a time. `kind` is the objects' kind, such as "Lease". Errors: those of
  // ResponseBody; `on_item` may have seen a part of the collection by then.
  using OnItem = std::function<void(const nlohmann::json& item)>;
  Result<void> List(const std::string& kind, const std::string& target,
                    const OnItem& on_item);

  // The same as Send for a whole HTTP request, made for access().
  HttpOutcome SendText(const std::string& text);
  std::shared_ptr<const access::ApiAccess> access() const;
  const std::string& user_agent() const { return user_agent_; }
  Duration limit() const { return limit_; }
  // The Date of the last response, which is in whole seconds.
  std::optional<WallTime> server_time() const;

 private:
  struct Connection;

  access::AccessSource* const access_;
  const std::string user_agent_;
  const Duration limit_;
  const std::unique_ptr<Connection> connection_;
  std::string date_;
};

}  // namespace tenure::kube

#endif  // TENURE_KUBE_API_CLIENT_H_
