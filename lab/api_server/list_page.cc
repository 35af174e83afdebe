#include "lab/api_server/list_page.h"

#include <cstddef>
#include <cstdint>
#include <expected>
#include <nlohmann/json.hpp>
#include <string>
#include <string_view>
#include <utility>

#include "lab/api_server/api_message.h"
#include "lab/api_server/lease_rules.h"
#include "lab/api_server/lease_table.h"
#include "sidecar/support/base/text.h"
#include "sidecar/support/http/json.h"
#include "sidecar/support/http/message.h"

namespace tenure::api_server {
namespace {

// The content of a continue token.
struct Position {
  std::uint64_t version = 0;  // 0: the current one
  LeaseTable::Key after;
};

// A Lease's name contains no underscore.
std::string TokenText(const Position& position) {
  return std::to_string(position.version) + "_" + position.after.second + "_" +
         position.after.first;
}

// As kube-apiserver, it offers a token for the rest at the current version.
std::unexpected<http::Reply> Expired(const LeaseTable::Key& after) {
  http::Reply reply = Refusal(
      410, "Expired",
      "the continue token is too old for a consistent list; list again, or use "
      "the token of this response to get the rest in its current state");
  nlohmann::json status = http::JsonOrNull(reply.body);
  status["metadata"]["continue"] = TokenText({0, after});
  return std::unexpected(JsonReply(410, http::JsonText(status)));
}

ApiResult<Position> ReadToken(const LeaseTable& table, const ApiRoute& route) {
  if (!route.Get("resourceVersionMatch").empty()) {
    return Refuse(422, "Invalid",
                  "resourceVersionMatch cannot be combined with continue");
  }
  const std::string wanted = route.Get("resourceVersion");
  if (!wanted.empty() && wanted != "0") {
    return Refuse(400, "BadRequest",
                  "resourceVersion cannot be combined with continue");
  }
  const std::string token = route.Get("continue");
  std::string_view rest = token;
  const auto version = ReadNumber<std::uint64_t>(TakeUntil(&rest, "_"));
  const std::string name(TakeUntil(&rest, "_"));
  if (!version || name.empty() || rest.empty()) {
    return Refuse(400, "BadRequest", "invalid continue token");
  }
  LeaseTable::Key after{std::string(rest), name};
  if (*version == 0) return Position{table.version(), std::move(after)};
  if (*version < table.compacted() || *version > table.version()) {
    return Expired(after);
  }
  return Position{*version, std::move(after)};
}

// 0: no limit.
ApiResult<std::size_t> ReadLimit(const ApiRoute& route) {
  const std::string text = route.Get("limit");
  if (text.empty()) return 0;
  const auto limit = ReadNumber<std::int64_t>(text);
  if (!limit) return Refuse(400, "BadRequest", "limit: expected a number");
  // kube-apiserver answers "any version" from its cache, in one piece.
  const bool whole =
      route.Get("resourceVersion") == "0" && route.Get("continue").empty();
  return whole || *limit < 0 ? 0 : static_cast<std::size_t>(*limit);
}

}  // namespace

ApiResult<ListPage> ReadPage(const LeaseTable& table, const ApiRoute& route,
                             std::uint64_t version) {
  const ApiResult<Selector> selector = ReadSelector(route);
  if (!selector) return std::unexpected(selector.error());
  const ApiResult<std::size_t> limit = ReadLimit(route);
  if (!limit) return std::unexpected(limit.error());
  const ApiResult<Position> start = route.Get("continue").empty()
                                        ? Position{version, {}}
                                        : ReadToken(table, route);
  if (!start) return std::unexpected(start.error());

  ListPage page;
  page.version = start->version;
  std::size_t remaining = 0;
  const auto leases = table.At(page.version);
  for (auto at = leases.upper_bound(start->after); at != leases.end(); ++at) {
    const auto& [key, lease] = *at;
    if (!route.name_space.empty() && key.first != route.name_space) continue;
    // As with etcd, a full page has a token even if nothing after it matches.
    if (*limit > 0 && page.leases.size() == *limit) {
      ++remaining;
    } else if (selector->Matches(lease->object)) {
      page.leases.push_back(lease);
    }
  }
  if (remaining > 0) {
    page.token = TokenText({page.version, KeyOf(page.leases.back()->object)});
    if (selector->fields.empty() && selector->labels.empty()) {
      page.remaining = remaining;
    }
  }
  return page;
}

}  // namespace tenure::api_server
