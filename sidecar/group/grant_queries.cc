// The replies to a grant's caller, while it waits and while it holds.
#include <algorithm>
#include <chrono>
#include <utility>

#include "sidecar/authority/lease_record.h"
#include "sidecar/base/rfc3339.h"
#include "sidecar/group/grants.h"

namespace tenure::group {
namespace {

using Outcome = Reply::Outcome;

constexpr Duration kValidity = std::chrono::seconds(10);
// A refusal ends a new call soon, because its setup is probably wrong. A call
// that was waiting already outlasts a 403 of 30 s and the retries after it.
constexpr Duration kShortPatience = std::chrono::seconds(5);
constexpr Duration kLongPatience = std::chrono::minutes(1);
constexpr Duration kLongWait = std::chrono::minutes(1);

std::string BusyText(const Grant& grant, const Blocker& blocker,
                     std::int32_t other_count) {
  if (grant.kind == Kind::kWorker) {
    if (other_count == 0) return "this pod already has a worker";
    return "the group still runs " + std::to_string(other_count) +
           " shards; a new count starts when all its workers have stopped";
  }
  const std::string pod(PodOf(blocker.holder));
  if (blocker.kept_until) {
    return "the lock is kept by hold-at-least for " + pod + " until " +
           FormatSecondsTime(*blocker.kept_until);
  }
  return pod.empty() ? "the lock is busy" : "the lock is held by " + pod;
}

}  // namespace

void Grants::Fail(std::uint64_t call, Outcome outcome, std::string error,
                  Blocker blocker) {
  Reply& reply = context_->out.replies.emplace_back();
  reply.call = call;
  reply.outcome = outcome;
  reply.error = std::move(error);
  reply.blocker = std::move(blocker);
}

Blocker Grants::BlockerOf(const Entry& entry) const {
  Blocker blocker;
  const Duration hold_left = view_->HoldLeft(entry);
  if (hold_left > Duration{0}) {
    blocker.kept_until =
        WallTime{context_->moment.wall.since_epoch +
                 std::chrono::ceil<std::chrono::microseconds>(hold_left)};
  }
  if (entry.owner == nullptr) {
    blocker.doubt = "its record cannot be decoded; delete that Lease";
    return blocker;
  }
  const Peer& owner = *entry.owner;
  blocker.holder = owner.identity;
  blocker.lapse = context_->TakeOver(owner.seconds);
  blocker.watched = entry.watched;
  if (owner.renewed) blocker.silent = context_->now - owner.unchanged_since;
  if (entry.terminating) {
    blocker.doubt = "a finalizer blocks the deletion of its record; remove it";
  } else if (blocker.kept_until) {
    if (!entry.ended && view_->IsLive(owner)) blocker.provisional = hold_left;
  } else if (entry.ended) {
    blocker.doubt = "its hold is over, and its record is not deleted yet";
  } else if (!view_->IsLive(owner)) {
    blocker.doubt = "its holder " + std::string(PodOf(owner.identity)) +
                    " has stopped renewing, and is not proved dead yet";
    blocker.proof = AtLeastZero(
        After(owner.unchanged_since, view_->WaitFor(owner) + kProofMargin) -
        context_->now);
  }
  return blocker;
}

// Nothing if the lock is not known to be busy.
std::optional<Blocker> Grants::Busy(const Grant& grant) {
  if (grant.state == Grant::State::kVerifying) return std::nullopt;
  if (const Grant* const holder = Holder(grant.name)) {
    Blocker blocker;
    blocker.holder = context_->options.identity;
    blocker.lapse =
        context_->TakeOver(context_->options.lease_duration_seconds);
    blocker.own_caller = true;
    if (holder->lost == nullptr && holder->state == Grant::State::kHeld) {
      blocker.silent = context_->now - holder->answered;
    }
    return blocker;
  }
  const Grant* const first = FirstWaiter(grant.name);
  const Entry* const entry = view_->Find(grant.name);
  if (entry != nullptr && view_->Blocks(*entry)) {
    Blocker blocker = BlockerOf(*entry);
    if (first->busy) return blocker;
    // The record may have no working holder, so await the first caller's read.
    if (!blocker.doubt.empty()) return std::nullopt;
  }
  if (first != &grant && !first->busy) {
    // The caller ahead is about to get it, unless the API server is away.
    if (!grant.one_try || first->error ||
        context_->certainty.certainty != Certainty::kHeld) {
      return std::nullopt;
    }
    return Blocker{};
  }
  return first->busy;
}

// The last failure that may keep `grant` from its record.
std::optional<StoreError> Grants::ErrorOf(const Grant& grant) {
  const Membership& membership = context_->membership;
  if (context_->term == 0 && !membership.problem.empty()) {
    return StoreError{
        membership.refused ? ErrorCode::kForbidden : ErrorCode::kOutcomeUnknown,
        membership.problem};
  }
  const Grant* const first =
      grant.has_record() ? &grant : FirstWaiter(grant.name);
  return first->error ? first->error : feed_->error();
}

std::string Grants::WhyWaiting(const Grant& grant,
                               const std::optional<Blocker>& blocker,
                               const std::optional<StoreError>& error) const {
  if (blocker && blocker->doubt.empty()) {
    return BusyText(grant, *blocker,
                    grant.kind == Kind::kWorker
                        ? view_->OtherShardCount(grant.facts.shards)
                        : 0);
  }
  if (blocker) return grant.name + " is not free: " + blocker->doubt;
  if (error) return error->message;
  if (context_->outbox.Paused(context_->now)) {
    return "the API server is overloaded, and has asked this sidecar to wait";
  }
  if (grant.IsRun() && !grant.paced &&
      context_->outbox.LimitsRuns(context_->now)) {
    return kRunLimitText;
  }
  return "no verdict came in time: the API server is slow, or more locks are "
         "requested than --lock-rate allows";
}

// Until when `grant` bears `error`; kNever unless that is a refusal.
Time Grants::PatientUntil(const std::optional<StoreError>& error, bool blocked,
                          Grant* grant) const {
  if (!error || !IsRefusal(*error)) {
    grant->obstructed = grant->obstructed || error || blocked;
    return grant->refused_since = kNever;
  }
  grant->refused_since = std::min(grant->refused_since, context_->now);
  if (grant->one_try) return context_->now;
  if (grant->patient) return kNever;
  const bool may_pass = error->code == ErrorCode::kForbidden;
  if (may_pass && grant->kind == Kind::kWorker && had_worker_) return kNever;
  const bool waited = grant->obstructed ||
                      grant->refused_since >= grant->asked + kShortPatience;
  return std::min(grant->fail_at,
                  grant->refused_since +
                      (may_pass && waited ? kLongPatience : kShortPatience));
}

void Grants::Wait(Grant* grant) {
  const Time now = context_->now;
  const std::optional<Blocker> blocker = Busy(*grant);
  // If the caller ahead times out, this try may have no time for its own read.
  if (grant->one_try && FirstWaiter(grant->name) != grant) {
    grant->busy = blocker;
  }
  const std::optional<StoreError> error = ErrorOf(*grant);
  if (now >= grant->give_up && blocker && blocker->doubt.empty()) {
    ++context_->stats.busy;
    return Refuse(grant, Outcome::kBusy, WhyWaiting(*grant, blocker, error),
                  *blocker);
  }
  const Time patient_until = PatientUntil(error, blocker.has_value(), grant);
  if (now >= patient_until) {
    return Refuse(grant, Outcome::kForbidden, error->message);
  }
  if (now >= grant->fail_at) {
    return Refuse(grant, Outcome::kUncertain,
                  WhyWaiting(*grant, blocker, error),
                  blocker.value_or(Blocker{}));
  }
  const Time long_at = grant->asked + kLongWait;
  if (now >= long_at && FirstWaiter(grant->name) == grant &&
      !std::exchange(grant->wait_logged, true)) {
    context_->out.notices.push_back({false, "A caller has waited for a minute",
                                     grant->name,
                                     WhyWaiting(*grant, blocker, error)});
  }
  const Task task{Topic::kGrant, grant->facts.grant};
  for (const Time at :
       {grant->give_up, patient_until, grant->fail_at, long_at}) {
    if (at > now) context_->agenda.Add(task, at);
  }
  // Past its time, it ends as soon as the caller ahead has a verdict, or a
  // silent holder renews.
  if (now >= grant->give_up) {
    context_->agenda.Add(task, now + std::chrono::milliseconds(100));
  }
}

void Grants::Query(const Call& call) {
  Grant* const grant = Find(call.grant);
  const bool shards = call.verb == Call::Verb::kShards;
  if (grant == nullptr || grant->kind == Kind::kTicket ||
      (shards && grant->kind != Kind::kWorker) ||
      (grant->state != Grant::State::kHeld &&
       grant->state != Grant::State::kLeaving)) {
    return Fail(call.id, Outcome::kLost, "the grant has ended, or is unknown");
  }
  grant->unconfirmed = false;
  if (grant->lapse == Lapse::kUntilQueried) grant->lapse = Lapse::kNo;
  // A grant must not lapse while its caller waits for this reply.
  const Time latest =
      grant->answered +
      context_->TakeOver(context_->options.lease_duration_seconds) / 2;
  grant->pending.push_back(
      {call.id, std::min(After(context_->now, call.wait), latest), shards});
  context_->Wake(Topic::kGrant, call.grant);
}

bool Grants::Lasts(const Grant& grant) const {
  return grant.lost == nullptr && context_->now < grant.drain_until;
}

// Returns when it is due again.
Time Grants::AnswerQueries(Grant* grant) {
  const bool held = context_->certainty.certainty == Certainty::kHeld;
  const bool news = grant->news;
  Time next = kNever;
  std::erase_if(grant->pending, [&](const Grant::Pending& query) {
    // A worker's news are its shards, so they wait for a query about those.
    const bool early = news && query.shards == (grant->kind == Kind::kWorker);
    if (grant->lost != nullptr) {
      Fail(query.call, Outcome::kLost,
           std::string("the grant has ended: ") + grant->lost);
    } else if (!held) {
      Fail(query.call, Outcome::kUncertain,
           "uncertain: the sidecar could not renew in time");
    } else if (early || context_->now >= query.until) {
      GiveTime(grant, query.call, query.shards);
      if (early) grant->news = false;
    } else {
      next = std::min(next, query.until);
      return false;
    }
    return true;
  });
  return next;
}

void Grants::GiveTime(Grant* grant, std::uint64_t call, bool with_shards) {
  Reply& reply = context_->out.replies.emplace_back();
  reply.call = call;
  reply.facts = grant->facts;
  reply.grounds = context_->membership.grounds;
  reply.validity = {context_->moment.instant,
                    std::min(kValidity, context_->certainty.until_renew_by)};
  grant->answered = context_->now;
  if (!with_shards) return;
  for (const auto& [number, id] : grant->shards) {
    Grant* const shard = Find(id);
    if (shard->state != Grant::State::kHeld || !Lasts(*shard)) continue;
    shard->answered = context_->now;
    reply.shards.push_back(shard->facts);
  }
}

}  // namespace tenure::group
