// What a request becomes, for the tests of routes.
#ifndef TENURE_TESTS_UNIT_SERVER_ASKED_ROUTES_H_
#define TENURE_TESTS_UNIT_SERVER_ASKED_ROUTES_H_

#include <expected>
#include <string>
#include <vector>

#include "sidecar/daemon/server/routes.h"

namespace tenure::server {

inline const std::vector<std::string> kOne = {"demo"};
inline const std::vector<std::string> kTwo = {"billing", "demo"};

inline http::Request Request(std::string_view method,
                             const std::string& target) {
  http::Request request;
  request.method = method;
  request.target = target;
  request.host = "localhost:7421";
  request.host_fields = 1;
  return request;
}

inline std::expected<Call, http::Reply> Get(
    const std::string& target, Surface surface,
    const std::vector<std::string>& leases) {
  return Resolve(Request("GET", target), surface, leases);
}

inline std::expected<Call, http::Reply> Post(const std::string& target,
                                             const std::string& body) {
  http::Request request = Request("POST", target);
  request.body = body;
  return Resolve(request, Surface::kControl, kOne);
}

}  // namespace tenure::server

#endif  // TENURE_TESTS_UNIT_SERVER_ASKED_ROUTES_H_
