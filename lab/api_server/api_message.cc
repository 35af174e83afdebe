#include "lab/api_server/api_message.h"

#include <algorithm>
#include <nlohmann/json.hpp>
#include <utility>
#include <vector>

#include "sidecar/support/base/duration_text.h"
#include "sidecar/support/base/error.h"
#include "sidecar/support/base/text.h"
#include "sidecar/support/http/json.h"

namespace tenure::api_server {
namespace {

// kube-apiserver's --request-timeout, and what it never exceeds for a write.
constexpr Duration kLongestRead = std::chrono::seconds(60);
constexpr Duration kLongestWrite = std::chrono::seconds(34);

bool ParseQuery(std::string_view text, ApiRoute* route) {
  for (std::string_view pair : Split(text, '&')) {
    const auto key = QueryDecoded(TakeUntil(&pair, "="));
    const auto value = QueryDecoded(pair);
    if (!key || !value) return false;
    route->query.emplace(*key, *value);  // the first of a name counts
  }
  return true;
}

// /apis/coordination.k8s.io/v1/[namespaces/NAMESPACE/]leases[/NAME]
void TakeLease(const std::string& method, ApiRoute* route) {
  constexpr std::string_view kGroup = "/apis/coordination.k8s.io/v1/";
  if (!route->path.starts_with(kGroup)) return;
  const std::vector<std::string> parts =
      Split(std::string_view(route->path).substr(kGroup.size()), '/');
  const bool all = parts.size() == 1 && parts[0] == "leases";
  const bool some = parts.size() >= 3 && parts.size() <= 4 &&
                    parts[0] == "namespaces" && parts[2] == "leases";
  if (!all && !some) return;
  if (some) route->name_space = parts[1];
  if (parts.size() == 4) route->name = parts[3];
  const bool one = !route->name.empty();
  if (method == "GET") {
    route->verb = one ? "get" : (route->Flag("watch") ? "watch" : "list");
  }
  if (method == "POST" && some && !one) route->verb = "create";
  if (method == "PUT" && one) route->verb = "update";
  if (method == "PATCH" && one) route->verb = "patch";
  if (method == "DELETE" && some) {
    route->verb = one ? "delete" : "deletecollection";
  }
}

}  // namespace

http::Reply Refusal(int code, std::string_view reason,
                    std::string_view message) {
  nlohmann::json status{{"kind", "Status"},
                        {"apiVersion", "v1"},
                        {"status", "Failure"},
                        {"message", message},
                        {"code", code}};
  if (!reason.empty()) status["reason"] = reason;
  return JsonReply(code, http::JsonText(status));
}

std::unexpected<http::Reply> Refuse(int code, std::string_view reason,
                                    std::string_view message) {
  return std::unexpected(Refusal(code, reason, message));
}

http::Reply PlainText(int code, std::string text) {
  http::Reply reply;
  reply.status = code;
  reply.body = std::move(text);
  return reply;
}

http::Reply JsonReply(int code, std::string json) {
  http::Reply reply = PlainText(code, std::move(json) + "\n");
  reply.type = http::ContentType::kJson;
  return reply;
}

std::string ApiRoute::Get(const std::string& key) const {
  const auto found = query.find(key);
  return found == query.end() ? "" : found->second;
}

bool ApiRoute::Flag(const std::string& key) const {
  const std::string value = Get(key);
  return !value.empty() && value != "0" && value != "false";
}

std::optional<ApiRoute> ParseRoute(const std::string& method,
                                   std::string_view target) {
  ApiRoute route;
  const auto path = PathDecoded(TakeUntil(&target, "?"));
  if (!path || !ParseQuery(target, &route)) return std::nullopt;
  route.path = *path;
  TakeLease(method, &route);
  return route;
}

Duration TimeLimit(const ApiRoute& route) {
  const bool read = route.verb == "get" || route.verb == "list";
  const Duration most = read ? kLongestRead : kLongestWrite;
  const Result<Duration> asked = ParseDuration(route.Get("timeout"));
  // Zero means none.
  return asked && *asked > Duration{0} ? std::min(*asked, most) : most;
}

}  // namespace tenure::api_server
