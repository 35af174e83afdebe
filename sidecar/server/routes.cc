#include "sidecar/server/routes.h"

#include <algorithm>
#include <array>
#include <chrono>
#include <string_view>
#include <tuple>
#include <utility>

#include "sidecar/authority/generation.h"
#include "sidecar/authority/run_id.h"
#include "sidecar/base/text.h"
#include "sidecar/http/accept_header.h"
#include "sidecar/http/query.h"
#include "sidecar/http/request_target.h"
#include "sidecar/server/documents.h"
#include "sidecar/status/error_json.h"
#include "sidecar/status/lease_status.h"

namespace tenure::server {
namespace {

using Refusal = std::unexpected<http::Reply>;

enum class Where { kStatus, kControl, kProbe };

struct RouteEntry {
  std::string_view path;
  Route route;
  Where where;
  bool post;  // POST; else GET and HEAD
  // What the query may hold. Probes accept anything: users often cannot change
  // what asks them, and a refusal would restart pods.
  std::string_view parameters;
};

constexpr std::array<RouteEntry, 23> kRoutes = {{
    {"/v1/generation", Route::kGeneration, Where::kStatus, false, "lease"},
    {"/v1/status", Route::kStatus, Where::kStatus, false, "lease"},
    {"/v1/check", Route::kCheck, Where::kStatus, false,
     "generation, fresh, lease"},
    {"/v1/watch", Route::kWatch, Where::kStatus, false, "lease"},
    {"/v1/term", Route::kTerm, Where::kStatus, true, "lease, wait, bind, run"},
    {"/v1/grant", Route::kGrant, Where::kStatus, false, "grant, wait"},
    {"/v1/unlock", Route::kUnlock, Where::kStatus, true,
     "grant, code, release"},
    {"/v1/lock", Route::kLock, Where::kControl, true,
     "key, wait, holdAtLeast, holdAtMost, bind"},
    {"/v1/once", Route::kOnce, Where::kControl, true, "key, run, wait, bind"},
    {"/v1/hold", Route::kHold, Where::kControl, true,
     "grant, holdAtLeast, holdAtMost"},
    {"/v1/result", Route::kResult, Where::kControl, true, "grant, code"},
    {"/v1/join", Route::kJoin, Where::kControl, true, "shards, wait, bind"},
    {"/v1/shards", Route::kShards, Where::kControl, false, "grant, wait"},
    {"/v1/locks", Route::kLocks, Where::kStatus, false, ""},
    {"/v1/work", Route::kWork, Where::kControl, true,
     "generation, lease, run, by, alone"},
    {"/v1/done", Route::kDone, Where::kControl, true,
     "generation, lease, run, by, failed, code"},
    {"/v1/release", Route::kRelease, Where::kControl, true,
     "generation, lease"},
    {"/v1/run", Route::kRun, Where::kControl, true,
     "generation, lease, run, again, forget"},
    {"/v1/floor", Route::kFloor, Where::kControl, true,
     "floor, generation, lease"},
    {"/startupz", Route::kStartup, Where::kProbe, false, ""},
    {"/livez", Route::kLive, Where::kProbe, false, ""},
    {"/readyz", Route::kReady, Where::kProbe, false, ""},
    {"/metrics", Route::kMetrics, Where::kProbe, false, ""},
}};

bool Serves(Surface surface, Where where) {
  switch (surface) {
    case Surface::kStatusUnix:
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
    case Where::kControl:
      return "the control socket";
    case Where::kProbe:
      return "the probe port";
  }
  return "";
}

std::string Quoted(std::string_view text) {
  return '"' + std::string(text.substr(0, 100)) + '"';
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
  for (const RouteEntry& entry : kRoutes) {
    if (entry.path == path) {
      return Refuse(404, json,
                    std::string(path) + " is served on " +
                        ListenerName(entry.where) + ", not here");
    }
  }
  std::string text = "no route " + Quoted(path) + "; here are";
  for (const RouteEntry& entry : kRoutes) {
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

// Whether `tenure exec` may be asking. On the control socket it says who it is,
// which shows that it is still running.
bool HearsGuards(Route route, Surface surface) {
  return surface == Surface::kControl &&
         (route == Route::kStatus || route == Route::kGeneration);
}

std::string_view KnownParameters(const RouteEntry& entry, Surface surface) {
  return HearsGuards(entry.route, surface) ? "lease, run, by"
                                           : entry.parameters;
}

// Refused, because a misspelt parameter would otherwise be ignored.
Refusal UnknownParameter(const RouteEntry& entry, const std::string& unknown,
                         bool json) {
  return Refuse(400, json,
                "no parameter " + Quoted(unknown) + " of " +
                    std::string(entry.path) +
                    "; there are: " + std::string(entry.parameters));
}

std::expected<std::optional<std::size_t>, http::Reply> FindLease(
    Route route, std::string_view query, bool json,
    const std::vector<std::string>& leases, std::optional<std::size_t> slot) {
  const Result<std::optional<std::string>> name =
      http::QueryValue(query, "lease");
  if (!name) return Refuse(400, json, name.error().message);
  if (name->has_value() || (leases.empty() && route != Route::kStatus)) {
    for (std::size_t i = 0; i < leases.size(); ++i) {
      if (leases[i] == **name) return i;
    }
    const std::string text =
        leases.empty() ? "this sidecar has a group and no lease; use a lock or "
                         "shards, or give it --lease"
                       : "no lease " + Quoted(**name) +
                             " in this sidecar; here are: " + Joined(leases);
    Refusal refusal = Refuse(404, json, text);
    // The reason tells this apart from an earlier release without the route.
    if (route == Route::kTerm) {
      refusal.error().body = status::ErrorJson(text, "lease") + '\n';
    }
    return refusal;
  }
  if (leases.size() == 1) return 0;
  if (route == Route::kStatus) return std::nullopt;
  if (route == Route::kTerm && slot.has_value()) return std::nullopt;  // any
  // A stream must name its slot: another one may be held later.
  if (slot.has_value() && route != Route::kWatch) return *slot;
  return Refuse(400, json,
                "this sidecar has several leases: " + Joined(leases) +
                    "; say which by lease=NAME");
}

// The number a route needs: in the query, or in the JSON body of a POST.
std::expected<std::int64_t, http::Reply> FindNumber(
    Route route, const http::Request& request, std::string_view query,
    bool json) {
  const char* const key = route == Route::kFloor ? "floor" : "generation";
  Result<std::optional<std::string>> text = http::QueryValue(query, key);
  if (text && !text->has_value() && route == Route::kFloor) {
    text = http::QueryValue(query, "generation");
  }
  if (!text) return Refuse(400, json, text.error().message);
  if (!request.body.empty() && route != Route::kCheck) {
    if (text->has_value()) {
      return Refuse(400, json,
                    std::string("expected ") + key +
                        " in the query or in the body, found both");
    }
    Result<std::string> field = BodyField(request.body, key);
    if (!field && route == Route::kFloor) {
      Result<std::string> other = BodyField(request.body, "generation");
      if (other) field = std::move(other);
    }
    if (!field) return Refuse(400, json, field.error().message);
    *text = *std::move(field);
  }
  if (!text->has_value()) {
    return Refuse(400, json,
                  std::string("expected ?") + key + "=N" +
                      (route == Route::kCheck ? "" : " or a JSON body") +
                      ", found neither");
  }
  const Result<std::int64_t> number =
      route == Route::kFloor ? ParseFloor(**text) : ParseGeneration(**text);
  if (!number) return Refuse(400, json, number.error().message);
  return *number;
}

// In the query, or in the JSON body beside the generation.
Result<std::string> FindRunText(const http::Request& request,
                                std::string_view query, std::string_view key) {
  Result<std::optional<std::string>> text = http::QueryValue(query, key);
  if (text && !text->has_value() && !request.body.empty()) {
    text = OptionalBodyField(request.body, key);
  }
  if (!text) return std::unexpected(text.error());
  return std::move(*text).value_or("");
}

// The run to record, or the run that the work carries out, if any.
Result<WorkRun> FindRun(Route route, const http::Request& request,
                        std::string_view query) {
  Result<std::string> id = FindRunText(request, query, "run");
  if (!id) return std::unexpected(id.error());
  if (route == Route::kRun) {
    if (const Result<void> ok = CheckRunId(*id); !ok) {
      return std::unexpected(ok.error());
    }
    return WorkRun{*std::move(id), ""};
  }
  Result<std::string> by = FindRunText(request, query, "by");
  if (!by) return std::unexpected(by.error());
  if (id->empty() && by->empty()) return WorkRun{};
  if (const Result<void> ok = CheckRunId(*id); !ok && !id->empty()) {
    return std::unexpected(ok.error());
  }
  if (const Result<void> ok = CheckRunId(*by); !ok) {
    return Fail(ErrorCode::kInvalidArgument,
                "by, which says who guards the work: " + ok.error().message);
  }
  return WorkRun{*std::move(id), *std::move(by)};
}

Result<int> ExitCodeIn(std::string_view query, bool failed) {
  const Result<std::optional<std::string>> text =
      http::QueryValue(query, "code");
  if (!text) return std::unexpected(text.error());
  const auto code =
      ReadNumber<std::uint8_t>(text->value_or(failed ? "1" : "0"));
  if (code) return *code;
  return Fail(
      ErrorCode::kInvalidArgument,
      "code: expected an exit code from 0 to 255, found something else");
}

// A plain-text response cannot state its validity, so it has a fixed limit.
Result<Duration> ValidityOf(const http::Request& request, bool json) {
  const Duration most = json ? Duration::max() : status::kPlainValidity;
  if (request.validity_ms.empty()) return most;
  const auto ms = ReadNumber<std::int32_t>(request.validity_ms);
  if (ms && *ms > 0)
    return std::min<Duration>(most, std::chrono::milliseconds(*ms));
  return Fail(
      ErrorCode::kInvalidArgument,
      "Tenure-Validity-Ms: expected milliseconds from 1 to 2147483647, found " +
          Quoted(request.validity_ms));
}

// Whether the question can name a run.
bool TakesRun(Route route, Surface surface) {
  return route == Route::kRun || route == Route::kWork ||
         route == Route::kDone || HearsGuards(route, surface);
}

bool NeedsNumber(Route route) {
  return route == Route::kCheck || route == Route::kWork ||
         route == Route::kDone || route == Route::kRelease ||
         route == Route::kRun || route == Route::kFloor;
}

// What the query and the body say, for a route that is known.
std::expected<Call, http::Reply> ReadParameters(
    const http::Request& request, Surface surface, std::string_view query,
    const std::vector<std::string>& leases, std::optional<std::size_t> slot,
    Call call) {
  auto lease = FindLease(call.route, query, call.json, leases, slot);
  if (!lease) return Refusal(std::move(lease.error()));
  call.lease = *lease;
  if (NeedsNumber(call.route)) {
    auto number = FindNumber(call.route, request, query, call.json);
    if (!number) return Refusal(std::move(number.error()));
    call.generation = *number;
  }
  if (TakesRun(call.route, surface)) {
    Result<WorkRun> run = FindRun(call.route, request, query);
    if (!run) return Refuse(400, call.json, run.error().message);
    call.run = *std::move(run);
  }
  for (const auto& [route, name, flag] :
       {std::tuple{Route::kCheck, "fresh", &call.fresh},
        std::tuple{Route::kWork, "alone", &call.alone},
        std::tuple{Route::kDone, "failed", &call.failed},
        std::tuple{Route::kRun, "again", &call.again}}) {
    if (call.route != route) continue;
    const Result<bool> value = http::QueryFlag(query, name);
    if (!value) return Refuse(400, call.json, value.error().message);
    *flag = *value;
  }
  if (call.route == Route::kDone) {
    const Result<int> code = ExitCodeIn(query, call.failed);
    if (!code) return Refuse(400, call.json, code.error().message);
    call.code = *code;
  }
  // `tenure exec` watches on the control socket, and is no application.
  const bool follows =
      call.route == Route::kWatch && surface != Surface::kControl;
  call.application = !request.only_looks && call.run.by.empty() &&
                     (follows || call.route == Route::kGeneration ||
                      call.route == Route::kCheck);
  if (!call.application) return call;
  const Result<Duration> validity = ValidityOf(request, call.json);
  if (!validity) return Refuse(400, call.json, validity.error().message);
  call.validity = *validity;
  call.work_generation = ReadNumber<std::int64_t>(request.work).value_or(0);
  return call;
}

std::expected<Call, http::Reply> ReadGrantCall(
    const http::Request& request, std::string_view query,
    const std::vector<std::string>& leases, std::optional<std::size_t> slot,
    Call call) {
  if (!request.body.empty()) {
    return Refuse(400, true, "expected parameters in the query, found a body");
  }
  if (call.route == Route::kLocks) return call;
  const Acquires acquires = call.route == Route::kTerm   ? Acquires::kTerm
                            : call.route == Route::kLock ? Acquires::kLock
                            : call.route == Route::kOnce ? Acquires::kRunByKey
                            : call.route == Route::kJoin ? Acquires::kWorker
                                                         : Acquires::kNothing;
  Result<GrantParameters> read = ReadGrantParameters(query, acquires);
  if (!read) return Refuse(400, true, read.error().message);
  call.grant = *std::move(read);
  if (request.confirms) call.grant.lapse = group::Lapse::kUntilQueried;
  if (request.lapses) call.grant.lapse = group::Lapse::kYes;
  call.grant.hold.needs_success = request.hold_needs_success;
  if (call.route == Route::kResult && !call.grant.code) {
    return Refuse(400, true, "expected ?code=N, the exit code of the work");
  }
  if (acquires != Acquires::kTerm) return call;
  if (!call.grant.run.empty() && call.surface != Surface::kControl) {
    return Refuse(403, true,
                  "a run is recorded on the Lease, so it needs the control "
                  "socket; in a pod, name the container in the annotation "
                  "tenure.dev/control");
  }
  auto lease = FindLease(call.route, query, true, leases, slot);
  if (!lease) return Refusal(std::move(lease.error()));
  call.lease = *lease;
  return call;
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
  for (const RouteEntry& entry : kRoutes) {
    if (entry.route == route) {
      return entry.path.data() + entry.path.rfind('/') + 1;
    }
  }
  return "";
}

bool IsGrantRoute(Route route) {
  return route >= Route::kTerm && route <= Route::kLocks;
}

bool NeedsLoop(const Call& call) {
  return call.fresh || call.route == Route::kWork ||
         call.route == Route::kDone || call.route == Route::kRelease ||
         call.route == Route::kRun || call.route == Route::kFloor;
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
  for (const RouteEntry& candidate : kRoutes) {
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
  call.surface = surface;
  if (entry->where == Where::kProbe) {
    call.open_metrics = entry->route == Route::kMetrics &&
                        http::PrefersOpenMetrics(request.accept);
    return call;
  }
  const std::string unknown =
      http::UnknownNames(query, KnownParameters(*entry, surface));
  if (IsGrantRoute(call.route)) {
    if (!unknown.empty()) return UnknownParameter(*entry, unknown, true);
    return ReadGrantCall(request, query, leases, slot, call);
  }
  if (!unknown.empty() && surface != Surface::kControl) {
    return UnknownParameter(*entry, unknown, call.json);
  }
  auto read = ReadParameters(request, surface, query, leases, slot, call);
  // A guard may be newer than this sidecar: parameters that are not known here
  // are ignored, and the reply names them.
  (read ? read->ignored : read.error().ignored) = unknown;
  return read;
}

}  // namespace tenure::server
