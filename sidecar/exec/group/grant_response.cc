#include "sidecar/exec/group/grant_response.h"

#include <algorithm>
#include <chrono>
#include <nlohmann/json.hpp>
#include <utility>

#include "sidecar/core/status/error_json.h"
#include "sidecar/support/base/rfc3339.h"
#include "sidecar/support/base/text.h"
#include "sidecar/support/http/json.h"

namespace tenure::exec {
namespace {

using Json = nlohmann::json;

constexpr std::uint64_t kLongestMs = std::uint64_t{366} * 24 * 3600 * 1000;
constexpr std::size_t kLongestText = 2000;

std::optional<Duration> MsMember(const Json& object, std::string_view key) {
  const Json& value = http::Member(object, key);
  if (!value.is_number_unsigned()) return std::nullopt;
  return std::chrono::milliseconds(
      std::min(value.get<std::uint64_t>(), kLongestMs));
}

bool FlagMember(const Json& object, std::string_view key) {
  const Json& value = http::Member(object, key);
  return value.is_boolean() && value.get<bool>();
}

std::optional<Grant> ReadGrant(const Json& object) {
  Grant grant;
  grant.id = http::TextMember(object, "grant");
  grant.generation =
      ReadNumber<std::int64_t>(http::TextMember(object, "generation"))
          .value_or(0);
  grant.holder = http::TextMember(object, "holder");
  grant.draining = FlagMember(object, "draining");
  if (grant.id.empty() || grant.generation <= 0) return std::nullopt;
  return grant;
}

bool ReadShards(const Json& list, std::vector<Grant>* shards) {
  // The grant of a single shard has the count under the same key.
  if (!list.is_array()) return true;
  for (const Json& one : list) {
    std::optional<Grant> grant = ReadGrant(one);
    const Json& number = http::Member(one, "shard");
    if (!grant || !number.is_number_unsigned() ||
        number.get<std::uint64_t>() >= kMostShards) {
      return false;
    }
    grant->shard = number.get<int>();
    shards->push_back(*std::move(grant));
  }
  return true;
}

bool ReadSuccess(const Json& document, Duration elapsed,
                 GrantResponse* response) {
  std::optional<Grant> grant = ReadGrant(document);
  const Json& remaining = http::Member(document, "remainingMs");
  const auto renew_by = MsMember(remaining, "toRenewBy");
  const auto valid_until = MsMember(remaining, "toValidUntil");
  if (!grant || !renew_by || !valid_until) return false;
  const Duration waited =
      std::min(MsMember(document, "waitedMs").value_or(Duration{0}), elapsed);
  response->grant = *std::move(grant);
  response->group = http::TextMember(document, "group");
  response->name_space = http::TextMember(document, "namespace");
  response->to_renew_by = waited + std::min(*renew_by, *valid_until);
  response->to_valid_until = waited + *valid_until;
  response->spare = FlagMember(document, "spare");
  response->lease_duration =
      MsMember(document, "leaseDurationMs").value_or(Duration{0});
  response->trial_timeout = MsMember(document, "trialTimeoutMs");
  response->trial = WorkerTrialNamed(http::TextMember(document, "trial"));
  response->revision_proven = FlagMember(document, "revisionProven");
  response->scheduled_time = http::TextMember(document, "scheduledTime");
  response->last_success = http::TextMember(document, "lastSuccess");
  const Json& attempt = http::Member(document, "attempt");
  if (attempt.is_number_unsigned()) {
    response->attempt = attempt.get<std::uint64_t>();
  }
  return ReadShards(http::Member(document, "shards"), &response->shards);
}

// Without a leading "run ID ...: ", which our own message says already.
std::string CauseIn(const std::string& error, const std::string& id) {
  const std::size_t colon = error.find(": ");
  return error.starts_with("run " + id + " ") && colon != std::string::npos
             ? error.substr(colon + 2)
             : error;
}

}  // namespace

GrantResponse ReadGrantResponse(int status, std::string_view body,
                                const Instant& asked, Duration elapsed) {
  const Json document = http::JsonOrNull(body);
  GrantResponse response;
  response.asked = asked;
  response.status = status;
  if (status == 200) {
    response.recorded = FlagMember(document, "recorded");
    if (ReadSuccess(document, elapsed, &response)) return response;
    response.status = 0;
    response.error = "the sidecar's response is not a valid grant";
    return response;
  }
  response.error = OneLine(status::ReadError(body), kLongestText);
  response.reason = http::TextMember(document, "reason");
  response.recording = FlagMember(document, "recording");
  response.proof = MsMember(document, "proofMs");
  response.holder = OneLine(http::TextMember(document, "holder"), kLongestText);
  response.holder_silent = MsMember(document, "holderSilentMs");
  response.caller_silent = MsMember(document, "callerSilentMs");
  response.lapse = MsMember(document, "lapseMs");
  response.watched = FlagMember(document, "watched");
  response.kept = FlagMember(document, "kept");
  if (const auto end =
          ParseMicroTime(http::TextMember(document, "keptUntil"))) {
    response.kept_until = *end;
  }
  response.provisional = MsMember(document, "provisionalMs");
  return response;
}

RunOutcome OutcomeOfUnlock(const std::string& id,
                           const GrantResponse& response) {
  if (response.recorded) return {};
  const std::string cause = CauseIn(response.error, id);
  return response.reason == "repeated" ? Repeated(id, cause)
                                       : Unrecorded(id, cause);
}

}  // namespace tenure::exec
