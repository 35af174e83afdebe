#include "lab/api_server/lease_api.h"

#include <cstdint>
#include <cstdio>
#include <exception>
#include <map>
#include <optional>
#include <string>
#include <utility>

#include "lab/api_server/discovery.h"
#include "lab/api_server/list_page.h"
#include "sidecar/support/base/rfc3339.h"
#include "sidecar/support/http/json.h"

namespace tenure::api_server {
namespace {

using nlohmann::json;

std::string Subject(const std::string& name) {
  return "leases.coordination.k8s.io \"" + name + "\"";
}

std::unexpected<http::Reply> Conflict(const std::string& name,
                                      const std::string& why) {
  return Refuse(
      409, "Conflict",
      "Operation cannot be fulfilled on " + Subject(name) + ": " + why);
}

std::unexpected<http::Reply> NotFound(const std::string& name) {
  return Refuse(404, "NotFound", Subject(name) + " not found");
}

std::string MakeUid(const Entropy& bits) {
  char text[40];
  std::snprintf(text, sizeof text, "%08x-%04x-4%03x-%04x-%012llx",
                static_cast<unsigned>(bits[0] >> 32U),
                static_cast<unsigned>((bits[0] >> 16U) & 0xffffU),
                static_cast<unsigned>(bits[0] & 0xfffU),
                static_cast<unsigned>(0x8000U | ((bits[1] >> 48U) & 0x3fffU)),
                static_cast<unsigned long long>(bits[1] & 0xffffffffffffULL));
  return text;
}

// Names an object that has only metadata.generateName.
void GenerateName(const Entropy& bits, json* metadata) {
  const std::string prefix = http::TextMember(*metadata, "generateName");
  if (prefix.empty() || !http::TextMember(*metadata, "name").empty()) return;
  (*metadata)["name"] = prefix + MakeUid(bits).substr(0, 5);
}

// The uid and version that a DELETE requires, from its body or query. An empty
// one in the body matches nothing.
struct Preconditions {
  std::optional<std::string> uid;
  std::optional<std::string> version;
  bool dry_run = false;
};

ApiResult<Preconditions> ReadPreconditions(const http::Request& request,
                                           const ApiRoute& route) {
  Preconditions wanted;
  wanted.dry_run = !route.Get("dryRun").empty();
  if (request.body.empty()) {
    if (!route.Get("uid").empty()) wanted.uid = route.Get("uid");
    if (!route.Get("resourceVersion").empty()) {
      wanted.version = route.Get("resourceVersion");
    }
    return wanted;
  }
  const ApiResult<json> body = ReadObject(request.body);
  if (!body) return std::unexpected(body.error());
  wanted.dry_run = wanted.dry_run || body->contains("dryRun");
  const json conditions = body->value("preconditions", json::object());
  if (!conditions.is_object()) return wanted;
  for (const auto& [key, value] : conditions.items()) {
    if (value.is_null()) continue;
    if (key == "uid") wanted.uid = value.get<std::string>();
    if (key == "resourceVersion") wanted.version = value.get<std::string>();
  }
  return wanted;
}

}  // namespace

struct LeaseApi::Call {
  const http::Request& request;
  const ApiRoute& route;
  const RequestContext& context;
  View view;

