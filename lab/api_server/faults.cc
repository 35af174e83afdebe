#include "lab/api_server/faults.h"

#include <algorithm>
#include <array>
#include <chrono>
#include <expected>
#include <nlohmann/json.hpp>
#include <string_view>
#include <utility>

#include "lab/api_server/lease_rules.h"
#include "sidecar/support/http/json.h"

namespace tenure::api_server {
namespace {

using nlohmann::json;

constexpr std::int64_t kLongestDelayMs = 600'000;

constexpr std::array<std::pair<std::string_view, FaultAction>, 9> kActions{
    {{"delay", FaultAction::kDelay},
     {"slowAdmission", FaultAction::kSlowAdmission},
     {"slowStorage", FaultAction::kSlowStorage},
     {"fail", FaultAction::kFail},
     {"close", FaultAction::kClose},
     {"silence", FaultAction::kSilence},
     {"stale", FaultAction::kStale},
     {"freezeWatch", FaultAction::kFreezeWatch},
     {"muteWatch", FaultAction::kMuteWatch}}};
constexpr std::array<std::string_view, 9> kVerbs{
    "",       "get",   "list",   "watch",           "create",
    "update", "patch", "delete", "deletecollection"};

bool IsSlowServer(FaultAction action) {
  return action == FaultAction::kSlowAdmission ||
         action == FaultAction::kSlowStorage;
}

// Reads the fields of a fault's JSON one by one. Remembers the first invalid
// field; a field that is never read is an error, too.
class FaultReader {
 public:
  explicit FaultReader(json document) : left_(std::move(document)) {}

  std::string Text(const char* key) {
    const json value = Take(key, "");
    if (!value.is_string()) Complain(key, "a text");
    return value.is_string() ? value.get<std::string>() : "";
  }

  bool Flag(const char* key) {
    const json value = Take(key, false);
    if (!value.is_boolean()) Complain(key, "true or false");
    return value == true;
  }

  // Nothing: it is not there.
  std::optional<std::int64_t> Number(const char* key, std::int64_t least,
                                     std::int64_t most) {
    const json value = Take(key, nullptr);
    if (value.is_null()) return std::nullopt;
    if (value.is_number_integer() && value >= least && value <= most) {
      return value.get<std::int64_t>();
    }
    Complain(key, "a whole number from " + std::to_string(least) + " to " +
                      std::to_string(most));
    return std::nullopt;
  }

  FaultReader Inner(const char* key) {
    json value = Take(key, json::object());
    if (!value.is_object()) Complain(key, "an object");
    return FaultReader(value.is_object() ? std::move(value) : json::object());
  }

  void Complain(const std::string& key, const std::string& wanted) {
    if (problem_.empty()) problem_ = key + ": expected " + wanted;
  }

  std::string Problem() const {
    if (!problem_.empty() || left_.empty()) return problem_;
    return left_.begin().key() + ": unknown field";
  }

 private:
  json Take(const char* key, json otherwise) {
    const auto found = left_.find(key);
    if (found == left_.end()) return otherwise;
    json value = std::move(*found);
    left_.erase(found);
    return value;
  }

