// One exchange with the API server as values, so that everything above the
// sockets is a pure function of them; and the answers that say no.
//
// Thread safety: values and pure functions.
#ifndef TENURE_LAB_API_SERVER_API_MESSAGE_H_
#define TENURE_LAB_API_SERVER_API_MESSAGE_H_

#include <expected>
#include <map>
#include <optional>
#include <string>
#include <string_view>

#include "sidecar/support/base/instant.h"
#include "sidecar/support/http/message.h"

namespace tenure::api_server {

// A refusal is an answer, too.
template <typename T>
using ApiResult = std::expected<T, http::Reply>;

// A metav1.Status; `reason` is what clients go by: "Conflict".
http::Reply Refusal(int code, std::string_view reason,
                    std::string_view message);
std::unexpected<http::Reply> Refuse(int code, std::string_view reason,
                                    std::string_view message);
http::Reply PlainText(int code, std::string text);
http::Reply JsonReply(int code, std::string json);

// What a request is about, read from its method and target alone.
struct ApiRoute {
  // "get", "list", "watch", "create", "update", "patch", "delete" or
  // "deletecollection" of Leases, as RBAC names it; "": something else.
  std::string verb;
  std::string path;        // decoded
  std::string name_space;  // "": all
  std::string name;
  std::map<std::string, std::string> query;  // decoded

  // "" if it is not there.
  std::string Get(const std::string& key) const;
  // As the API reads booleans: everything but "", "0" and "false".
  bool Flag(const std::string& key) const;
};

// Nothing: a broken percent-escape.
std::optional<ApiRoute> ParseRoute(const std::string& method,
                                   std::string_view target);

// How long kube-apiserver works on a request before it gives up and answers
// 504: what `?timeout=` asks for, but no longer than its own limits.
Duration TimeLimit(const ApiRoute& route);

}  // namespace tenure::api_server

#endif  // TENURE_LAB_API_SERVER_API_MESSAGE_H_