  LeaseTable::Key key() const { return {route.name_space, route.name}; }
  bool dry_run() const { return !route.Get("dryRun").empty(); }
  http::Reply Answer(int code, const json& lease) const {
    return JsonReply(code, Render(lease, view, context.now));
  }
};

LeaseApi::Answer LeaseApi::Handle(const http::Request& request,
                                  const ApiRoute& route,
                                  const RequestContext& context,
                                  std::size_t steps_back) {
  const Call call{request, route, context, ChooseView(request, route)};
  try {
    if (route.verb == "watch") {
      ApiResult<WatchFeed> feed = WatchFeed::Open(route, call.view);
      if (!feed) return feed.error();
      return *std::move(feed);
    }
    ApiResult<http::Reply> answer = Dispatch(call, steps_back);
    return answer ? *std::move(answer) : std::move(answer.error());
  } catch (const std::exception& failure) {
    // S12: whatever a client sent, the process lives.
    return Refusal(400, "BadRequest", failure.what());
  }
}

ApiResult<http::Reply> LeaseApi::Dispatch(const Call& call,
                                          std::size_t steps_back) {
  const std::string& verb = call.route.verb;
  if (verb.empty()) return Describe(call.request.method, call.route.path);
  if (verb == "get") return Get(call, steps_back);
  if (verb == "list") return List(call, steps_back);
  if (verb == "delete") return Delete(call);
  if (verb == "deletecollection") return DeleteMany(call);
  if (verb == "patch") return Patch(call);
  ApiResult<json> lease = ReadObject(call.request.body);
  if (!lease) return std::unexpected(lease.error());
  return verb == "create" ? Create(call, *std::move(lease))
                          : Update(call, *std::move(lease));
}

ApiResult<http::Reply> LeaseApi::Get(const Call& call,
                                     std::size_t steps_back) const {
  LeaseVersion lease = table_.Find(call.key());
  if (steps_back > 0) {
    const auto then = table_.At(table_.Rewind(call.key(), steps_back));
    const auto found = then.find(call.key());
    if (found != then.end()) lease = found->second;
  }
  if (lease == nullptr) return NotFound(call.route.name);
  return call.Answer(200, lease->object);
}

ApiResult<http::Reply> LeaseApi::List(const Call& call,
                                      std::size_t steps_back) const {
  const std::uint64_t version =
      table_.version() - std::min<std::uint64_t>(
                             steps_back, table_.version() - table_.compacted());
  const ApiResult<ListPage> page = ReadPage(table_, call.route, version);
  if (!page) return std::unexpected(page.error());
  return JsonReply(200, RenderList(*page, call.view, call.context.now));
}

ApiResult<http::Reply> LeaseApi::Create(const Call& call, json lease) {
  GenerateName(call.context.entropy, &lease["metadata"]);
  if (ApiResult<void> ok = CheckLease(&lease); !ok) {
    return std::unexpected(ok.error());
  }
  json& metadata = lease["metadata"];
  const std::string name = metadata["name"];
  if (metadata.value("namespace", call.route.name_space) !=
      call.route.name_space) {
    return Refuse(400, "BadRequest",
                  "the namespace of the provided object does not match the "
                  "namespace sent on the request");
  }
  if (!metadata.value("resourceVersion", "").empty()) {
    return Refuse(500, "",
                  "resourceVersion should not be set on objects to be created");
  }
  const LeaseTable::Key key{call.route.name_space, name};
  if (table_.Find(key) != nullptr) {
    return Refuse(409, "AlreadyExists", Subject(name) + " already exists");
  }
  if (table_.full()) {
    return Refuse(500, "InternalError",
                  "etcdserver: mvcc: database space exceeded");
  }
  metadata["namespace"] = call.route.name_space;
  metadata["uid"] = MakeUid(call.context.entropy);
  metadata["creationTimestamp"] = FormatSecondsTime(call.context.now);
  if (call.dry_run()) return call.Answer(201, lease);
  return call.Answer(201, table_.Put(key, std::move(lease))->object);
}

// S4 rests on this order: the uid, then the version.
ApiResult<http::Reply> LeaseApi::Update(const Call& call, json lease) {
  const std::string& name = call.route.name;
  const json::json_pointer name_field("/metadata/name");
  const json::json_pointer space_field("/metadata/namespace");
  if (lease.value(name_field, json()) != name ||
      lease.value(space_field, json(call.route.name_space)) !=
          call.route.name_space) {
    return Refuse(400, "BadRequest",
                  "the name or the namespace of the object does not match the "
                  "URL");
  }
  if (ApiResult<void> ok = CheckLease(&lease); !ok) {
    return std::unexpected(ok.error());
  }
  json& metadata = lease["metadata"];
  const LeaseVersion old = table_.Find(call.key());
  const json known = old == nullptr ? json::object() : old->object["metadata"];
  const std::string uid = metadata.value("uid", "");
  if (!uid.empty() && uid != known.value("uid", "")) {
    return Conflict(name,
                    "Precondition failed: UID in precondition: " + uid +
                        ", UID in object meta: " + known.value("uid", ""));
  }
  if (old == nullptr) {
    metadata.erase("resourceVersion");
    return Create(call, std::move(lease));
  }
  const std::string version = metadata.value("resourceVersion", "");
  if (version.empty() || version == "0") {
    return Refuse(422, "Invalid",
                  Subject(name) +
                      " is invalid: metadata.resourceVersion: Invalid value: "
                      "0: must be specified for an update");
  }
  if (version != std::to_string(old->version)) {
    return Conflict(name,
                    "the object has been modified; please apply your changes "
                    "to the latest version and try again");
  }
  for (const char* const key : {"uid", "namespace", "creationTimestamp"}) {
    metadata[key] = known[key];
  }
  // A write that changes nothing takes no version and makes no event.
  if (call.dry_run() || lease == old->object) return call.Answer(200, lease);
  return call.Answer(200, table_.Put(call.key(), std::move(lease))->object);
}

// A strategic merge, which kubectl apply sends, is a merge for a Lease: only
// owners and finalizers would differ.
ApiResult<http::Reply> LeaseApi::Patch(const Call& call) {
  const std::string& type = call.request.content_type;
  const bool json_patch = type.contains("json-patch+json");
  if (!json_patch && !type.contains("merge-patch+json")) {
    return Refuse(415, "UnsupportedMediaType",
                  "this server takes JSON, merge and strategic merge patches");
  }
  const LeaseVersion old = table_.Find(call.key());
  if (old == nullptr) return NotFound(call.route.name);
  if (json_patch) {
    ApiResult<json> lease = WithJsonPatch(old->object, call.request.body);
    if (!lease) return std::unexpected(lease.error());
    return Update(call, *std::move(lease));
  }
  const ApiResult<json> patch = ReadObject(call.request.body);
  if (!patch) return std::unexpected(patch.error());
  json lease = old->object;
  lease.merge_patch(*patch);
  return Update(call, std::move(lease));
}

ApiResult<http::Reply> LeaseApi::Delete(const Call& call) {
  const ApiResult<Preconditions> wanted =
      ReadPreconditions(call.request, call.route);
  if (!wanted) return std::unexpected(wanted.error());
  const LeaseVersion lease = table_.Find(call.key());
  if (lease == nullptr) return NotFound(call.route.name);
  const std::string uid = lease->object["metadata"]["uid"];
  if ((wanted->uid && wanted->uid != uid) ||
      (wanted->version && wanted->version != std::to_string(lease->version))) {
    return Conflict(call.route.name,
                    "the precondition does not match the record");
  }
  if (!wanted->dry_run) table_.Remove(call.key());
  return JsonReply(200, http::JsonText({{"kind", "Status"},
                                        {"apiVersion", "v1"},
                                        {"metadata", json::object()},
                                        {"status", "Success"},
                                        {"details",
                                         {{"name", call.route.name},
                                          {"group", "coordination.k8s.io"},
                                          {"kind", "leases"},
                                          {"uid", uid}}}}));
}

ApiResult<http::Reply> LeaseApi::DeleteMany(const Call& call) {
  const ApiResult<ListPage> page =
      ReadPage(table_, call.route, table_.version());
  if (!page) return std::unexpected(page.error());
  for (const LeaseVersion& lease : page->leases) {
    const LeaseTable::Key key = KeyOf(lease->object);
    if (!call.dry_run() && table_.Find(key) != nullptr) table_.Remove(key);
  }
  return JsonReply(200, RenderList(*page, call.view, call.context.now));
}

}  // namespace tenure::api_server
