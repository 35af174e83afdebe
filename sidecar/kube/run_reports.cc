#include "sidecar/kube/run_reports.h"

#include <algorithm>
#include <chrono>
#include <expected>
#include <nlohmann/json.hpp>
#include <optional>

#include "sidecar/base/duration_text.h"
#include "sidecar/base/rfc3339.h"
#include "sidecar/base/text.h"
#include "sidecar/http/json.h"
#include "sidecar/kube/attempts_codec.h"
#include "sidecar/kube/group_codec.h"
#include "sidecar/kube/lease_codec.h"
#include "sidecar/kube/lease_request.h"
#include "sidecar/os/clock.h"
#include "sidecar/os/pause.h"

namespace tenure::kube {
namespace {

using nlohmann::json;

// Leaves a holder time to read and renew, even if it is busy.
constexpr Duration kLeastGap = std::chrono::milliseconds(100);

Result<void> Outcome(const Result<std::string>& body) {
  if (!body) return std::unexpected(body.error());
  return {};
}

// `lease` with the attempts that are still open; nullopt if none is.
std::optional<std::string> WithAttempts(const std::string& lease,
                                        status::Attempts added) {
  status::DropSettled(DecodeLease(lease).runs, &added);
  status::DropSettled(RecordedRunsOf(DecodeGroupObject(lease).runs), &added);
  if (added.empty()) return std::nullopt;
  json object = http::JsonOrNull(WithoutManagedFields(lease));
  json& annotations = object["metadata"]["annotations"];
  status::Attempts all = AttemptsIn(annotations);
  for (const status::Attempt& one : added) status::AddAttempt(one, &all);
  SetAttempts(all, &annotations);
  return http::JsonText(object);
}

class LeaseAttempts {
 public:
  LeaseAttempts(const std::string& name_space, const std::string& name,
                ApiClient* api)
      : name_(name), path_(LeasesPath(name_space) + "/" + name), api_(api) {}

  Result<LeaseRecord> Read() {
    const auto body =
        ResponseBody("read lease " + name_, api_->Send("GET", path_));
    if (!body) return std::unexpected(body.error());
    LeaseRecord record = DecodeLease(*body);
    if (record.unreadable.empty()) return record;
    return Fail(ErrorCode::kRefused,
                "cannot read lease " + name_ + ": " + record.unreadable);
  }

  Result<void> Write(const std::string& lease, const char* query = "") {
    return Outcome(ResponseBody("update lease " + name_,
                                api_->Send("PUT", path_ + query, lease)));
  }

  // Returns the Lease once a write cannot delay its holder for long.
  Result<LeaseRecord> AwaitGap(const LeaseRecord& held,
                               const std::string& lease) {
    const Instant began = os::ReadClocks().instant;
    const Result<void> tried = Write(lease, "?dryRun=All");
    if (!tried) return std::unexpected(tried.error());
    const Duration took = LongestElapsed(began, os::ReadClocks().instant);
    // As for a standby's request for the lease.
    if (took * 16 > std::chrono::seconds(held.duration_seconds.value_or(0))) {
      return Fail(ErrorCode::kUnavailable,
                  "a write of lease " + name_ + " takes " +
                      ShortTimeText(took) +
                      ", so another one could delay its renewal");
    }
    os::Pause(std::max(took * 3, kLeastGap));
    Result<LeaseRecord> record = Read();
    if (!record || record->attempts == held.attempts) return record;
    return Fail(ErrorCode::kConflict, "lease " + name_ + " has new attempts");
  }

 private:
  const std::string name_;
  const std::string path_;
  ApiClient* const api_;
};

std::vector<status::RunTimes> RunTimesIn(const json& tenure) {
  std::vector<status::RunTimes> all;
  for (const json& one : http::Member(http::Member(tenure, "status"), "runs")) {
    all.push_back({http::TextMember(one, "key"), TimeIn(one, "lastSuccess"),
                   TimeIn(one, "lastFailure")});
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

Result<void> WriteAttempts(const std::string& name_space,
                           const std::string& name, const std::string& group,
                           const status::Attempts& added, ApiClient* api) {
  LeaseAttempts lease(name_space, name, api);
  Result<LeaseRecord> record = lease.Read();
  if (!record && record.error().code == ErrorCode::kNotFound &&
      !group.empty()) {
    group::Object empty;
    empty.name = name;
    const auto created =
        WithAttempts(EncodeRecord(name_space, group, empty), added);
    return Outcome(ResponseBody(
        "create lease " + name,
        api->Send("POST", LeasesPath(name_space), created.value_or(""))));
  }
  if (!record) return std::unexpected(record.error());
  std::optional<std::string> changed = WithAttempts(record->document, added);
  if (changed && !record->holder.empty()) {
    record = lease.AwaitGap(*record, *changed);
    if (!record) return std::unexpected(record.error());
    changed = WithAttempts(record->document, added);
  }
  return changed ? lease.Write(*changed) : Result<void>();
}

Result<void> WriteRunTimes(const std::string& name_space,
                           const std::string& name,
                           const std::vector<status::RunTimes>& added,
                           ApiClient* api) {
  const std::string path = "/apis/tenure.dev/v1alpha1/namespaces/" +
                           PercentEncoded(name_space) + "/tenures/" +
                           PercentEncoded(name);
  auto body = ResponseBody("read tenure " + name, api->Send("GET", path));
  if (!body && body.error().code == ErrorCode::kNotFound) {
    // Unlike a POST, an apply is allowed by a Role that lists resource names.
    const json empty{{"apiVersion", "tenure.dev/v1alpha1"},
                     {"kind", "Tenure"},
                     {"metadata", {{"name", name}}}};
    body = ResponseBody(
        "create tenure " + name,
        api->Apply(path + "?fieldManager=tenure-runs", http::JsonText(empty)));
  }
  if (!body) return std::unexpected(body.error());
  const json tenure = http::JsonOrNull(*body);
  const std::vector<status::RunTimes> stored = RunTimesIn(tenure);
  std::vector<status::RunTimes> all = stored;
  status::MergeRunTimes(added, os::ReadClocks().wall, &all);
  if (all == stored) return {};
  // A merge patch, so that the applies of the other fields leave this one.
  json patch;
  patch["metadata"]["resourceVersion"] =
      http::TextMember(http::Member(tenure, "metadata"), "resourceVersion");
  patch["status"]["runs"] = RunTimesJson(all);
  return Outcome(ResponseBody(
      "update tenure " + name,
      api->Send("PATCH", path + "/status", http::JsonText(patch))));
}

}  // namespace tenure::kube
