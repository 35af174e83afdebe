#include "sidecar/core/status/lease_status.h"

#include <algorithm>
#include <chrono>
#include <nlohmann/json.hpp>
#include <utility>

#include "sidecar/support/base/duration_text.h"
#include "sidecar/support/base/text.h"
#include "sidecar/support/http/json.h"

namespace tenure::status {
namespace {

using Json = nlohmann::ordered_json;  // written with its keys in our order
using Parsed = nlohmann::json;
using std::chrono::milliseconds;

// Upper limit for durations in a status document.
constexpr Duration kLongest = std::chrono::hours(24 * 366);

class Writer {
 public:
  explicit Writer(Json* object) : object_(*object) {}

  void State(const char* key, Certainty value) {
    object_[key] = CertaintyName(value);
  }
  void Text(const char* key, const std::string& value) { object_[key] = value; }
  void TextIfAny(const char* key, const std::string& value) {
    if (!value.empty()) Text(key, value);
  }
  void TextsIfAny(const char* key, const std::vector<std::string>& values) {
    if (!values.empty()) object_[key] = values;
  }
  void Flag(const char* key, bool value) { object_[key] = value; }
  void FlagIfSet(const char* key, bool value) {
    if (value) Flag(key, value);
  }
  void Count(const char* key, std::int64_t value) { object_[key] = value; }
  // As text: many languages read numbers as doubles.
  void GenerationIfAny(const char* key, std::int64_t value) {
    if (value > 0) object_[key] = std::to_string(value);
  }
  // Rounded down: a reader must not believe it has more.
  void Ms(const char* key, Duration value) { object_[key] = WholeMs(value); }
  void MsIfAny(const char* key, const std::optional<Duration>& value) {
    if (value) Ms(key, *value);
  }
  void SignedMs(const char* key, Duration value) { Ms(key, value); }
  void FineMs(const char* key, Duration value) {
    const auto us = std::chrono::floor<std::chrono::microseconds>(value);
    object_[key] = static_cast<double>(us.count()) / 1000.0;
  }
  template <typename Visit>
  void Part(const char* key, const Visit& visit, bool any = true) {
    if (!any) return;
    Json part = Json::object();
    Writer inner(&part);
    visit(inner);
    object_[key] = std::move(part);
  }
  template <typename Item, typename Visit>
  void Parts(const char* key, const std::vector<Item>& items,
             const Visit& visit) {
    Json& list = object_[key] = Json::array();
    for (const Item& item : items) {
      Writer inner(&list.emplace_back(Json::object()));
      visit(inner, item);
    }
  }

 private:
  Json& object_;
};

// What is missing, or of another type, leaves the value as it is.
class Reader {
 public:
  explicit Reader(const Parsed& object) : object_(object) {}

  // Whether there was a state, and one that is known.
  bool has_state() const { return has_state_; }

  void State(const char* key, Certainty& value) {
    std::string name;
    Text(key, name);
    for (const Certainty one :
         {Certainty::kHeld, Certainty::kStandby, Certainty::kUncertain}) {
      if (name != CertaintyName(one)) continue;
      value = one;
      has_state_ = true;
    }
  }
  void Text(const char* key, std::string& value) {
    const Parsed* const found = Find(key);
    if (found != nullptr && found->is_string()) value = *found;
  }
  void TextIfAny(const char* key, std::string& value) { Text(key, value); }
  void TextsIfAny(const char* key, std::vector<std::string>& values) {
    const Parsed* const found = Find(key);
    if (found == nullptr || !found->is_array()) return;
    for (const Parsed& one : *found) {
      if (one.is_string()) values.push_back(one);
    }
  }
  void Flag(const char* key, bool& value) {
    const Parsed* const found = Find(key);
    if (found != nullptr && found->is_boolean()) value = *found;
  }
  void FlagIfSet(const char* key, bool& value) { Flag(key, value); }
  void Count(const char* key, std::int64_t& value) {
    const Parsed* const found = Find(key);
    if (found != nullptr && found->is_number_integer()) value = *found;
  }
  void GenerationIfAny(const char* key, std::int64_t& value) {
    std::string text;
    Text(key, text);
    const auto number = ReadNumber<std::int64_t>(text);
    if (number && *number > 0) value = *number;
  }
  void SignedMs(const char* key, Duration& value) {
    const Parsed* const found = Find(key);
    if (found == nullptr || !found->is_number()) return;
    constexpr double kMost =
        std::chrono::duration<double, std::milli>(kLongest).count();
    const std::chrono::duration<double, std::milli> ms{
        std::clamp(found->get<double>(), -kMost, kMost)};
    value = std::chrono::round<std::chrono::microseconds>(ms);
  }
  void Ms(const char* key, Duration& value) {
    SignedMs(key, value);
    value = std::max(value, Duration{0});
  }
  void MsIfAny(const char* key, std::optional<Duration>& value) {
    if (Find(key) != nullptr) Ms(key, value.emplace(0));
  }
  void FineMs(const char* key, Duration& value) { Ms(key, value); }
  template <typename Visit>
  void Part(const char* key, const Visit& visit, bool /*any*/ = true) {
    const Parsed* const found = Find(key);
    if (found == nullptr || !found->is_object()) return;
    Reader inner(*found);
    visit(inner);
  }
  template <typename Item, typename Visit>
  void Parts(const char* key, std::vector<Item>& items, const Visit& visit) {
    const Parsed* const found = Find(key);
    if (found == nullptr || !found->is_array()) return;
    for (const Parsed& one : *found) {
      Reader inner(one);
      if (one.is_object()) visit(inner, items.emplace_back());
    }
  }

