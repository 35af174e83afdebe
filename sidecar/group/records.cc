#include "sidecar/group/records.h"

#include <algorithm>
#include <chrono>
#include <utility>

#include "sidecar/authority/lease_record.h"
#include "sidecar/group/canary.h"

namespace tenure::group {
namespace {

using std::chrono::milliseconds;
using Verb = Request::Verb;

// A waiter whose view shows no record tries this often.
constexpr Duration kTryAgain = milliseconds(1500);
constexpr Duration kAfterError = milliseconds(250);
constexpr Duration kAfterRefusal = milliseconds(2000);
// The watch may show a record of ours after we have deleted it.
constexpr Duration kWatchLag = milliseconds(1000);
// How long a free lock is left to each older ticket. Its pod may be dead.
constexpr Duration kTurn = milliseconds(500);
// The wall clock may be set meanwhile.
constexpr Duration kLookAtWall = std::chrono::seconds(10);
constexpr Duration kBetweenWarnings = std::chrono::seconds(60);

constexpr char kDenseVersions[] =
    "the API server's resource versions are above 2^52 and rise by less than "
    "4096 with each write, so generations would repeat; locks cannot be used "
    "on this cluster";

Duration Until(WallTime time, const Moment& now) {
  return std::min<Duration>(time.since_epoch - now.wall.since_epoch,
                            kLookAtWall);
}

}  // namespace

void Records::Advance(const std::string& name) {
  const Task task{Topic::kRecord, name};
  Slot& slot = slots_[name];
  const Entry* const entry = view_->Find(name);
  const std::uint64_t seen = entry == nullptr ? 0 : entry->serial;
  if (std::exchange(slot.seen, seen) != seen) {
    slot.view_changed = true;
    slot.create_at = Time{0};
  }
  const Time next = slot.in_flight ? kNever : Act(name, &slot);
  if (context_->names.KindOf(name) == Kind::kLock) TendTicket(name, &slot);
  context_->agenda.Add(task, next);
  if (!slot.in_flight && slot.uid.empty() && !slot.read_due &&
      slot.retry_at <= context_->now && grants_->FirstWaiter(name) == nullptr) {
    slots_.erase(name);
  }
}

Time Records::Act(const std::string& name, Slot* slot) {
  if (context_->now < slot->retry_at) return slot->retry_at;
  if (!slot->uid.empty()) return TendOwn(name, slot);
  if (slot->read_due) {
    Send(Verb::kRead, name, "", slot);
    return kNever;
  }
  const std::optional<Time> garbage_at = CollectGarbage(name, slot);
  if (!garbage_at) return kNever;
  Grant* const first = grants_->FirstWaiter(name);
  if (first == nullptr) return *garbage_at;
  return std::min(*garbage_at, Contend(first, slot));
}

// S17.
Time Records::TendOwn(const std::string& name, Slot* slot) {
  const Entry* const entry = view_->Find(name);
  const bool deleted = view_->version() >= slot->version &&
                       (entry == nullptr || entry->uid != slot->uid);
  if (deleted) slot->keep_until = WallTime{};
  if (Grant* const holder = grants_->Holder(name)) {
    if (deleted) grants_->Lose(holder, "somebody deleted its record");
    return kNever;
  }
  const Duration kept = Until(slot->keep_until, context_->moment);
  if (kept <= Duration{0}) {
    Send(Verb::kDelete, name, slot->uid, slot);
    return kNever;
  }
  grants_->Freed(name);
  if (Grant* const first = grants_->FirstWaiter(name)) {
    Block(first, {context_->options.identity, std::nullopt, true});
  }
  return context_->now + kept;
}

// Deletes the record that the view shows, if that is allowed. Else returns when
// it may be.
std::optional<Time> Records::CollectGarbage(const std::string& name,
                                            Slot* slot) {
  const Entry* const entry = view_->Find(name);
  if (entry == nullptr || entry->owner == nullptr) return kNever;
  Time at = entry->since + kWatchLag;
  if (view_->IsOwn(*entry)) {
    // Without a term, a copy of this process may be the one that has it.
    if (context_->term == 0) at = std::max(at, context_->now + kWatchLag);
  } else if (entry->serial <= entry->owner->expired) {
    at = context_->now + Until(entry->keep_until, context_->moment);
  } else {
    return kNever;
  }
  if (context_->now < at) return at;
  Send(Verb::kDelete, name, entry->uid, slot);
  return std::nullopt;
}

Time Records::Contend(Grant* grant, Slot* slot) {
  const Time now = context_->now;
  if (context_->certainty.certainty != Certainty::kHeld ||
      view_->last_complete_list() == 0) {
    grant->busy.reset();
    return kNever;  // Grants::Review wakes us
  }
  if (context_->membership.versions_too_dense) {
    grant->error = StoreError{ErrorCode::kRefused, kDenseVersions};
    context_->Wake(Topic::kGrant, grant->facts.grant);
    return kNever;
  }
  if (now < slot->create_at && grant->busy) return slot->create_at;
  const Entry* const entry = view_->Find(grant->name);
  const bool taken = entry != nullptr && !view_->IsOwn(*entry);
  // A try asks the API server, and so does a waiter with a stale view.
  const bool believes = view_->fresh() && (!grant->one_try || grant->busy);
  if (taken && believes) {
    Block(grant, grants_->BlockerOf(*entry));
    return kNever;
  }
  if (grant->kind == Kind::kWorker) {
    if (const std::int32_t other =
            view_->OtherShardCount(grant->facts.shards)) {
      if (!grant->busy) {
        context_->out.notices.push_back(
            {true, "Waiting for workers with another shard count", grant->name,
             "this pod wants " + std::to_string(grant->facts.shards) +
                 " shards, and the group still runs " + std::to_string(other)});
      }
      // Two workers that withdrew for each other must not retry in step.
      slot->create_at = now + kAfterError + context_->Jitter(kTryAgain);
      Block(grant, {});
      return slot->create_at;
    }
  } else if (grant->kind == Kind::kLock && !taken && view_->fresh()) {
    if (const Time at = TurnOfOlderTickets(grant->name, *slot); now < at) {
      Block(grant, {});
      return at;
    }
  }
  Create(grant, slot);
  return kNever;
}

void Records::Block(Grant* grant, Blocker blocker) {
  grant->busy = std::move(blocker);
  grant->error.reset();
  if (grant->kind == Kind::kShard) return grants_->End(grant);
  context_->Wake(Topic::kGrant, grant->facts.grant);
}

// Until when the free lock `name` is left to other pods.
Time Records::TurnOfOlderTickets(const std::string& name,
                                 const Slot& slot) const {
  const Grant* const own = grants_->Find(slot.ticket);
  const bool queued = own != nullptr && own->has_record();
  Time free_since{0};
  int older = 0;
  for (const auto& [ticket, entry] :
       view_->Under(context_->names.Tickets(name))) {
    if (entry.deleted || view_->IsOwn(entry)) continue;
    if (queued && entry.version > own->version) continue;
    free_since = std::max(free_since, entry.since);
    ++older;
  }
  return free_since + older * kTurn;
}

// A pod has a ticket while a caller waits for another pod.
void Records::TendTicket(const std::string& name, Slot* slot) {
  const Grant* const first = grants_->FirstWaiter(name);
  Grant* const ticket = grants_->Find(slot->ticket);
  if (first == nullptr || first->one_try) {
    if (ticket != nullptr && first == nullptr) grants_->End(ticket);
    return;
  }
  if (ticket != nullptr || context_->term == 0) return;
  const auto foreign = [this](const auto& named) {
    return !named.second.deleted && !view_->IsOwn(named.second);
  };
  const Entry* const entry = view_->Find(name);
  if ((entry == nullptr || view_->IsOwn(*entry)) &&
      std::ranges::none_of(view_->Under(context_->names.Tickets(name)),
                           foreign)) {
    return;
  }
  Grant* const added = grants_->AddInternal(
      Kind::kTicket, context_->names.Ticket(name, context_->options.identity));
  added->facts.key = first->facts.key;
  slot->ticket = added->facts.grant;
}

void Records::Create(Grant* grant, Slot* slot) {
  const Task task{Topic::kRecord, grant->name};
  const auto queue = grant->kind == Kind::kLock ? Outbox::Queue::kNewLock
                                                : Outbox::Queue::kCreate;
  grant->busy.reset();
  if (!context_->outbox.Admit(task, queue, context_->now)) return;
  slot->in_flight = true;
  slot->view_changed = false;
  slot->created_for = grant->facts.grant;
  slot->created_in = context_->term;
  const Options& options = context_->options;
  Request request;
  request.verb = Verb::kCreate;
  Object& record = request.object;
  record.name = grant->name;
  record.holder = options.identity;
  record.mark = WriteMark(options.identity,
                          {context_->random.Next(), options.entropy[1]});
  record.key = grant->kind == Kind::kWorker ? "worker"
               : grant->kind == Kind::kShard
                   ? std::to_string(grant->facts.shard)
                   : grant->facts.key;
  record.seconds = options.lease_duration_seconds;
  record.shards = grant->facts.shards;
  record.acquired = context_->moment.wall;
  if (grant->hold_at_least > Duration{0}) {
    record.keep_until = WallTime{
        context_->moment.wall.since_epoch +
        std::chrono::ceil<std::chrono::microseconds>(grant->hold_at_least)};
  }
  context_->outbox.Send(task, std::move(request));
}

void Records::Send(Verb verb, const std::string& name, const std::string& uid,
                   Slot* slot) {
  const Task task{Topic::kRecord, name};
  if (!context_->outbox.Admit(task, Outbox::Queue::kCleanup, context_->now)) {
    return;
  }
  slot->in_flight = true;
  slot->view_changed = false;
  Request request;
  request.verb = verb;
  request.object.name = name;
  if (!GROUP_CANARY(kDeletesByName)) request.object.uid = uid;
  slot->deleting = uid;
  context_->outbox.Send(task, std::move(request));
}

void Records::On(const Request& request, const Response& response) {
  const std::string& name = request.object.name;
  Slot& slot = slots_[name];
  slot.in_flight = false;
  context_->Wake(Topic::kRecord, name);
  const auto answered = [&response](ErrorCode code) {
    return !response.result && response.result.error().code == code;
  };
  if (request.verb == Verb::kDelete &&
      (response.result || answered(ErrorCode::kNotFound) ||
       answered(ErrorCode::kConflict))) {
    view_->NoteDeleted(name, slot.deleting);
    slot.uid.clear();
    slot.create_at = Time{0};
    grants_->Freed(name);
  } else if (request.verb == Verb::kRead && answered(ErrorCode::kNotFound)) {
    slot.read_due = false;
  } else if (!response.result) {
    OnError(request, response.result.error(), &slot);
  } else if (request.verb == Verb::kCreate) {
    OnCreated(request, response.result->objects.front(), &slot);
  } else {
    OnRead(response.result->objects.front(), &slot);
  }
}

// S15.
void Records::OnCreated(const Request& request, const Object& record,
                        Slot* slot) {
  const Object& sent = request.object;
  slot->uid = record.uid;
  slot->version = record.version;
  slot->keep_until = WallTime{};
  if (record.holder != sent.holder || record.mark != sent.mark ||
      record.seconds != sent.seconds || record.shards != sent.shards ||
      record.keep_until != sent.keep_until || record.name != sent.name) {
    return OnError(request,
                   {ErrorCode::kRefused,
                    "the API server stored the record " + sent.name +
                        " changed; exempt the group's Leases from the "
                        "admission webhook or policy that changes them"},
                   slot);
  }
  if (context_->GenerationOf(record.version) == 0) {
    return OnError(request,
                   {ErrorCode::kRefused,
                    "the generation would be above 2^53; lower "
                    "--generation-offset"},
                   slot);
  }
  Grant* const grant = grants_->FirstWaiter(sent.name);
  const bool same_term =
      slot->created_in == context_->term || GROUP_CANARY(kAnswerInLaterTerm);
  if (grant == nullptr || grant->facts.grant != slot->created_for ||
      !same_term || context_->certainty.certainty != Certainty::kHeld) {
    return;
  }
  slot->keep_until = record.keep_until.value_or(WallTime{});
  grants_->Award(grant, record);
  // The next caller of this pod queues behind the other pods.
  if (Grant* const ticket = grants_->Find(slot->ticket)) grants_->End(ticket);
}

void Records::OnRead(const Object& record, Slot* slot) {
  slot->read_due = false;
  Grant* const first = grants_->FirstWaiter(record.name);
  if (record.holder == context_->options.identity && context_->term != 0) {
    slot->uid = record.uid;
    slot->version = record.version;
    slot->keep_until = WallTime{};
    if (GROUP_CANARY(kAdoptsRecord) && first != nullptr) {
      grants_->Award(first, record);
    }
    return;
  }
  if (!slot->view_changed) slot->create_at = context_->now + kTryAgain;
  if (first == nullptr) return;
  Block(first, {record.holder, std::nullopt,
                record.keep_until > context_->moment.wall});
}

void Records::OnError(const Request& request, const StoreError& error,
                      Slot* slot) {
  const std::string& name = request.object.name;
  const bool create = request.verb == Verb::kCreate;
  Grant* const first = grants_->FirstWaiter(name);
  if (create && error.code == ErrorCode::kConflict) {
    const Entry* const entry = view_->Find(name);
    // A proxy may have replayed our create, so an unexplained record is read.
    slot->read_due =
        entry == nullptr || view_->IsOwn(*entry) || !view_->fresh();
    if (!slot->read_due && first != nullptr) {
      Block(first, grants_->BlockerOf(*entry));
    }
    return;
  }
  ++context_->stats.request_failures;
  if (create && error.code == ErrorCode::kOutcomeUnknown) slot->read_due = true;
  const bool passing =
      !Answered(error.code) || error.code == ErrorCode::kThrottled;
  const Duration pause = passing ? kAfterError : kAfterRefusal;
  slot->retry_at = context_->now + context_->Jitter(pause) +
                   std::clamp(error.retry_after, pause, kAfterRefusal);
  if (context_->now >= next_warning_) {
    next_warning_ = context_->now + kBetweenWarnings;
    context_->out.notices.push_back(
        {true, "Request for a record failed", name, error.message});
  }
  if (first == nullptr) return;
  first->error = error;
  first->busy.reset();
  context_->Wake(Topic::kGrant, first->facts.grant);
}

void Records::EndHold(const std::string& grant) {
  for (auto& [name, slot] : slots_) {
    if (slot.created_for != grant) continue;
    slot.keep_until = WallTime{};
    return context_->Wake(Topic::kRecord, name);
  }
}

bool Records::Settled() const {
  return std::ranges::all_of(slots_, [this](const auto& named) {
    const Slot& slot = named.second;
    return !slot.in_flight && !slot.read_due &&
           (slot.uid.empty() || slot.keep_until > context_->moment.wall);
  });
}

}  // namespace tenure::group