  json left_;
  std::string problem_;
};

std::expected<Fault, std::string> ReadFault(json document) {
  FaultReader read(std::move(document));
  FaultReader match = read.Inner("match");
  Fault fault;
  fault.match = {match.Text("verb"), match.Text("namespace"),
                 match.Text("name")};
  if (std::ranges::find(kVerbs, fault.match.verb) == kVerbs.end()) {
    match.Complain("verb", "a verb of RBAC, such as update");
  }
  const std::string action = read.Text("action");
  const auto* const known = std::ranges::find(
      kActions, action, &std::pair<std::string_view, FaultAction>::first);
  if (known == kActions.end()) {
    read.Complain("action",
                  "delay, slowAdmission, slowStorage, fail, close, silence, "
                  "stale, freezeWatch or muteWatch, found \"" +
                      action + "\"");
  } else {
    fault.action = known->second;
  }
  fault.remaining = read.Number("count", 1, 1'000'000'000);
  fault.applied = read.Flag("applied");
  fault.reset = read.Flag("reset");
  const bool late =
      fault.action == FaultAction::kDelay || IsSlowServer(fault.action);
  const auto delay = read.Number("delayMs", 1, kLongestDelayMs);
  if (late && !delay) read.Complain("delayMs", "how long to wait");
  fault.delay = std::chrono::milliseconds(delay.value_or(0));
  const auto status = read.Number("status", 400, 599);
  if (fault.action == FaultAction::kFail && !status) {
    read.Complain("status", "what to answer, 400 to 599");
  }
  fault.status = static_cast<int>(status.value_or(500));
  if (const auto after = read.Number("retryAfterSeconds", 0, 86'400)) {
    fault.retry_after_seconds = static_cast<int>(*after);
  }
  fault.steps =
      static_cast<std::size_t>(read.Number("steps", 1, 1'000'000).value_or(1));
  if (IsSlowServer(fault.action) && fault.applied) {
    read.Complain("applied", "delay, fail, close or silence beside it");
  }
  if (!match.Problem().empty()) {
    return std::unexpected("match." + match.Problem());
  }
  if (!read.Problem().empty()) return std::unexpected(read.Problem());
  return fault;
}

json Told(const Fault& fault) {
  const auto* const known =
      std::ranges::find(kActions, fault.action,
                        &std::pair<std::string_view, FaultAction>::second);
  json told{{"match",
             {{"verb", fault.match.verb},
              {"namespace", fault.match.name_space},
              {"name", fault.match.name}}},
            {"action", known->first},
            {"applied", fault.applied},
            {"strikes", fault.strikes}};
  if (fault.remaining) told["remaining"] = *fault.remaining;
  return told;
}

// Admission looks at writes alone, and a watch is served without the storage.
bool Strikes(FaultAction action, const std::string& verb) {
  if (action == FaultAction::kFreezeWatch ||
      action == FaultAction::kMuteWatch) {
    return false;
  }
  if (!IsSlowServer(action)) return true;
  const bool read = verb == "get" || verb == "list";
  return verb != "watch" && (!read || action == FaultAction::kSlowStorage);
}

http::Reply Json(int code, const json& body) {
  return JsonReply(code, http::JsonText(body));
}

}  // namespace

bool FaultTarget::Covers(const FaultTarget& other) const {
  return (verb.empty() || verb == other.verb) &&
         (name_space.empty() || name_space == other.name_space) &&
         (name.empty() || name == other.name);
}

http::Reply Faults::Handle(const http::Request& request) {
  if (request.method == "GET") {
    json list = json::array();
    for (const Fault& fault : faults_) list.push_back(Told(fault));
    return Json(200, {{"faults", list}});
  }
  if (request.method == "DELETE") {
    const std::size_t removed = faults_.size();
    faults_.clear();
    return Json(200, {{"removed", removed}});
  }
  if (request.method != "POST") {
    return Refusal(405, "MethodNotAllowed", "expected GET, POST or DELETE");
  }
  if (faults_.size() >= kMostFaults) {
    return Refusal(400, "BadRequest",
                   "at most 64 faults; DELETE /faults removes them");
  }
  const ApiResult<json> document = ReadObject(request.body);
  if (!document) return document.error();
  auto fault = ReadFault(*document);
  if (!fault) return Refusal(400, "BadRequest", "fault: " + fault.error());
  faults_.push_back(*std::move(fault));
  return Json(201, Told(faults_.back()));
}

std::optional<Fault> Faults::Take(const FaultTarget& target) {
  for (Fault& fault : faults_) {
    if (!Strikes(fault.action, target.verb) || fault.remaining == 0 ||
        !fault.match.Covers(target)) {
      continue;
    }
    ++fault.strikes;
    if (fault.remaining) --*fault.remaining;
    return fault;
  }
  return std::nullopt;
}

bool Faults::Frozen(const FaultTarget& watch) const {
  return std::ranges::any_of(faults_, [&](const Fault& fault) {
    return fault.action == FaultAction::kFreezeWatch &&
           fault.match.Covers(watch);
  });
}

std::optional<FaultTarget> Faults::TakeMute() {
  for (Fault& fault : faults_) {
    if (fault.action != FaultAction::kMuteWatch || fault.strikes != 0) continue;
    fault.strikes = 1;
    return fault.match;
  }
  return std::nullopt;
}

http::Reply FaultAnswer(const Fault& fault) {
  std::string_view reason = "InternalError";
  if (fault.status == 409) reason = "Conflict";
  if (fault.status == 429) reason = "TooManyRequests";
  if (fault.status == 503) reason = "ServiceUnavailable";
  if (fault.status == 504) reason = "Timeout";
  http::Reply response = Refusal(fault.status, reason, "injected by /faults");
  response.retry_after_seconds = fault.retry_after_seconds;
  return response;
}

}  // namespace tenure::api_server