 private:
  const Parsed* Find(const char* key) const {
    const auto found = object_.find(key);
    return found == object_.end() ? nullptr : &*found;
  }

  const Parsed& object_;
  bool has_state_ = false;
};

// The fields, in their order, once for both directions.
template <typename Fields, typename Status>
void VisitAuthority(Fields& fields, Status& status) {
  fields.State("certainty", status.certainty);
  fields.TextIfAny("reason", status.reason);
  fields.GenerationIfAny("generation", status.generation);
  fields.Part("remainingMs", [&](auto& part) {
    part.Ms("toRenewBy", status.to_renew_by);
    part.Ms("toValidUntil", status.to_valid_until);
  });
  fields.Flag("draining", status.draining);
  fields.Count("workRunning", status.work_running);
  fields.TextsIfAny("runsUnderWay", status.runs_under_way);
  fields.TextsIfAny("runs", status.runs);
  fields.Part(
      "lastRun",
      [&](auto& part) {
        part.Text("id", status.last_run.id);
        part.Text("order", status.last_run.order);
      },
      status.last_run != LastRun{});
}

template <typename Fields, typename Status>
void VisitObserved(Fields& fields, Status& status) {
  fields.Text("holder", status.holder);
  fields.GenerationIfAny("holderGeneration", status.holder_generation);
  fields.TextIfAny("holderSince", status.holder_since);
  fields.MsIfAny("holderSilentMs", status.holder_silent);
  fields.TextIfAny("holderActivity", status.holder_activity);
  fields.TextIfAny("refusal", status.refusal);
  fields.TextIfAny("refusalReason", status.refusal_reason);
  fields.TextsIfAny("warningReasons", status.warning_reasons);
  fields.TextIfAny("warning", status.warning);
  fields.TextIfAny("wantedBy", status.wanted_by);
  fields.TextIfAny("serverError", status.server_error);
  fields.MsIfAny("serverSilentMs", status.server_silent);
  fields.TextIfAny("renewalError", status.renewal_error);
}

template <typename Fields, typename Status>
void VisitTimes(Fields& fields, Status& status) {
  fields.Part("durationsMs", [&](auto& part) {
    part.Ms("lease", status.lease_duration);
    part.Ms("renewDeadline", status.renew_deadline);
    part.Ms("renewInterval", status.renew_interval);
    part.Ms("tryLimit", status.try_limit);
    part.Ms("takeOver", status.take_over);
  });
  fields.TextIfAny("lastRenewal", status.last_renewal);
  fields.Count("renewals", status.renewals);
  fields.Part("roundTripMs", [&](auto& part) {
    part.FineMs("last", status.round_trip_last);
    part.FineMs("p99", status.round_trip_p99);
  });
  fields.SignedMs("marginMs", status.margin);
}

template <typename Fields, typename Facts>
void VisitRollout(Fields& fields, Facts& rollout) {
  fields.Text("revision", rollout.revision);
  fields.Text("state", rollout.state);
  fields.Parts("failed", rollout.failed, [](auto& part, auto& failure) {
    part.Text("revision", failure.revision);
    part.Text("pod", failure.pod);
    part.FlagIfSet("copy", failure.copy);
  });
}

template <typename Fields, typename Status>
void VisitAll(Fields& fields, Status& status) {
  fields.Text("lease", status.lease);
  fields.FlagIfSet("slot", status.slot);
  fields.Text("namespace", status.name_space);
  fields.Text("identity", status.identity);
  VisitAuthority(fields, status);
  fields.TextsIfAny("attempts", status.attempts);
  fields.Part(
      "revision",
      [&](auto& part) {
        part.Text("name", status.revision.name);
        part.Text("state", status.revision.state);
        part.Flag("ready", status.revision.ready);
        part.TextIfAny("stop", status.revision.stop);
        part.FlagIfSet("unready", status.revision.unready);
        part.FlagIfSet("restart", status.revision.restart);
      },
      !status.revision.name.empty());
  fields.Part(
      "rollout", [&](auto& part) { VisitRollout(part, status.rollout); },
      status.rollout != Rollout{});
  VisitObserved(fields, status);
  VisitTimes(fields, status);
}

Json Document(const LeaseStatus& status) {
  Json document;
  Writer fields(&document);
  VisitAll(fields, status);
  return document;
}

std::optional<LeaseStatus> ReadDocument(const Parsed& document) {
  if (!document.is_object()) return std::nullopt;
  LeaseStatus status;
  Reader fields(document);
  VisitAll(fields, status);
  const bool held = status.certainty == Certainty::kHeld;
  if (!fields.has_state() || (held && status.generation == 0)) {
    return std::nullopt;
  }
  return status;
}

std::unexpected<Error> NoStatus(const char* expected) {
  return Fail(ErrorCode::kInvalidArgument,
              std::string("the answer is not the status of ") + expected +
                  "; is this a sidecar?");
}

}  // namespace

std::string StatusJson(const LeaseStatus& status) {
  return http::OrderedJsonText(Document(status));
}

std::string StatusListJson(std::span<const LeaseStatus> leases) {
  Json list = Json::array();
  for (const LeaseStatus& status : leases) list.push_back(Document(status));
  return http::OrderedJsonText(Json{{"leases", std::move(list)}});
}

std::string AuthorityJson(const LeaseStatus& status) {
  Json document;
  Writer fields(&document);
  fields.Text("lease", status.lease);
  VisitAuthority(fields, status);
  return http::OrderedJsonText(document);
}

std::string RolloutJson(const Rollout& rollout) {
  Json document;
  Writer fields(&document);
  VisitRollout(fields, rollout);
  return http::OrderedJsonText(document);
}

Result<LeaseStatus> ReadStatus(std::string_view json, const Instant& asked) {
  std::optional<LeaseStatus> status = ReadDocument(http::JsonOrNull(json));
  if (!status) return NoStatus("a lease");
  status->asked = asked;
  return *std::move(status);
}

Result<StatusAnswer> ReadStatusAnswer(std::string_view json) {
  const Parsed document = http::JsonOrNull(json);
  StatusAnswer answer;
  answer.listed = document.is_object() && document.contains("leases") &&
                  document.at("leases").is_array();
  for (const Parsed& one :
       answer.listed ? document.at("leases") : Parsed::array({document})) {
    std::optional<LeaseStatus> status = ReadDocument(one);
    if (!status) return NoStatus("leases");
    answer.leases.push_back(*std::move(status));
  }
  if (answer.leases.empty()) return NoStatus("leases");
  return answer;
}

void Age(Duration since_asked, LeaseStatus* status) {
  const Duration elapsed = std::clamp(since_asked, Duration{0}, kLongest);
  for (Duration* const left : {&status->to_renew_by, &status->to_valid_until}) {
    *left = std::max(std::chrono::floor<milliseconds>(*left - elapsed),
                     milliseconds(0));
  }
  if (status->holder_silent) *status->holder_silent += elapsed;
  if (status->server_silent) *status->server_silent += elapsed;
  // S1: the answer was computed after the question, so it is certain only until
  // this time has passed since then.
  if (status->certainty == Certainty::kHeld &&
      status->to_renew_by == Duration{0}) {
    status->certainty = Certainty::kUncertain;
    status->reason = "renewBy";
    status->generation = 0;
  }
}

}  // namespace tenure::status
