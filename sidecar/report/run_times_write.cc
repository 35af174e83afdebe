#include "sidecar/report/run_times_write.h"

#include <expected>
#include <nlohmann/json.hpp>
#include <optional>
#include <utility>

#include "sidecar/base/error.h"
#include "sidecar/base/rfc3339.h"
#include "sidecar/http/json.h"
#include "sidecar/kube/api_session.h"
#include "sidecar/kube/group_codec.h"
#include "sidecar/report/documents.h"

namespace tenure::report {
namespace {

using nlohmann::json;

std::vector<status::RunTimes> RunTimesIn(const json& tenure) {
  std::vector<status::RunTimes> all;
  for (const json& one : http::Member(http::Member(tenure, "status"), "runs")) {
    all.push_back({http::TextMember(one, "key"),
                   kube::TimeIn(one, "lastSuccess"),
                   kube::TimeIn(one, "lastFailure")});
  }
  return all;
}

json RunTimesJson(const std::vector<status::RunTimes>& all) {
  json list = json::array();
  for (const status::RunTimes& one : all) {
    json& entry = list.emplace_back(json{{"key", one.key}});
    if (one.success) entry["lastSuccess"] = FormatSecondsTime(*one.success);
    if (one.failure) entry["lastFailure"] = FormatSecondsTime(*one.failure);
  }
  return list;
}

}  // namespace

// Unlike a POST, an apply is allowed by a Role that lists resource names.
RunWrite::Request TenureCreation(const std::string& name_space,
                                 const std::string& name) {
  const json empty{{"apiVersion", "tenure.dev/v1alpha1"},
                   {"kind", "Tenure"},
                   {"metadata", {{"name", name}}}};
  return {"create tenure " + name,
          {"PATCH", TenurePath(name_space, name) + "?fieldManager=tenure-runs",
           http::JsonText(empty), kube::kApplyBody}};
}

json ChangedRunTimes(const json& tenure,
                     const std::vector<status::RunTimes>& added, WallTime now) {
  const std::vector<status::RunTimes> stored = RunTimesIn(tenure);
  std::vector<status::RunTimes> all = stored;
  status::MergeRunTimes(added, now, &all);
  json fields = json::object();
  if (all != stored) fields["runs"] = RunTimesJson(all);
  return fields;
}

// It is a merge patch, so that the applies of the holder's status keep the
// fields.
RunWrite::Request StatusPatch(const std::string& name_space,
                              const std::string& name, const json& tenure,
                              const json& fields) {
  json patch;
  patch["metadata"]["resourceVersion"] =
      http::TextMember(http::Member(tenure, "metadata"), "resourceVersion");
  patch["status"] = fields;
  return {"update tenure " + name,
          {"PATCH", TenurePath(name_space, name) + "/status",
           http::JsonText(patch), kube::kMergePatchBody}};
}

RunTimesWrite::RunTimesWrite(std::string name_space, std::string name,
                             std::vector<status::RunTimes> added)
    : name_space_(std::move(name_space)),
      name_(std::move(name)),
      added_(std::move(added)) {}

RunWrite::Request RunTimesWrite::Begin() {
  sent_ = Sent::kRead;
  return {"read tenure " + name_, {"GET", TenurePath(name_space_, name_), ""}};
}

RunWrite::Step RunTimesWrite::Next(const Response& response) {
  if (!response.body) {
    const bool missing = sent_ == Sent::kRead &&
                         response.body.error().code == ErrorCode::kNotFound;
    if (!missing) return std::unexpected(response.body.error());
    sent_ = Sent::kCreate;
    return TenureCreation(name_space_, name_);
  }
  if (sent_ == Sent::kPatch) return std::nullopt;
  const json tenure = http::JsonOrNull(*response.body);
  const json fields = ChangedRunTimes(tenure, added_, response.received);
  if (fields.empty()) return std::nullopt;
  sent_ = Sent::kPatch;
  return StatusPatch(name_space_, name_, tenure, fields);
}

}  // namespace tenure::report
