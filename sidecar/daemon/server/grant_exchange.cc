#include "sidecar/daemon/server/grant_exchange.h"

#include <algorithm>
#include <nlohmann/json.hpp>
#include <utility>

#include "sidecar/core/authority/run_id.h"
#include "sidecar/core/group/names.h"
#include "sidecar/core/status/error_json.h"
#include "sidecar/support/base/duration_text.h"
#include "sidecar/support/http/json.h"
#include "sidecar/support/os/clock.h"

namespace tenure::server {
namespace {

// `body`, which is a JSON object, with the members `more`.
void SetBody(int status, std::string body, const std::string& more,
             http::Reply* reply) {
  reply->status = status;
  reply->type = http::ContentType::kJson;
  body.pop_back();
  if (!more.empty()) body += (body.size() > 1 ? "," : "") + more;
  reply->body = std::move(body) + "}\n";
}

void SetGrantError(const GrantReply& error, http::Reply* reply) {
  SetBody(error.status, status::ErrorJson(error.error, error.reason),
          error.more, reply);
}

// Callers, and queries that wait, may each take this many of a listener's
// connections. The rest are for unlocks, other queries and `exec`.
int ShareOf(int connections) { return std::max(connections * 4 / 9, 1); }

const char* GrantPrefix(const Call& call) {
  if (call.route == Route::kTerm) {
    return call.grant.run.empty() ? kTermPrefix : kRunPrefix;
  }
  if (call.route == Route::kSchedule) return kJobPrefix;
  return call.route == Route::kOnce ? kOncePrefix : kGroupPrefix;
}

void TellStep(const ApiContext* context, const status::RunStep& step) {
  const auto& tell = context->composer->options().on_run_step;
  if (tell) tell(step);
}

// `reply` is that to the run's unlock.
std::string OutcomeOfRun(std::optional<int> code, const GrantReply& reply) {
  if (!code) return "abandoned";
  if (*code != 0) return "failed";
  if (reply.status == 200) return "succeeded";
  return reply.reason;
}

}  // namespace

void GrantExchange::Start(const Call& call) {
  route_ = call.route;
  grant_ = call.grant.grant;
  received_ = context_->composer->now().instant;
  channel_->CloseIfClientLeaves();
  if (route_ == Route::kGrant) {
    Source()->Query(grant_, AdmitWait(call.grant.wait), ReplyLater());
  } else if (route_ == Route::kShards) {
    context_->group->QueryShards(grant_, AdmitWait(call.grant.wait),
                                 ReplyLater());
  } else if (route_ == Route::kUnlock) {
    context_->containers->ForgetGrant(grant_);
    if (grant_.starts_with(kJobPrefix)) {
      return context_->group->EndAttempt(call.grant, ReplyLater());
    }
    if (IsRun()) run_.Ended(grant_);
    // Without a code, a run is not recorded as done. Nothing else has failed.
    Source()->Unlock(grant_, call.grant.code.value_or(IsRun() ? 1 : 0),
                     call.grant.release,
                     IsRun() ? EndRunAndReply(call.grant.code) : ReplyLater());
  } else if (route_ == Route::kHold) {
    context_->group->ChangeHold(grant_, call.grant.hold, ReplyLater());
  } else if (route_ == Route::kResult) {
    context_->group->ReportResult(call.grant, ReplyLater());
  } else if (route_ == Route::kLocks) {
    context_->group->List(ReplyLater());
  } else {
    Acquire(call);
  }
}

void GrantExchange::Acquire(Call call) {
  const int most = ShareOf(context_->max_connections);
  if (context_->grant_callers >= most) {
    reply_ = GrantError(503, "limit",
                        "this socket has " + std::to_string(most) +
                            " callers that hold or wait, which is the limit");
    return channel_->SendReply();
  }
  grant_ = GrantPrefix(call) + NewWorkRun("", os::ReadEntropy()).by;
  bind_ = call.grant.bind;
  owns_grant_ = true;
  ++context_->grant_callers;
  const bool contained = context_->containers->WatchGrant(
      channel_->TakeDescriptor(), grant_, Source());
  call.grant.watched = contained || bind_;
  if (IsRun()) {
    const std::string lease =
        route_ == Route::kOnce
            ? ""
            : context_->composer->leases()[call.lease.value_or(0)];
    run_.Waits({{}, grant_, lease, call.grant.key, call.grant.run, ""});
    start_ = {.caller = grant_,
              .lease = lease,
              .key = call.grant.key,
              .id = call.grant.run};
  }
  Source()->Acquire(grant_, call, ReplyLater());
}

bool GrantExchange::IsRun() const {
  return grant_.starts_with(kRunPrefix) || grant_.starts_with(kOncePrefix);
}

// A run that is done was not missed, and neither was a wrong request.
void GrantExchange::ReportRun(int status) {
  if (status == 200) {
    TellStep(context_, start_);
    return run_.Started();
  }
  const bool missed =
      status == 503 || (status == 409 && reply_.reason != "done");
  return missed ? run_.Left(reply_.error) : run_.Ended(grant_);
}

GrantSource* GrantExchange::Source() const {
  const bool of_group =
      grant_.starts_with(kGroupPrefix) || grant_.starts_with(kOncePrefix) ||
      grant_.starts_with(kJobPrefix) ||
      grant_.starts_with(group::KindName(group::Kind::kShard));
  return of_group ? context_->group : context_->terms;
}

Duration GrantExchange::AdmitWait(Duration wait) {
  waits_ = wait > Duration{0} &&
           context_->grant_queries < ShareOf(context_->max_connections);
  if (!waits_) return Duration{0};
  ++context_->grant_queries;
  return wait;
}

void GrantExchange::EndWait() {
  if (std::exchange(waits_, false)) --context_->grant_queries;
}

GrantSource::Done GrantExchange::ReplyLater() {
  return [weak = weak_from_this()](GrantReply reply) {
    const std::shared_ptr<GrantExchange> self = weak.lock();
    if (self == nullptr || self->closed_) return;
    self->EndWait();
    self->reply_ = std::move(reply);
    self->channel_->SendReply();
  };
}

// The caller may have left by the time of the reply.
GrantSource::Done GrantExchange::EndRunAndReply(std::optional<int> code) {
  return [context = context_, grant = grant_, code,
          reply_later = ReplyLater()](GrantReply reply) {
    TellStep(context, {.kind = status::RunStep::Kind::kEnded,
                       .caller = grant,
                       .outcome = OutcomeOfRun(code, reply),
                       .code = code});
    reply_later(std::move(reply));
  };
}

CertaintyAnswer GrantExchange::TimeLeft(const Moment& now) const {
  CertaintyAnswer answer = CertaintyAt(reply_.grounds, now);
  const Duration validity = reply_.validity.Remaining(now.instant);
  answer.until_renew_by = std::min(answer.until_renew_by, validity);
  if (!reply_.outlasts_validity) {
    answer.until_valid_until = std::min(answer.until_valid_until, validity);
  }
  if (WholeMs(answer.until_renew_by) <= 0) {
    answer.certainty = Certainty::kUncertain;
  }
  return answer;
}

void GrantExchange::Compose(http::Reply* reply) {
  composed_valid_ = false;
  if (reply_.status != 200) return SetGrantError(reply_, reply);
  if (route_ == Route::kUnlock) {
    return SetBody(200, R"({"unlocked":true})", reply_.more, reply);
  }
  if (route_ == Route::kLocks || route_ == Route::kHold ||
      route_ == Route::kResult) {
    return SetBody(200, "{}", reply_.more, reply);
  }
  const Moment now = context_->composer->now();
  const CertaintyAnswer answer = TimeLeft(now);
  if (answer.certainty != Certainty::kHeld) {
    return SetGrantError(
        GrantError(503, "uncertain",
                   "uncertain: the sidecar could not renew in time"),
        reply);
  }
  composed_valid_ = true;
  reply->keep_open = bind_;
  const nlohmann::ordered_json body{
      {"grant", grant_},
      {"generation", std::to_string(reply_.generation)},
      {"holder", reply_.holder},
      {"remainingMs",
       {{"toRenewBy", WholeMs(answer.until_renew_by)},
        {"toValidUntil", WholeMs(answer.until_valid_until)}}},
      {"waitedMs", WholeMs(ShortestElapsed(received_, now.instant))},
      {"draining", reply_.draining}};
  SetBody(200, http::OrderedJsonText(body), reply_.more, reply);
}

bool GrantExchange::StillTrue() const {
  return !composed_valid_ ||
         TimeLeft(context_->composer->now()).certainty == Certainty::kHeld;
}

void GrantExchange::OnReplied(int status) {
  if (owns_grant_ && IsRun()) ReportRun(status);
  if (status == 200 && route_ == Route::kJoin) {
    context_->containers->KeepAsWorker(grant_);
  }
  if (status != 200 || !bind_) LetGo(status != 200);
}

void GrantExchange::OnClosed() {
  closed_ = true;
  EndWait();
  run_.Left();
  LetGo(true);
}

void GrantExchange::LetGo(bool abandon) {
  if (!std::exchange(owns_grant_, false)) return;
  --context_->grant_callers;
  if (!abandon) return;
  TellStep(context_, {.kind = status::RunStep::Kind::kEnded,
                      .caller = grant_,
                      .outcome = "abandoned"});
  context_->containers->ForgetGrant(grant_);
  Source()->Abandon(grant_, composed_valid_);
}

}  // namespace tenure::server
