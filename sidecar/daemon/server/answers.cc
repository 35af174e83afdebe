#include "sidecar/daemon/server/answers.h"

#include <array>
#include <charconv>
#include <chrono>
#include <format>
#include <utility>

#include "sidecar/core/status/holder_text.h"
#include "sidecar/core/status/lease_status.h"
#include "sidecar/core/status/reason_text.h"
#include "sidecar/daemon/server/decision.h"
#include "sidecar/daemon/server/documents.h"

namespace tenure::server {
namespace {

int StatusOf(Certainty certainty) {
  switch (certainty) {
    case Certainty::kHeld:
      return 200;
    case Certainty::kStandby:
      return 409;
    case Certainty::kUncertain:
      return 503;
  }
  return 503;
}

std::string Why(const CertaintyAnswer& answer) {
  std::string text = CertaintyName(answer.certainty);
  if (*answer.reason != '\0') {
    text += " (";
    text += answer.reason;
    text += ')';
  }
  return text;
}

// One line: why there is no generation to give.
std::string NotHeld(const BoardView& view, const LeaseView& lease,
                    const CertaintyAnswer& answer) {
  const std::string reasons = status::WhyNotHeld(LeaseStatusOf(view, lease));
  return Why(answer) + (reasons.empty() ? "" : ": " + reasons);
}

void SetJson(std::string document, http::Reply* reply) {
  reply->type = http::ContentType::kJson;
  reply->body = std::move(document);
  reply->body += '\n';
}

// The positive answer to a probe: one word.
void SetYes(const Call& call, const std::string& word, http::Reply* reply) {
  if (call.json) {
    SetJson("{\"" + word + "\":true}", reply);
  } else {
    reply->body = word + "\n";
  }
}

void SetDecimal(std::int64_t generation, http::Reply* reply) {
  std::array<char, 24> digits{};
  const auto end =
      std::to_chars(digits.data(), digits.data() + digits.size(), generation);
  reply->body.assign(digits.data(), end.ptr);
  reply->body += '\n';
}

void AnswerGeneration(const Call& call, const BoardView& view,
                      http::Reply* reply) {
  const LeaseView& lease = view.leases.front();
  const CertaintyAnswer answer = CertaintyAt(*lease.snapshot, view.now);
  const int status = StatusOf(answer.certainty);
  if (call.json) {
    SetJson(StatusJson(view, lease), reply);
    reply->status = status;
  } else if (answer.certainty == Certainty::kHeld) {
    SetDecimal(answer.generation, reply);
  } else {
    SetError(status, false, NotHeld(view, lease, answer), reply);
  }
}

std::string WhyUndecided(const BoardView& view) {
  const AuthoritySnapshot& seen = *view.leases.front().snapshot;
  if (seen.holder_of_own_job && seen.holder != seen.identity)
    return "another pod of this Job holds the lease";
  return HolderIsInTransit(view) ? "the holder is starting or stopping"
                                 : "no live holder has been seen";
}

// A Job skips its run after a 409, so an undecided standby says "uncertain".
void AnswerUndecided(const Call& call, const BoardView& view,
                     http::Reply* reply) {
  status::LeaseStatus lease = LeaseStatusOf(view, view.leases.front());
  if (lease.certainty != Certainty::kStandby) {
    return AnswerGeneration(call, view, reply);
  }
  const std::string why = status::WhyNotHeld(lease);
  lease.certainty = Certainty::kUncertain;
  lease.reason = "unsettled";
  SetError(503, false,
           "uncertain (unsettled): " + WhyUndecided(view) + "; " + why, reply);
  if (call.json) SetJson(status::StatusJson(lease), reply);
}

void AnswerCheck(const Call& call, const BoardView& view, http::Reply* reply) {
  const LeaseView& lease = view.leases.front();
  const CertaintyAnswer answer = CertaintyAt(*lease.snapshot, view.now);
  if (answer.certainty == Certainty::kHeld &&
      answer.generation == call.generation) {
    if (call.json) {
      SetJson(StatusJson(view, lease), reply);
    } else {
      SetDecimal(answer.generation, reply);
    }
    return;
  }
  std::string text =
      "generation " + std::to_string(call.generation) + " is not held: ";
  if (answer.certainty == Certainty::kHeld) {
    text += "generation " + std::to_string(answer.generation) + " is";
    SetError(409, call.json, std::move(text), reply);
  } else {
    text += NotHeld(view, lease, answer);
    SetError(StatusOf(answer.certainty), call.json, std::move(text), reply);
  }
}

void AnswerLive(const Call& call, const BoardView& view, http::Reply* reply) {
  // The loop beats by itself, so liveness does not depend on the API server.
  const Duration age = LongestElapsed(view.last_beat, view.now.instant);
  if (age < kLivenessLimit) {
    SetYes(call, "alive", reply);
    return;
  }
  const auto seconds = std::chrono::floor<std::chrono::seconds>(age).count();
  SetError(503, call.json,
           "not alive: the loop made no progress for " +
               std::to_string(seconds) + " s",
           reply);
}

void AnswerStartup(const Call& call, const BoardView& view,
                   http::Reply* reply) {
  for (const LeaseView& lease : view.leases) {
    if (lease.snapshot->settled) continue;
    SetError(503, call.json,
             "not started: the first read of lease " + std::string(lease.name) +
                 " is not answered",
             reply);
    return;
  }
  SetYes(call, "started", reply);
}

bool IsReady(ReadinessPolicy policy, const AuthoritySnapshot& snapshot,
             const CertaintyAnswer& answer) {
  if (snapshot.draining) return false;
  if (policy == ReadinessPolicy::kHolder) {
    return answer.certainty == Certainty::kHeld;
  }
  const bool silent = std::string_view(answer.reason) == "silence";
  return answer.certainty != Certainty::kUncertain && snapshot.can_take_part &&
         !(silent && policy == ReadinessPolicy::kConnected);
}

// Why a lease does not make the pod ready; empty if it does.
std::string NotReady(const BoardView& view, const LeaseView& lease) {
  const AuthoritySnapshot& snapshot = *lease.snapshot;
  const CertaintyAnswer answer = CertaintyAt(snapshot, view.now);
  if (IsReady(view.readiness, snapshot, answer)) return {};
  const std::string cause = snapshot.refusal.empty()
                                ? status::WhyUncertain(answer.reason)
                                : snapshot.refusal;
  return "lease " + std::string(lease.name) + " is " + Why(answer) +
         (snapshot.draining ? ", draining" : "") +
         (cause.empty() ? "" : ": " + cause);
}

void AnswerReady(const Call& call, const BoardView& view, http::Reply* reply) {
  // A pod holds at most one of several slots, so one is enough.
  const bool any_is_enough = view.readiness == ReadinessPolicy::kHolder &&
                             view.lease_set == LeaseSetPolicy::kAny;
  std::size_t ready = 0;
  std::string why;
  for (const LeaseView& lease : view.leases) {
    const std::string reason = NotReady(view, lease);
    if (reason.empty()) {
      ++ready;
    } else {
      why += (why.empty() ? "" : "; ") + reason;
    }
  }
  const bool enough =
      ready == view.leases.size() || (any_is_enough && ready > 0);
  if (!view.displaced.empty()) {
    why += (why.empty() ? "" : "; ") + view.displaced;
  }
  if (enough && view.displaced.empty()) {
    SetYes(call, "ready", reply);
  } else {
    SetError(503, call.json, "not ready: " + why, reply);
  }
}

void AnswerEmbedded(const BoardView& view, http::Reply* reply) {
  if (view.embedded_port == 0) {
    return SetError(404, true, "this sidecar runs without --embedded", reply);
  }
  // The name of a namespace needs no escaping.
  SetJson(std::format(R"({{"port":{},"namespace":"{}"}})", view.embedded_port,
                      view.name_space),
          reply);
}

int StatusOf(ErrorCode code) {
  if (code == ErrorCode::kInvalidArgument) return 400;
  return code == ErrorCode::kConflict ? 409 : 503;
}

}  // namespace

void Answer(const Call& call, const BoardView& view, http::Reply* reply) {
  switch (call.route) {
    case Route::kStatus:
      SetJson(call.lease.has_value() ? StatusJson(view, view.leases.front())
                                     : AllStatusJson(view),
              reply);
      return;
    case Route::kGeneration:
      if (view.undecided) return AnswerUndecided(call, view, reply);
      return AnswerGeneration(call, view, reply);
    case Route::kCheck:
      return AnswerCheck(call, view, reply);
    case Route::kWatch:
      reply->type = http::ContentType::kEventStream;
      reply->framing = http::Framing::kUntilClosed;
      return;
    case Route::kStopping:
      return SetYes(call, "stopping", reply);
    case Route::kEmbedded:
      return AnswerEmbedded(view, reply);
    case Route::kStartup:
      return AnswerStartup(call, view, reply);
    case Route::kDecided:
      if (!view.undecided) return SetYes(call, "decided", reply);
      return SetError(503, call.json, "not decided: " + WhyUndecided(view),
                      reply);
    case Route::kLive:
      return AnswerLive(call, view, reply);
    case Route::kReady:
      return AnswerReady(call, view, reply);
    case Route::kTerm:
    case Route::kGrant:
    case Route::kUnlock:
    case Route::kLock:
    case Route::kOnce:
    case Route::kSchedule:
    case Route::kHold:
    case Route::kResult:
    case Route::kJoin:
    case Route::kShards:
    case Route::kLocks:
    case Route::kWork:
    case Route::kDone:
    case Route::kRelease:
    case Route::kRun:
    case Route::kFloor:
    case Route::kMetrics:
      break;
  }
  SetError(500, call.json, "internal error: this route has no handler", reply);
}

void AnswerFromLoop(const Call& call, const BoardView& view,
                    const ControlReply& said, http::Reply* reply) {
  if (said.error.has_value()) {
    SetError(StatusOf(said.error->code), call.json, said.error->message, reply);
    return;
  }
  if (call.route == Route::kCheck) return Answer(call, view, reply);
  const LeaseView& lease = view.leases.front();
  if (call.route == Route::kWork) {
    AnswerCheck(call, view, reply);
    if (reply->status != 200) return;
  }
  SetJson(status::AuthorityJson(LeaseStatusOf(view, lease)), reply);
}

void AppendEvent(const BoardView& view, std::string* out) {
  out->append("event: status\ndata: ");
  out->append(StatusJson(view, view.leases.front()));
  out->append("\n\n");
}

Duration UntilChange(const AuthoritySnapshot& snapshot, const Moment& now) {
  const CertaintyAnswer answer = CertaintyAt(snapshot, now);
  if (answer.until_renew_by > Duration{0}) return answer.until_renew_by;
  if (answer.until_valid_until > Duration{0}) return answer.until_valid_until;
  const Duration silent = LongestElapsed(snapshot.server_seen, now.instant);
  if (answer.certainty == Certainty::kStandby &&
      silent < snapshot.silence_limit) {
    return snapshot.silence_limit - silent;
  }
  return Duration::max();
}

}  // namespace tenure::server
