#include "sidecar/kubernetes/kube/job_codec.h"

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <nlohmann/json.hpp>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "sidecar/core/group/job_record.h"
#include "sidecar/support/base/error.h"
#include "sidecar/support/base/instant.h"
#include "sidecar/support/base/rfc3339.h"
#include "sidecar/support/http/json.h"

namespace tenure::kube {
namespace {

using group::JobResult;
using JobOutcome = JobResult::Outcome;

constexpr std::int64_t kMaxJobCount = 1'000'000'000;
constexpr std::int64_t kMaxOverdueMs = std::int64_t{1000} * 86'400 * 1000;

std::string JobTime(WallTime time) {
  const bool whole = time.since_epoch % std::chrono::seconds(1) == Duration{0};
  return whole ? FormatSecondsTime(time) : FormatMicroTime(time);
}

nlohmann::json ResultJson(const JobResult& result) {
  nlohmann::json json{{"outcome", group::OutcomeName(result.outcome)},
                      {"scheduled", JobTime(result.scheduled)}};
  if (result.manual) json["manual"] = true;
  if (result.outcome == JobOutcome::kMissed) {
    json["firstMissed"] = JobTime(result.first_missed);
    json["missed"] = result.missed;
    return json;
  }
  json["attempt"] = result.attempt;
  json["holder"] = result.holder;
  json["started"] = JobTime(result.started);
  json["ended"] = JobTime(result.ended);
  json["code"] = result.code;
  if (!result.error.empty()) json["error"] = result.error;
  return json;
}

nlohmann::json FiringJson(const group::Firing& firing) {
  nlohmann::json json{{"scheduled", JobTime(firing.scheduled)},
                      {"manual", firing.manual},
                      {"until", JobTime(firing.until)},
                      {"attempts", firing.attempts},
                      {"failures", firing.failures},
                      {"holder", firing.holder},
                      {"started", JobTime(firing.started)},
                      {"retryAt", JobTime(firing.retry_at)}};
  if (firing.fails_at) json["failsAt"] = JobTime(*firing.fails_at);
  return json;
}

nlohmann::json JobJson(const group::JobRecord& record) {
  nlohmann::json json{
      {"key", record.key},
      {"schedule", record.schedule},
      {"timeZone", record.zone},
      {"since", JobTime(record.since)},
      {"overdueAfterMs",
       std::chrono::ceil<std::chrono::milliseconds>(record.overdue_after)
           .count()},
      {"mark", JobTime(record.mark)},
      {"next", JobTime(record.next)},
      {"owed", JobTime(record.owed)},
      {"results", nlohmann::json::array()}};
  if (!record.stored_by.empty()) json["storedBy"] = record.stored_by;
  if (record.unattended_after != Duration::max()) {
    json["unattendedAfterMs"] =
        std::chrono::ceil<std::chrono::milliseconds>(record.unattended_after)
            .count();
  }
  if (!record.start_error.empty()) json["startError"] = record.start_error;
  if (record.paused) json["paused"] = true;
  if (record.requested) json["requested"] = JobTime(*record.requested);
  if (record.current) json["current"] = FiringJson(*record.current);
  if (record.unfinished) json["unfinished"] = FiringJson(*record.unfinished);
  if (const auto& success = record.last_success) {
    json["lastSuccess"] = {{"scheduled", JobTime(success->scheduled)},
                           {"ended", JobTime(success->ended)},
                           {"holder", success->holder}};
  }
  for (const JobResult& result : record.results) {
    json["results"].push_back(ResultJson(result));
  }
  return json;
}

// Reads the fields of one JSON object, and clears `ok` if one is wrong.
class JobFields {
 public:
  JobFields(const nlohmann::json& object, bool* ok)
      : object_(object), ok_(ok) {}

  const nlohmann::json& operator[](const char* name) const {
    return http::Member(object_, name);
  }
  bool Has(const char* name) const { return !(*this)[name].is_null(); }
  JobFields Object(const char* name) const { return {(*this)[name], ok_}; }

  std::string Text(const char* name) const {
    Require((*this)[name].is_string());
    return http::TextMember(object_, name);
  }
  WallTime Time(const char* name) const {
    const Result<WallTime> time = ParseMicroTime(Text(name));
    // An offset can lead to a year that cannot be written back.
    Require(time &&
            ParseMicroTime(FormatMicroTime(*time)).value_or(WallTime{}) ==
                *time);
    return time.value_or(WallTime{});
  }
  std::int64_t Number(const char* name, std::int64_t most) const {
    const nlohmann::json& number = (*this)[name];
    const bool fits = number.is_number_unsigned() &&
                      std::cmp_less_equal(number.get<std::uint64_t>(), most);
    Require(fits);
    return fits ? number.get<std::int64_t>() : 0;
  }
  std::int32_t Count(const char* name) const {
    return static_cast<std::int32_t>(Number(name, kMaxJobCount));
  }
  bool Flag(const char* name) const {
    Require(!Has(name) || (*this)[name].is_boolean());
    return (*this)[name] == true;
  }
  void Require(bool holds) const { *ok_ = *ok_ && holds; }

