#include "sidecar/daemon/server/route_parameters.h"

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <utility>

#include "sidecar/core/authority/kernel/generation.h"
#include "sidecar/core/authority/run_id.h"
#include "sidecar/core/status/error_json.h"
#include "sidecar/core/status/lease_status.h"
#include "sidecar/daemon/server/documents.h"
#include "sidecar/daemon/server/grant_parameters.h"
#include "sidecar/support/base/text.h"
#include "sidecar/support/http/query.h"

namespace tenure::server {
namespace {

std::expected<std::optional<std::size_t>, http::Reply> FindLease(
    Route route, Surface surface, std::string_view query, bool json,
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
    auto refusal = Refuse(404, json, text);
    // The reason tells this apart from a listener without the route.
    if (route == Route::kTerm) {
      refusal.error().body = status::ErrorJson(text, "lease") + '\n';
    } else if (json && leases.empty() && surface == Surface::kControl) {
      refusal.error().body =
          status::ErrorJson(text, status::kOnlyGroupReason) + '\n';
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
  if (!text) return Refuse(400, json, text.error().message);
  if (!request.body.empty() && route != Route::kCheck) {
    if (text->has_value()) {
      return Refuse(400, json,
                    std::string("expected ") + key +
                        " in the query or in the body, found both");
    }
    Result<std::string> field = BodyField(request.body, key);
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

template <typename T>
Reading Store(Result<T> value, const ParameterSource& source, T* member) {
  if (!value) return Refuse(400, source.json, value.error().message);
  *member = *std::move(value);
  return {};
}

Reading Checked(const Result<void>& ok, const ParameterSource& source,
                const char* prefix = "") {
  if (ok) return {};
  return Refuse(400, source.json, prefix + ok.error().message);
}

Reading ReadLeaseName(const ParameterSource& source, Call* call) {
  auto lease = FindLease(call->route, call->surface, source.query, source.json,
                         source.leases, source.slot);
  if (!lease) return std::unexpected(std::move(lease.error()));
  call->lease = *lease;
  return {};
}

Reading ReadGenerationOrFloor(const ParameterSource& source, Call* call) {
  auto number =
      FindNumber(call->route, source.request, source.query, source.json);
  if (!number) return std::unexpected(std::move(number.error()));
  call->generation = *number;
  return {};
}

Reading ReadFresh(const ParameterSource& source, Call* call) {
  Reading read =
      Store(http::QueryFlag(source.query, "fresh"), source, &call->fresh);
  if (call->fresh) call->answerer = Answerer::kLoop;
  return read;
}

Reading ReadAlone(const ParameterSource& source, Call* call) {
  return Store(http::QueryFlag(source.query, "alone"), source, &call->alone);
}

Reading ReadFailed(const ParameterSource& source, Call* call) {
  return Store(http::QueryFlag(source.query, "failed"), source, &call->failed);
}

Reading ReadAgain(const ParameterSource& source, Call* call) {
  return Store(http::QueryFlag(source.query, "again"), source, &call->again);
}

Reading ReadCodeOfWork(const ParameterSource& source, Call* call) {
  std::optional<std::string> text;
  Reading read = Store(http::QueryValue(source.query, "code"), source, &text);
  if (!read) return read;
  const auto code =
      ReadNumber<std::uint8_t>(text.value_or(call->failed ? "1" : "0"));
  if (!code) {
    return Refuse(
        400, source.json,
        "code: expected an exit code from 0 to 255, found something else");
  }
  call->code = *code;
  return {};
}

template <bool kRequired>
Reading ReadRunId(const ParameterSource& source, Call* call) {
  Reading read = Store(FindRunText(source.request, source.query, "run"), source,
                       &call->run.id);
  if (!read || (!kRequired && call->run.id.empty())) return read;
  return Checked(CheckRunId(call->run.id), source);
}

Reading ReadBy(const ParameterSource& source, Call* call) {
  Reading read = Store(FindRunText(source.request, source.query, "by"), source,
                       &call->run.by);
  if (!read || (call->run.id.empty() && call->run.by.empty())) return read;
  return Checked(CheckRunId(call->run.by), source,
                 "by, the name of the work's supervisor: ");
}

Reading ReadWaitsFor(const ParameterSource& source, Call* call) {
  Reading read = Store(FindRunText(source.request, source.query, "waitsFor"),
                       source, &call->waits_for);
  if (!read || call->waits_for.empty()) return read;
  return Checked(CheckRunId(call->waits_for), source, "waitsFor: ");
}

Reading ReadUrgent(const ParameterSource& source, Call* call) {
  return Store(http::QueryFlag(source.query, "urgent"), source, &call->urgent);
}

Reading ReadHealthy(const ParameterSource& source, Call* call) {
  std::optional<std::string> text;
  Reading read =
      Store(http::QueryValue(source.query, "healthy"), source, &text);
  if (!text) return read;
  return Store(http::QueryFlag(source.query, "healthy"), source,
               &call->healthy.emplace());
}

Reading ReadStartLimit(const ParameterSource& source, Call* call) {
  return Checked(ReadDuration(source.query, "startLimit", &call->start_limit),
                 source);
}

template <GrantReader kRead>
Reading OfGrant(const ParameterSource& source, Call* call) {
  return Checked(kRead(source.query, &call->grant), source);
}

Reading ReadRunInTerm(const ParameterSource& source, Call* call) {
  Reading read = OfGrant<ReadRun>(source, call);
  if (!read || call->grant.run.empty() || call->surface == Surface::kControl) {
    return read;
  }
  return Refuse(403, true,
                "a run is recorded on the Lease, so it needs the control "
                "socket; in a pod, name the container in the annotation "
                "tenure.dev/control");
}

// A plain-text response cannot state its validity, so it has a fixed limit.
Result<Duration> ValidityOf(const http::Request& request, bool json) {
  const Duration most = json ? Duration::max() : status::kPlainValidity;
  const std::string_view text =
      request.CustomField("tenure-validity-ms").value_or("");
  if (text.empty()) return most;
  const auto ms = ReadNumber<std::int32_t>(text);
  if (ms && *ms > 0)
    return std::min<Duration>(most, std::chrono::milliseconds(*ms));
  return Fail(
      ErrorCode::kInvalidArgument,
      "Tenure-Validity-Ms: expected milliseconds from 1 to 2147483647, found " +
          Quoted(text));
}

// An application's query counts as demand for the lease. A person's query has
// Tenure-Look, and `tenure exec` names itself or watches on the control socket.
Reading ReadApplicationHeaders(const ParameterSource& source, Call* call) {
  const http::Request& request = source.request;
  if (request.CustomField("tenure-look") || !call->run.by.empty() ||
      (call->route == Route::kWatch && call->surface == Surface::kControl)) {
    return {};
  }
  call->application = true;
  call->work_generation =
      ReadNumber<std::int64_t>(request.CustomField("tenure-work").value_or(""))
          .value_or(0);
  return Store(ValidityOf(request, source.json), source, &call->validity);
}

bool HeaderIs(const ParameterSource& source, std::string_view name,
              std::string_view word) {
  const std::string_view value = source.request.CustomField(name).value_or("");
  return value.size() == word.size() && StartsWithIgnoringCase(value, word);
}

Reading ReadLapseHeader(const ParameterSource& source, Call* call) {
  if (HeaderIs(source, "tenure-lapse", "yes")) {
    call->grant.lapse = group::Lapse::kYes;
  } else if (HeaderIs(source, "tenure-lapse", "unconfirmed")) {
    call->grant.lapse = group::Lapse::kUntilQueried;
  }
  return {};
}

Reading ReadRunHeaders(const ParameterSource& source, Call* call) {
  call->grant.constant_key = HeaderIs(source, "tenure-key", "constant");
  return {};
}

// An error's text may have secrets, so only the type before it is kept.
Reading ReadErrorOfWork(const ParameterSource& source, Call* call) {
  Reading read = OfGrant<ReadErrorText>(source, call);
  if (HeaderIs(source, "tenure-error", "text")) return read;
  std::string& error = call->grant.error;
  error = error.substr(0, error.find(':'));
  const auto is_of_name = [](char one) {
    return IsDigit(one) || IsLowerCase(LowerCase(one)) ||
           std::string_view("_.$*").contains(one);
  };
  if (!std::ranges::all_of(error, is_of_name)) error.clear();
  return read;
}

Reading ReadWaitHeader(const ParameterSource& source, Call* call) {
  call->repeats = HeaderIs(source, "tenure-wait", "repeated");
  return {};
}

Reading ReadHoldHeader(const ParameterSource& source, Call* call) {
  call->grant.hold.needs_success = HeaderIs(source, "tenure-hold", "success");
  return {};
}

}  // namespace

const Parameter Parameters::kLease{"lease", ReadLeaseName};
const Parameter Parameters::kGeneration{"generation", ReadGenerationOrFloor};
const Parameter Parameters::kFloor{"floor", ReadGenerationOrFloor};
const Parameter Parameters::kFresh{"fresh", ReadFresh};
const Parameter Parameters::kAlone{"alone", ReadAlone};
const Parameter Parameters::kFailed{"failed", ReadFailed};
const Parameter Parameters::kExitCode{"code", ReadCodeOfWork};
const Parameter Parameters::kRunToRecord{"run", ReadRunId<true>};
const Parameter Parameters::kAgain{"again", ReadAgain};
// `tenure exec` also sends these two with its status requests, which shows that
// it is still running.
const Parameter Parameters::kRunOfWork{"run", ReadRunId<false>, true};
const Parameter Parameters::kBy{"by", ReadBy, true};
const Parameter Parameters::kWaitsFor{"waitsFor", ReadWaitsFor, true};
const Parameter Parameters::kUrgent{"urgent", ReadUrgent, true};
const Parameter Parameters::kHealthy{"healthy", ReadHealthy, true};
const Parameter Parameters::kStartLimit{"startLimit", ReadStartLimit, true};

const Parameter Parameters::kGrant{"grant", OfGrant<ReadRequiredGrant>};
const Parameter Parameters::kKey{"key", OfGrant<ReadRequiredKey>};
const Parameter Parameters::kShards{"shards", OfGrant<ReadRequiredShards>};
const Parameter Parameters::kRunByKey{"run", OfGrant<ReadRequiredRun>};
const Parameter Parameters::kRunInTerm{"run", ReadRunInTerm};
const Parameter Parameters::kCode{"code", OfGrant<ReadCode>};
const Parameter Parameters::kRequiredCode{"code", OfGrant<ReadRequiredCode>};
const Parameter Parameters::kAcquireWait{"wait", OfGrant<ReadAcquireWait>};
const Parameter Parameters::kQueryWait{"wait", OfGrant<ReadQueryWait>};
const Parameter Parameters::kHoldAtLeast{"holdAtLeast",
                                         OfGrant<ReadHoldAtLeast>};
const Parameter Parameters::kHoldAtMost{"holdAtMost", OfGrant<ReadHoldAtMost>};
const Parameter Parameters::kBind{"bind", OfGrant<ReadBind>};
const Parameter Parameters::kRelease{"release", OfGrant<ReadRelease>};
const Parameter Parameters::kJobOptions{
    "schedule, timeZone, startDeadline, retries, resumes, retryPause, "
    "maxRuntime, overdueAfter",
    OfGrant<ReadJobOptions>};
const Parameter Parameters::kErrorText{"error", ReadErrorOfWork};
const Parameter Parameters::kWithdraw{"withdraw", OfGrant<ReadWithdraw>};
const Parameter Parameters::kWorkerTrial{"trial", OfGrant<ReadWorkerTrial>};

const Parameter Parameters::kApplicationHeaders{"", ReadApplicationHeaders};
const Parameter Parameters::kLapseHeader{"", ReadLapseHeader};
const Parameter Parameters::kWaitHeader{"", ReadWaitHeader};
const Parameter Parameters::kHoldHeader{"", ReadHoldHeader};
const Parameter Parameters::kRunHeaders{"", ReadRunHeaders};

std::string Quoted(std::string_view text) {
  return '"' + std::string(text.substr(0, 100)) + '"';
}

}  // namespace tenure::server
