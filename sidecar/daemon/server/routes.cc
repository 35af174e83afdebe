#include "sidecar/daemon/server/routes.h"

#include <string_view>
#include <utility>

#include "sidecar/core/status/error_json.h"
#include "sidecar/daemon/server/route_parameters.h"
#include "sidecar/daemon/server/route_table.h"
#include "sidecar/support/http/accept_header.h"
#include "sidecar/support/http/query.h"
#include "sidecar/support/http/request_target.h"

namespace tenure::server {
namespace {

using Refusal = std::unexpected<http::Reply>;

bool Serves(Surface surface, Where where) {
  switch (surface) {
    case Surface::kStatusUnix:
      return where == Where::kStatus || where == Where::kSockets;
    case Surface::kStatusTcp:
      return where == Where::kStatus;
    case Surface::kControl:
      return where != Where::kProbe;
    case Surface::kProbe:
      return where == Where::kProbe;
  }
  return false;
}

const char* ListenerName(Where where) {
  switch (where) {
    case Where::kStatus:
      return "the status socket and port";
    case Where::kSockets:
      return "the status socket and the control socket";
    case Where::kControl:
      return "the control socket";
    case Where::kProbe:
      return "the probe port";
  }
  return "";
}

// Whether a request to `surface` may name `host`. A web page can reach loopback
// and pods by any name that resolves to them, but no Unix socket.
bool IsKnownHost(std::string_view host, Surface surface) {
  if (surface == Surface::kStatusTcp) return http::IsLoopbackHost(host);
  return surface != Surface::kProbe || http::IsAddressHost(host);
}

std::optional<http::Reply> RefuseSender(const http::Request& request,
                                        std::string_view host, Surface surface,
                                        bool json) {
  http::Reply reply;
  if (request.host_fields > 1 || (request.http11 && request.host_fields == 0)) {
    SetError(400, json,
             "expected one Host header, found " +
                 std::to_string(request.host_fields),
             &reply);
  } else if (request.has_origin) {
    SetError(403, json,
             "requests with an Origin header come from browsers and are "
             "refused",
             &reply);
  } else if (!(host.empty() && request.host_fields == 0) &&
             !IsKnownHost(host, surface)) {
    SetError(403, json,
             std::string(surface == Surface::kProbe
                             ? "expected Host localhost or an address, found "
                             : "expected Host localhost, 127.0.0.1 or [::1], "
                               "found ") +
                 Quoted(host),
             &reply);
  } else if (request.expects_other) {
    SetError(417, json, "the only expectation met is 100-continue", &reply);
  } else {
    return std::nullopt;
  }
  return reply;
}

Refusal UnknownPath(std::string_view path, Surface surface, bool json) {
  for (const RouteEntry& entry : RouteTable()) {
    if (entry.path == path) {
      return Refuse(404, json,
                    std::string(path) + " is served on " +
                        ListenerName(entry.where) + ", not here");
    }
  }
  std::string text = "no route " + Quoted(path) + "; here are";
  for (const RouteEntry& entry : RouteTable()) {
    if (!Serves(surface, entry.where)) continue;
    text += entry.post ? " POST " : " GET ";
    text += entry.path;
  }
  return Refuse(404, json, std::move(text));
}

Refusal WrongMethod(const RouteEntry& entry, bool json) {
  Refusal refusal =
      Refuse(405, json,
             "expected " + std::string(entry.post ? "POST" : "GET or HEAD") +
                 " for " + std::string(entry.path));
  refusal.error().allow = entry.post ? "POST" : "GET, HEAD";
  return refusal;
}

// "generation, lease"
std::string ParameterNames(const RouteEntry& entry, Surface surface) {
  std::string names;
  for (const Parameter* parameter : entry.parameters) {
    if (parameter == nullptr || !parameter->AppliesOn(surface)) continue;
    if (parameter->names.empty()) continue;
    names.append(names.empty() ? "" : ", ").append(parameter->names);
  }
  return names;
}

// Refused, because a misspelt parameter would otherwise be ignored.
Refusal UnknownParameter(const RouteEntry& entry, const std::string& unknown,
                         Surface surface, bool json) {
  return Refuse(400, json,
                "no parameter " + Quoted(unknown) + " of " +
                    std::string(entry.path) +
                    "; there are: " + ParameterNames(entry, surface));
}

Reading ReadParameters(const RouteEntry& entry, const ParameterSource& source,
                       Call* call) {
  for (const Parameter* parameter : entry.parameters) {
    if (parameter == nullptr || !parameter->AppliesOn(call->surface)) continue;
    if (Reading read = parameter->read(source, call); !read) return read;
  }
  return {};
}

}  // namespace

void SetError(int status, bool json, std::string text, http::Reply* reply) {
  reply->status = status;
  if (json) {
    reply->type = http::ContentType::kJson;
    reply->body = status::ErrorJson(text);
  } else {
    reply->type = http::ContentType::kText;
    reply->body = std::move(text);
    for (char& c : reply->body) {
      if (static_cast<unsigned char>(c) < 0x20 || c == 0x7f) c = ' ';
    }
  }
  reply->body += '\n';
}

Refusal Refuse(int status, bool json, std::string text) {
  http::Reply reply;
  SetError(status, json, std::move(text), &reply);
  return Refusal(std::move(reply));
}

const char* RouteName(Route route) {
  for (const RouteEntry& entry : RouteTable()) {
    if (entry.route == route) {
      return entry.path.data() + entry.path.rfind('/') + 1;
    }
  }
  return "";
}

std::expected<Call, http::Reply> Resolve(const http::Request& request,
                                         Surface surface,
                                         const std::vector<std::string>& leases,
                                         std::optional<std::size_t> slot) {
  Call call;
  call.json = http::PrefersJson(request.accept);
  const http::RequestTarget target =
      http::ParseTarget(request.target, request.host);
  if (std::optional<http::Reply> refusal =
          RefuseSender(request, target.host, surface, call.json)) {
    return Refusal(*std::move(refusal));
  }
  const std::string_view path = target.path;
  const std::string_view query = target.query;
  const RouteEntry* entry = nullptr;
  for (const RouteEntry& candidate : RouteTable()) {
    if (candidate.path == path && Serves(surface, candidate.where)) {
      entry = &candidate;
      break;
    }
  }
  if (entry == nullptr) return UnknownPath(path, surface, call.json);
  const bool reads = request.method == "GET" || request.method == "HEAD";
  if (entry->post ? request.method != "POST" : !reads) {
    return WrongMethod(*entry, call.json);
  }
  call.route = entry->route;
  call.answerer = entry->answerer;
  call.loop_request = entry->loop_request;
  call.surface = surface;
  if (entry->where == Where::kProbe) {
    call.open_metrics = entry->route == Route::kMetrics &&
                        http::PrefersOpenMetrics(request.accept);
    return call;
  }
  const bool grants = call.answerer == Answerer::kGrants;
  const ParameterSource source{request, query, leases, slot,
                               call.json || grants};
  const std::string unknown =
      query.empty()
          ? ""
          : http::UnknownNames(query, ParameterNames(*entry, surface));
  if (!unknown.empty()) {
    return UnknownParameter(*entry, unknown, surface, source.json);
  }
  if (grants && !request.body.empty()) {
    return Refuse(400, true, "expected parameters in the query, found a body");
  }
  if (Reading read = ReadParameters(*entry, source, &call); !read) {
    return Refusal(std::move(read.error()));
  }
  return call;
}

}  // namespace tenure::server
