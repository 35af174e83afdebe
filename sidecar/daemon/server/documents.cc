#include "sidecar/daemon/server/documents.h"

#include <algorithm>
#include <chrono>
#include <nlohmann/json.hpp>
#include <vector>

#include "sidecar/core/authority/last_run.h"
#include "sidecar/core/status/lease_status.h"
#include "sidecar/support/base/rfc3339.h"
#include "sidecar/support/base/text.h"
#include "sidecar/support/http/json.h"

namespace tenure::server {
namespace {

// How long ago `then` was; nothing if it never was.
std::optional<Duration> Since(const Instant& then, const Moment& now) {
  if (then == Instant{}) return std::nullopt;
  return LongestElapsed(then, now.instant);
}

std::string Wish(std::string_view key) {
  return "expected a JSON object like {\"" + std::string(key) +
         "\":\"123\"}, found ";
}

// What keeps this sidecar from taking the lease, as a sentence and as one word;
// both are empty if nothing does.
struct Obstacle {
  std::string text;
  std::string_view reason;
};

Obstacle ObstacleOf(const LeaseView& lease) {
  const AuthoritySnapshot& snapshot = *lease.snapshot;
  if (!snapshot.refusal.empty() || lease.comes_after.empty()) {
    return Obstacle{snapshot.refusal, snapshot.refusal_reason};
  }
  return Obstacle{"lease " + std::string(lease.comes_after) +
                      " has to be held first, as leases are taken in sorted "
                      "order",
                  "order"};
}

}  // namespace

status::LeaseStatus LeaseStatusOf(const BoardView& view,
                                  const LeaseView& lease) {
  const AuthoritySnapshot& snapshot = *lease.snapshot;
  const CertaintyAnswer answer = CertaintyAt(snapshot, view.now);
  status::LeaseStatus status;
  status.lease = lease.name;
  status.slot = view.lease_set == LeaseSetPolicy::kAny;
  status.name_space = view.name_space;
  status.identity = snapshot.identity;
  status.certainty = answer.certainty;
  status.reason = answer.reason;
  status.generation = answer.generation;
  status.to_renew_by = std::min(answer.until_renew_by, view.validity);
  status.to_valid_until = std::min(answer.until_valid_until, view.validity);
  status.draining = snapshot.draining;
  status.work_running = snapshot.work_running;
  status.runs_under_way = snapshot.runs_under_way;
  status.revision = snapshot.revision;
  status.rollout = snapshot.rollout;
  status.runs = snapshot.runs;
  status.last_run = LastRunOf(snapshot.runs);
  status.attempts = Split(snapshot.attempts, '\n');
  status.holder = snapshot.holder;
  status.holder_generation = snapshot.holder_generation;
  status.holder_silent = Since(snapshot.holder_alive_at, view.now);
  if (snapshot.holder_since && !snapshot.holder.empty()) {
    status.holder_since = FormatMicroTime(*snapshot.holder_since);
  }
  const Obstacle obstacle = ObstacleOf(lease);
  status.refusal = obstacle.text;
  status.refusal_reason = obstacle.reason;
  for (const Warning& warning : snapshot.warnings) {
    status.warning_reasons.emplace_back(warning.reason);
    status.warning += (status.warning.empty() ? "" : "; ") + warning.message;
  }
  status.holder_activity = snapshot.holder_activity;
  status.wanted_by = snapshot.wanted_by;
  status.server_error = snapshot.server_error;
  status.renewal_error = snapshot.renewal_error;
  status.server_silent = Since(snapshot.server_seen, view.now);
  status.lease_duration = std::chrono::seconds(snapshot.lease_duration_seconds);
  status.renew_deadline = snapshot.renew_deadline;
  status.renew_interval = snapshot.renew_interval;
  status.try_limit = snapshot.try_limit;
  status.take_over = snapshot.take_over_wait;
  if (snapshot.last_renewal != WallTime{}) {
    status.last_renewal = FormatMicroTime(snapshot.last_renewal);
  }
  status.renewals = snapshot.renewals;
  status.round_trip_last = snapshot.round_trip_last;
  status.round_trip_p99 = snapshot.round_trip_p99;
  status.margin = snapshot.margin;
  return status;
}

std::string StatusJson(const BoardView& view, const LeaseView& lease) {
  return status::StatusJson(LeaseStatusOf(view, lease));
}

std::string AllStatusJson(const BoardView& view) {
  std::vector<status::LeaseStatus> leases;
  leases.reserve(view.leases.size());
  for (const LeaseView& lease : view.leases) {
    leases.push_back(LeaseStatusOf(view, lease));
  }
  return status::StatusListJson(leases);
}

Result<std::optional<std::string>> OptionalBodyField(std::string_view body,
                                                     std::string_view key) {
  const std::string wish = Wish(key);
  const nlohmann::json json = http::JsonOrNull(body);
  if (!json.is_object()) {
    return Fail(ErrorCode::kInvalidArgument, wish + "something else");
  }
  const auto field = json.find(key);
  if (field == json.end()) return std::nullopt;
  if (field->is_string()) return field->get<std::string>();
  if (field->is_number_integer()) return http::JsonText(*field);
  return Fail(ErrorCode::kInvalidArgument,
              wish + std::string(key) + " of another type");
}

Result<std::string> BodyField(std::string_view body, std::string_view key) {
  Result<std::optional<std::string>> field = OptionalBodyField(body, key);
  if (!field) return std::unexpected(field.error());
  if (field->has_value()) return **std::move(field);
  return Fail(ErrorCode::kInvalidArgument,
              Wish(key) + "no " + std::string(key) + " in it");
}

}  // namespace tenure::server
