// The replies to a grant's caller, while it waits and while it holds.
#include <algorithm>
#include <chrono>
#include <utility>

#include "sidecar/authority/lease_record.h"
#include "sidecar/group/grants.h"

namespace tenure::group {
namespace {

using Outcome = Reply::Outcome;

constexpr Duration kValidity = std::chrono::seconds(10);

// Whether a person has to change something before a retry can succeed.
bool IsRefusal(const std::optional<StoreError>& error) {
  return error && (error->code == ErrorCode::kForbidden ||
                   error->code == ErrorCode::kRefused ||
                   error->code == ErrorCode::kNotFound);
}

std::string BusyText(const Grant& grant, const Blocker& blocker,
                     std::int32_t other_count) {
  if (grant.kind == Kind::kWorker) {
    if (other_count == 0) return "this pod already has a worker";
    return "the group still runs " + std::to_string(other_count) +
           " shards; a new count starts when all its workers have stopped";
  }
  const std::string pod(PodOf(blocker.holder));
  if (blocker.kept) return "the lock is kept by hold-at-least for " + pod;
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
  blocker.kept = entry.keep_until > context_->moment.wall;
  if (entry.owner == nullptr) return blocker;
  blocker.holder = entry.owner->identity;
  blocker.lapse = context_->TakeOver(entry.owner->seconds);
  if (entry.owner->renewed) {
    blocker.silent = context_->now - entry.owner->unchanged_since;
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
  if (first != &grant && !first->busy) {
    // The caller ahead is about to get it, unless the API server is away.
    if (!grant.one_try || first->error ||
        context_->certainty.certainty != Certainty::kHeld) {
      return std::nullopt;
    }
    return Blocker{};
  }
  const Entry* const entry = view_->Find(grant.name);
  if (first->busy && entry != nullptr && !view_->IsOwn(*entry)) {
    return BlockerOf(*entry);
  }
  return first->busy;
}

void Grants::Wait(Grant* grant) {
  const Time now = context_->now;
  const auto fail = [&](Outcome outcome, std::string why, Blocker by = {}) {
    Fail(std::exchange(grant->call, 0), outcome, std::move(why), std::move(by));
    End(grant);
  };
  if (now >= grant->give_up) {
    if (const std::optional<Blocker> blocker = Busy(*grant)) {
      ++context_->stats.busy;
      const std::int32_t other =
          grant->kind == Kind::kWorker
              ? view_->OtherShardCount(grant->facts.shards)
              : 0;
      return fail(Outcome::kBusy, BusyText(*grant, *blocker, other), *blocker);
    }
  }
  const Membership& membership = context_->membership;
  const Grant* const first = FirstWaiter(grant->name);
  std::optional<StoreError> error = feed_->error();
  if (first != nullptr && first->error) error = first->error;
  if (context_->term == 0 && !membership.problem.empty()) {
    error = StoreError{
        membership.refused ? ErrorCode::kForbidden : ErrorCode::kOutcomeUnknown,
        membership.problem};
  }
  if (IsRefusal(error) && (grant->one_try || now >= grant->patient_until)) {
    return fail(Outcome::kForbidden, error->message);
  }
  if (now >= grant->fail_at) {
    return fail(Outcome::kUncertain,
                error ? error->message
                      : "no verdict came in time: the API server is slow, or "
                        "more locks are requested than --lock-rate allows");
  }
  const Task task{Topic::kGrant, grant->facts.grant};
  for (const Time at : {grant->give_up, grant->patient_until, grant->fail_at}) {
    if (at > now) context_->agenda.Add(task, at);
  }
  // Past its time, it ends as soon as the caller ahead has a verdict.
  if (now >= grant->give_up && first != grant) {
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