 private:
  const nlohmann::json& object_;
  bool* const ok_;
};

// No firing depends on a result, so one that cannot be read is left out.
std::optional<JobResult> ResultIn(const nlohmann::json& json) {
  bool ok = true;
  const JobFields fields(json, &ok);
  JobResult result;
  const std::string name = fields.Text("outcome");
  for (const JobOutcome outcome :
       {JobOutcome::kFailed, JobOutcome::kInterrupted, JobOutcome::kMissed}) {
    if (name == group::OutcomeName(outcome)) result.outcome = outcome;
  }
  fields.Require(name == group::OutcomeName(result.outcome));
  result.scheduled = fields.Time("scheduled");
  result.manual = fields.Flag("manual");
  if (result.outcome == JobOutcome::kMissed) {
    result.first_missed = fields.Time("firstMissed");
    result.missed = fields.Count("missed");
  } else {
    result.attempt = fields.Count("attempt");
    result.holder = fields.Text("holder");
    result.started = fields.Time("started");
    result.ended = fields.Time("ended");
    result.code = static_cast<int>(fields.Number("code", 255));
    if (fields.Has("error")) result.error = fields.Text("error");
  }
  return ok ? std::optional(std::move(result)) : std::nullopt;
}

group::Firing FiringIn(const JobFields& fields) {
  group::Firing firing;
  firing.scheduled = fields.Time("scheduled");
  firing.manual = fields.Flag("manual");
  firing.until = fields.Time("until");
  firing.attempts = fields.Count("attempts");
  firing.failures = fields.Count("failures");
  firing.holder = fields.Text("holder");
  firing.started = fields.Time("started");
  firing.retry_at = fields.Time("retryAt");
  if (fields.Has("failsAt")) firing.fails_at = fields.Time("failsAt");
  fields.Require(firing.failures + (firing.holder.empty() ? 0 : 1) <=
                 firing.attempts);
  return firing;
}

}  // namespace

std::string EncodeJob(const group::JobRecord& record) {
  nlohmann::json json = JobJson(record);
  nlohmann::json& results = json["results"];
  std::string text = http::JsonText(json);
  for (std::size_t i = results.size(); i > 1 && text.size() > kMaxJobBytes;) {
    results[--i].erase("error");
    text = http::JsonText(json);
  }
  while (!results.empty() && text.size() > kMaxJobBytes) {
    results.erase(results.size() - 1);
    text = http::JsonText(json);
  }
  return text;
}

std::optional<group::JobRecord> DecodeJob(std::string_view text) {
  const nlohmann::json json = http::JsonOrNull(text);
  bool ok = true;
  const JobFields fields(json, &ok);
  group::JobRecord record;
  record.key = fields.Text("key");
  record.schedule = fields.Text("schedule");
  record.zone = fields.Text("timeZone");
  record.since = fields.Time("since");
  if (fields.Has("storedBy")) record.stored_by = fields.Text("storedBy");
  record.overdue_after =
      std::chrono::milliseconds(fields.Number("overdueAfterMs", kMaxOverdueMs));
  if (fields.Has("unattendedAfterMs")) {
    record.unattended_after = std::chrono::milliseconds(
        fields.Number("unattendedAfterMs", kMaxOverdueMs));
  }
  if (fields.Has("startError")) record.start_error = fields.Text("startError");
  record.mark = fields.Time("mark");
  record.next = fields.Time("next");
  record.owed = fields.Time("owed");
  record.paused = fields.Flag("paused");
  if (fields.Has("requested")) record.requested = fields.Time("requested");
  if (fields.Has("current"))
    record.current = FiringIn(fields.Object("current"));
  if (fields.Has("unfinished")) {
    record.unfinished = FiringIn(fields.Object("unfinished"));
  }
  if (fields.Has("lastSuccess")) {
    const JobFields success = fields.Object("lastSuccess");
    record.last_success = {success.Time("scheduled"), success.Time("ended"),
                           success.Text("holder")};
  }
  if (!ok || !fields["results"].is_array()) return std::nullopt;
  // Only an edit by hand is too large to write back even without its results.
  if (EncodeJob(record).size() > kMaxJobBytes) return std::nullopt;
  for (const nlohmann::json& row : fields["results"]) {
    if (record.results.size() == group::kMaxJobResults) break;
    if (auto result = ResultIn(row))
      record.results.push_back(*std::move(result));
  }
  return record;
}

}  // namespace tenure::kube
