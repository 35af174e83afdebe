// Requests to the API server as values, for tests.
#ifndef TENURE_TESTS_UNIT_API_SERVER_EXCHANGE_H_
#define TENURE_TESTS_UNIT_API_SERVER_EXCHANGE_H_

#include <nlohmann/json.hpp>
#include <string>
#include <utility>
#include <variant>

#include "lab/api_server/lease_api.h"

namespace tenure::api_server {

inline constexpr char kLeases[] =
    "/apis/coordination.k8s.io/v1/namespaces/team/leases";

inline http::Reply Ask(LeaseApi* api, std::string method,
                       const std::string& target, std::string body = "",
                       std::size_t steps_back = 0) {
  const http::Request request{std::move(method), target, "application/json",
                              "application/merge-patch+json", std::move(body)};
  const RequestContext context{WallTime{std::chrono::hours(500'000)}, {}};
  return std::get<http::Reply>(api->Handle(
      request, *ParseRoute(request.method, target), context, steps_back));
}

inline nlohmann::json ReadBody(const http::Reply& response) {
  return nlohmann::json::parse(response.body);
}

// The resource version that the answer has.
inline std::string VersionIn(const http::Reply& response) {
  return ReadBody(response).at("metadata").value("resourceVersion", "");
}

}  // namespace tenure::api_server

#endif  // TENURE_TESTS_UNIT_API_SERVER_EXCHANGE_H_
