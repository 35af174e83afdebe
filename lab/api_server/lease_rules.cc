#include "lab/api_server/lease_rules.h"

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <exception>
#include <limits>
#include <optional>
#include <stdexcept>
#include <utility>

#include "sidecar/config/lease_name.h"
#include "sidecar/support/base/rfc3339.h"
#include "sidecar/support/http/json.h"

namespace tenure::api_server {
namespace {

using nlohmann::json;

constexpr std::size_t kMostAnnotationBytes = std::size_t{256} * 1024;
constexpr std::size_t kMostPatchOperations = 1000;
constexpr char kMicroTime[] = "2026-11-29T20:48:00.123456Z";

std::unexpected<http::Reply> WrongType(const std::string& field,
                                       const char* wanted) {
  return Refuse(400, "BadRequest",
                "Lease in version \"v1\" cannot be handled as a Lease: " +
                    field + ": expected " + wanted);
}

std::unexpected<http::Reply> WrongValue(const std::string& field,
                                        const std::string& why) {
  return Refuse(422, "Invalid",
                "Lease.coordination.k8s.io is invalid: " + field + ": " + why);
}

void DropNulls(json* object) {
  for (auto member = object->begin(); member != object->end();) {
    if (member->is_object()) DropNulls(&*member);
    member = member->is_null() ? object->erase(member) : std::next(member);
  }
}

// Exactly six digits after the point.
bool IsMicroTime(const std::string& text) {
  constexpr std::size_t kPoint = 19;
  constexpr std::size_t kZone = std::string_view(kMicroTime).size() - 1;
  return text.size() > kZone && text[kPoint] == '.' &&
         std::string_view("Z+-").contains(text[kZone]) &&
         ParseMicroTime(text).has_value();
}

ApiResult<void> CheckCount(const json& spec, const char* key, int least) {
  const auto found = spec.find(key);
  if (found == spec.end()) return {};
  const std::string field = std::string("spec.") + key;
  using Limits = std::numeric_limits<std::int32_t>;
  if (!found->is_number_integer() || found->get<double>() > Limits::max() ||
      found->get<double>() < Limits::min()) {
    return WrongType(field, "an int32");
  }
  if (found->get<std::int64_t>() >= least) return {};
  return WrongValue(field, "must be at least " + std::to_string(least));
}

ApiResult<void> CheckSpec(const json& lease) {
  const auto spec = lease.find("spec");
  if (spec == lease.end()) return {};
  if (!spec->is_object()) return WrongType("spec", "an object");
  if (spec->contains("holderIdentity") &&
      !spec->at("holderIdentity").is_string()) {
    return WrongType("spec.holderIdentity", "a string");
  }
  for (const char* const key : {"acquireTime", "renewTime"}) {
    const auto time = spec->find(key);
    if (time == spec->end()) continue;
    if (!time->is_string() || !IsMicroTime(time->get<std::string>())) {
      return WrongType(std::string("spec.") + key,
                       "a time with six digits after the point");
    }
  }
  const ApiResult<void> duration = CheckCount(*spec, "leaseDurationSeconds", 1);
  return duration ? CheckCount(*spec, "leaseTransitions", 0) : duration;
}

ApiResult<void> CheckStrings(const json& metadata, const char* key) {
  const auto found = metadata.find(key);
  if (found == metadata.end()) return {};
  const std::string field = std::string("metadata.") + key;
  const std::string prefix = field + ".";
  std::size_t bytes = 0;
  if (!found->is_object()) return WrongType(field, "an object");
  for (const auto& [name, value] : found->items()) {
    if (!value.is_string()) return WrongType(prefix + name, "a string");
    bytes += name.size() + value.get_ref<const std::string&>().size();
  }
  if (bytes <= kMostAnnotationBytes) return {};
  return WrongValue(field, "may not be more than 262144 bytes");
}

// How kubectl prints an age: "5s", "3m20s", "4h5m", "12d".
std::string AgeText(std::chrono::seconds age) {
  const std::int64_t s = std::max<std::int64_t>(age.count(), 0);
  const std::int64_t m = s / 60;
  const std::int64_t h = m / 60;
  if (s < 120) return std::to_string(s) + "s";
  if (m < 10) {
    return std::to_string(m) + "m" +
           (s % 60 ? std::to_string(s % 60) + "s" : "");
  }
  if (h < 3) return std::to_string(m) + "m";
  if (h < 8) {
    return std::to_string(h) + "h" +
           (m % 60 ? std::to_string(m % 60) + "m" : "");
  }
  return h < 48 ? std::to_string(h) + "h" : std::to_string(h / 24) + "d";
}

json Row(const json& lease, const View& view, WallTime now) {
  const json& metadata = lease.at("metadata");
  const Result<WallTime> made =
      ParseMicroTime(metadata.value("creationTimestamp", ""));
  const auto age = std::chrono::duration_cast<std::chrono::seconds>(
      now.since_epoch - made.value_or(now).since_epoch);
  const json partial{{"kind", "PartialObjectMetadata"},
                     {"apiVersion", "meta.k8s.io/v1"},
                     {"metadata", metadata}};
  const json spec = lease.value("spec", json::object());
  return {
      {"cells",
       {metadata.at("name"), spec.value("holderIdentity", ""), AgeText(age)}},
      {"object", view.whole_rows ? lease : partial}};
}

json Table(std::uint64_t version, bool with_columns) {
  json columns = nullptr;
  if (with_columns) {
    for (const char* const name : {"Name", "Holder", "Age"}) {
      columns.push_back({{"name", name},
                         {"type", "string"},
                         {"format", ""},
                         {"description", ""},
                         {"priority", 0}});
    }
  }
  return {{"kind", "Table"},
          {"apiVersion", "meta.k8s.io/v1"},
          {"metadata", {{"resourceVersion", std::to_string(version)}}},
          {"columnDefinitions", columns},
          {"rows", json::array()}};
}

bool MeetsAll(const json& object, const std::vector<Requirement>& terms) {
  return std::ranges::all_of(terms, [&object](const Requirement& term) {
    if (!object.contains(term.key)) return term.Accepts(std::nullopt);
    return term.Accepts(object.at(term.key).get<std::string>());
  });
}

// Throws if the operation does not apply. The library would abort on an `add`
// below a scalar, also as the second half of a `move`.
json WithOperation(json lease, json operation) {
  if (operation.at("op") == "move") {
    const std::string from = operation.at("from");
    operation["op"] = "add";
    operation["value"] = lease.at(json::json_pointer(from));
    lease = lease.patch(json::array({{{"op", "remove"}, {"path", from}}}));
  }
  const json::json_pointer path(operation.at("path").get<std::string>());
  if (!lease.at(path.parent_pointer()).is_structured()) {
    throw std::invalid_argument("the path is not in an object or a list");
  }
  return lease.patch(json::array({operation}));
}

}  // namespace

ApiResult<json> WithJsonPatch(json lease, std::string_view body) {
  const json patch = http::JsonOrNull(body);
  if (!patch.is_array() || patch.size() > kMostPatchOperations) {
    return Refuse(400, "BadRequest",
                  "expected a list of at most 1000 operations");
  }
  ApiResult<json> patched = std::move(lease);
  try {
    for (const json& operation : patch) {
      // Check the limits after each one: copies of copies grow exponentially.
      patched = ReadObject(http::JsonText(WithOperation(*patched, operation)));
      if (!patched) break;
    }
  } catch (const std::exception& failure) {
    return WrongValue("patch", failure.what());
  }
  return patched;
}

ApiResult<json> ReadObject(std::string_view body) {
  if (const Result<void> limits = http::WithinJsonLimits(body); !limits) {
    return Refuse(413, "RequestEntityTooLarge", limits.error().message);
  }
  json object = http::JsonOrNull(body);
  if (object.is_object()) return object;
  return Refuse(400, "BadRequest", "expected a JSON object");
}

ApiResult<void> CheckLease(json* lease) {
  DropNulls(lease);
  if (lease->value("kind", json("Lease")) != "Lease" ||
      lease->value("apiVersion", json("coordination.k8s.io/v1")) !=
          "coordination.k8s.io/v1") {
    return Refuse(400, "BadRequest",
                  "expected kind Lease of coordination.k8s.io/v1");
  }
  (*lease)["kind"] = "Lease";
  (*lease)["apiVersion"] = "coordination.k8s.io/v1";
  if (!lease->contains("spec")) (*lease)["spec"] = json::object();
  if (!lease->contains("metadata")) (*lease)["metadata"] = json::object();
  json& metadata = (*lease)["metadata"];
  if (!metadata.is_object()) return WrongType("metadata", "an object");
  for (const char* const key :
       {"name", "namespace", "uid", "resourceVersion"}) {
    if (metadata.contains(key) && !metadata[key].is_string()) {
      return WrongType(std::string("metadata.") + key, "a string");
    }
  }
  for (const char* const key :
       {"managedFields", "selfLink", "deletionTimestamp",
        "deletionGracePeriodSeconds"}) {
    metadata.erase(key);
  }
  const Result<void> named = config::CheckLeaseName(metadata.value("name", ""));
  if (!named) return WrongValue("metadata.name", named.error().message);
  for (const char* const key : {"labels", "annotations"}) {
    if (ApiResult<void> ok = CheckStrings(metadata, key); !ok) return ok;
  }
  return CheckSpec(*lease);
}

bool Selector::Matches(const json& lease) const {
  const json& metadata = lease.at("metadata");
  return MeetsAll(metadata, fields) &&
         MeetsAll(metadata.value("labels", json::object()), labels);
}

ApiResult<Selector> ReadSelector(const ApiRoute& route) {
  const auto fields = ParseSelector(route.Get("fieldSelector"));
  const auto labels = ParseSelector(route.Get("labelSelector"));
  if (!fields || !labels) {
    return Refuse(400, "BadRequest",
                  "expected a selector such as k, !k, k=v, k!=v, k in (v,w) or "
                  "k notin (v,w), found " +
                      route.Get(fields ? "labelSelector" : "fieldSelector"));
  }
  Selector selector{"", *fields, *labels};
  for (Requirement& field : selector.fields) {
    if ((field.key != "metadata.name" && field.key != "metadata.namespace") ||
        field.values.size() != 1) {
      return Refuse(400, "BadRequest",
                    "fieldSelector: expected metadata.name or "
                    "metadata.namespace and a value, found " +
                        field.key);
    }
    field.key.erase(0, field.key.find('.') + 1);
    if (field.key == "name" && !field.negated) selector.name = field.values[0];
  }
  return selector;
}

View ChooseView(const http::Request& request, const ApiRoute& route) {
  // The first form that is asked for and known; kubectl names Table first.
  return {request.accept.contains("as=Table"),
          route.Get("includeObject") == "Object"};
}

std::string Render(const json& lease, const View& view, WallTime now,
                   bool with_columns) {
  if (!view.table) return http::JsonText(lease);
  json table = Table(0, with_columns);
  table["metadata"]["resourceVersion"] = lease["metadata"]["resourceVersion"];
  table["rows"].push_back(Row(lease, view, now));
  return http::JsonText(table);
}

std::string RenderList(const ListPage& page, const View& view, WallTime now) {
  const std::uint64_t version = page.version;
  json list =
      view.table
          ? Table(version, true)
          : json{{"kind", "LeaseList"},
                 {"apiVersion", "coordination.k8s.io/v1"},
                 {"metadata", {{"resourceVersion", std::to_string(version)}}},
                 {"items", json::array()}};
  json& metadata = list["metadata"];
  if (!page.token.empty()) metadata["continue"] = page.token;
  if (page.remaining > 0) metadata["remainingItemCount"] = page.remaining;
  for (const LeaseVersion& lease : page.leases) {
    if (view.table) {
      list["rows"].push_back(Row(lease->object, view, now));
    } else {
      json item = lease->object;
      // The list says it for all.
      item.erase("kind");
      item.erase("apiVersion");
      list["items"].push_back(std::move(item));
    }
  }
  return http::JsonText(list);
}

}  // namespace tenure::api_server
