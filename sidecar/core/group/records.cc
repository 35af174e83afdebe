#include "sidecar/core/group/records.h"

#include <algorithm>
#include <chrono>
#include <utility>

#include "sidecar/core/group/canary.h"
#include "sidecar/core/group/grants/blocker.h"
#include "sidecar/support/base/backoff.h"

namespace tenure::group {
namespace {

using std::chrono::milliseconds;
using Verb = Request::Verb;

// A waiter that the watch does not serve asks this often.
constexpr Duration kTryAgain = milliseconds(1500);
constexpr Duration kCheckVersions = milliseconds(250);
// The watch may show a record of ours after we have deleted it.
constexpr Duration kWatchLag = milliseconds(1000);
// The wall clock may be set meanwhile.
constexpr Duration kLookAtWall = std::chrono::seconds(10);
// After so many failed updates, a sidecar that is ending leaves the record.
constexpr int kUpdatesBeforeLeaving = 3;

Duration Until(WallTime time, const Moment& now) {
  return std::clamp<std::chrono::microseconds>(
      time.since_epoch - now.wall.since_epoch, -std::chrono::hours(1),
      std::chrono::floor<std::chrono::microseconds>(kLookAtWall));
}

constexpr char kRecordDeleted[] = "somebody deleted its record";
constexpr char kDenseVersions[] =
    "the API server's resource versions are above 2^52 and rise by less than "
    "4096 with each write, so generations would repeat; locks cannot be used "
    "on this cluster";

}  // namespace

void Records::Advance(const std::string& name) {
  Slot& slot = slots_[name];
  const Entry* const entry = view_->Find(name);
  const std::uint64_t seen = entry == nullptr ? 0 : entry->serial;
  if (std::exchange(slot.seen, seen) != seen) {
    slot.view_changed = true;
    slot.create_at = Time{0};
  }
  holds_->Advance(name);
  if (!ownership_->InFlight(name)) {
    slot.view_changed = false;
    context_->agenda.Add({Topic::kRecord, name}, Act(name, &slot));
  }
  if (context_->names.KindOf(name) == Kind::kLock) tickets_->Update(name);
  if (!ownership_->InFlight(name) && !ownership_->Owns(name) &&
      !slot.read_due && RetryAt(name, slot) <= context_->now &&
      grants_->FirstWaiter(name) == nullptr) {
    slots_.erase(name);
  }
}

// A refused request that no caller waits for is repeated ever more rarely.
Time Records::RetryAt(const std::string& name, const Slot& slot) const {
  if (!slot.error || IsOutage(*slot.error) || AwaitsRecheck(name) ||
      grants_->FirstWaiter(name) != nullptr) {
    return slot.retry_at;
  }
  return slot.retry_at + backoff::kRecordRefused.Pause(slot.failures - 1) -
         backoff::kRecordRefused.first;
}

Time Records::Act(const std::string& name, Slot* slot) {
  Grant* const first = grants_->FirstWaiter(name);
  if (const Time at = RetryAt(name, *slot); context_->now < at) {
    if (first != nullptr && !first->error) first->error = slot->error;
    return at;
  }
  if (Grant* const holder = grants_->Holder(name)) {
    if (ownership_->Owns(name)) MaintainHeld(holder, slot);
    return kNever;
  }
  if (ownership_->Owns(name)) return Retire(name, slot);
  if (slot->read_due) {
    Read(name);
    return kNever;
  }
  const std::optional<Time> garbage_at = CollectGarbage(name);
  if (!garbage_at) return kNever;
  if (first == nullptr) return *garbage_at;
  return std::min(*garbage_at, Contend(first, slot));
}

bool Records::AwaitsRecheck(const std::string& name) const {
  const Grant* const holder = grants_->Holder(name);
  return holder != nullptr && holder->award()->AwaitsRecheck();
}

bool Records::Admit(const std::string& name) {
  return context_->outbox.Admit(
      {Topic::kRecord, name},
      AwaitsRecheck(name) ? Outbox::Queue::kRecheck : Outbox::Queue::kCleanup,
      context_->now);
}

void Records::Read(const std::string& name) {
  if (Admit(name)) ownership_->Read(name);
}

Time Records::Contend(Grant* grant, Slot* slot) {
  const Ownership::Barrier barrier = ownership_->barrier();
  if (barrier == Ownership::Barrier::kMemberNotHeld ||
      view_->last_complete_list() == 0) {
    grant->busy.reset();
    return kNever;  // Grants::Review wakes us
  }
  if (barrier != Ownership::Barrier::kNone) return AwaitBarrier(barrier, grant);
  if (context_->now < slot->create_at && grant->busy) return slot->create_at;
  const Entry* const entry = view_->Find(grant->name());
  if (entry != nullptr && view_->Blocks(*entry)) {
    // A try asks the API server, and so does a waiter that the watch does not
    // serve. It reads, because a create that fails is still charged to a quota.
    if (view_->fresh() && !entry->unwatched &&
        (!grant->one_try() || grant->busy)) {
      grant->Block(BlockerOf(*entry, *view_, *context_));
    } else {
      Read(grant->name());
    }
    return kNever;
  }
  if (const std::optional<Grant::Delay> delay = grant->DelayCreation()) {
    if (delay->is_pause) slot->create_at = delay->until;
    grant->Block(delay->blocker);
    return delay->until;
  }
  grant->busy.reset();
  if (grant->AdmitCreation()) {
    Object record;
    record.name = grant->name();
    grant->Describe(&record);
    ownership_->Create(grant->id(), std::move(record));
  }
  return kNever;
}

Time Records::AwaitBarrier(Ownership::Barrier barrier, Grant* grant) {
  if (barrier == Ownership::Barrier::kVersionsTooDense) {
    grant->SetError({ErrorCode::kRefused, kDenseVersions});
    return kNever;
  }
  grant->busy.reset();
  if (barrier == Ownership::Barrier::kVersionsFell) {
    if (!grant->error) ++context_->stats.generations_refused;
    grant->SetError(VersionsFell());
  }
  return context_->now + kCheckVersions;
}

void Records::MaintainHeld(Grant* holder, Slot* slot) {
  const std::string& name = holder->name();
  if (ownership_->CheckRemoved(name)) {
    holds_->Cancel(name);
    holder->Lose(kRecordDeleted);
  } else if (holder->award()->AwaitsProof() || AwaitsRecheck(name)) {
    Read(name);
  } else if (GetsUpdates(name)) {
    Update(name,
           GROUP_CANARY(kEndsWhileHeld)
               ? std::optional(holds_->Of(name).at_least)
               : std::nullopt,
           slot);
  }
}

// Deletes a record of ours that has no grant, once its hold is over (S17, S20).
Time Records::Retire(const std::string& name, Slot* slot) {
  if (ownership_->CheckRemoved(name)) holds_->Cancel(name);
  const Entry* const entry = ownership_->EntryOfOwn(name);
  if (entry != nullptr && entry->terminating) {
    ownership_->Abandon(name);
    OnGone(name, slot);
    return context_->now;
  }
  const Hold& hold = holds_->Of(name);
  const Duration kept = Until(hold.End(), context_->moment);
  if (kept <= Duration{0}) {
    // Other members must not take a record that we cannot delete for work.
    if ((!slot->updates.undeletable || Update(name, WallTime{}, slot)) &&
        Admit(name)) {
      ownership_->DeleteOwn(name);
    }
    return kNever;
  }
  const bool may_work = hold.at_most > context_->moment.wall;
  if (StoreHold(name, may_work, slot)) grants_->OnFreed(name);
  if (Grant* const first = grants_->FirstWaiter(name)) {
    Blocker blocker;
    blocker.holder = context_->options.identity;
    blocker.kept_until = hold.End();
    first->Block(blocker);
  }
  return context_->now +
         (may_work ? Until(hold.at_most, context_->moment) : kept);
}

// Brings a record that only its hold keeps up to date. True if it is.
bool Records::StoreHold(const std::string& name, bool may_work, Slot* slot) {
  Updates& updates = slot->updates;
  const Hold& hold = holds_->Of(name);
  if (updates.dropped_as_ended == !may_work && hold.changes.empty()) {
    return true;
  }
  if (!Update(name, may_work ? std::nullopt : std::optional(hold.at_least),
              slot)) {
    return false;
  }
  updates.dropped_as_ended = !may_work;
  updates.stored.reset();
  return true;
}

bool Records::IsStalled(const std::string& name) const {
  const Grant* const holder = grants_->Holder(name);
  return holder != nullptr && holder->IsStalled();
}

bool Records::GetsUpdates(const std::string& name) const {
  return holds_->Has(name) || IsStalled(name) ||
         context_->names.KindOf(name) == Kind::kWorker;
}

// Brings the stored record up to date. True if it is.
bool Records::Update(const std::string& name, std::optional<WallTime> ended,
                     Slot* slot) {
  const Updates& updates = slot->updates;
  if (updates.stored == nullptr) {
    Read(name);
    return false;
  }
  const Object& stored = *updates.stored;
  const Hold& hold = holds_->Of(name);
  const std::optional<WallTime> keep_until =
      hold.changes.empty() ? stored.keep_until
                           : std::max(hold.at_least, hold.at_most);
  // An end is final.
  if (stored.ended) ended = stored.ended;
  const bool stalled = stored.stalled || IsStalled(name);
  if (stored.keep_until == keep_until && stored.stalled == stalled &&
      stored.ended == ended && stored.failing == updates.failing &&
      stored.proven == updates.proven) {
    holds_->AnswerChanges(name, Reply::Outcome::kOk, "");
    return true;
  }
  if (!Admit(name)) return false;
  Object wanted = stored;
  wanted.keep_until = keep_until;
  wanted.ended = ended;
  wanted.stalled = stalled;
  wanted.failing = updates.failing;
  wanted.proven = updates.proven;
  ownership_->Update(stored, std::move(wanted));
  return false;
}

void Records::SetHealth(const std::string& worker,
                        std::vector<std::int32_t> failing, bool proven) {
  Updates& updates = slots_.at(worker).updates;
  if (updates.failing == failing && updates.proven == proven) return;
  updates.failing = std::move(failing);
  updates.proven = proven;
  context_->Wake(Topic::kRecord, worker);
}

// Deletes the record that the view shows, if that is allowed and due. Otherwise
// returns when it may be.
std::optional<Time> Records::CollectGarbage(const std::string& name) {
  using Garbage = Ownership::Garbage;
  const Entry* const entry = view_->Find(name);
  if (entry == nullptr || entry->terminating) return kNever;
  const Garbage garbage = ownership_->Classify(*entry);
  if (garbage == Garbage::kNo) {
    // A record of ours becomes garbage when the member has a term again.
    return view_->IsOwn(*entry) ? context_->now + kWatchLag : kNever;
  }
  // Unless a caller waits, an owner that is still there judges its own hold.
  if (garbage == Garbage::kEnded && !entry->owner->uid.empty() &&
      grants_->FirstWaiter(name) == nullptr) {
    return kNever;
  }
  const Time at =
      garbage == Garbage::kOwn
          ? entry->since + kWatchLag
          : context_->now + std::min(view_->HoldLeft(*entry), kLookAtWall);
  if (context_->now < at) return at;
  if (Admit(name)) ownership_->DeleteGarbage(name);
  return std::nullopt;
}

void Records::On(const Request& request, const Response& response) {
  using Shown = Ownership::Finding::Kind;
  const std::string& name = request.object.name;
  Slot& slot = slots_[name];
  context_->Wake(Topic::kRecord, name);
  Grant* const first = grants_->FirstWaiter(name);
  const auto [shown, error] =
      ownership_->On(request, response, first == nullptr ? "" : first->id());
  if (response.result || !error) {
    slot.error.reset();
    slot.read_due = false;
  }
  switch (shown) {
    case Shown::kFailed:
      return OnError(request, *error, &slot);
    case Shown::kAwarded:
      first->Accept(request.object, response.result->objects.front());
      OnStored(request, response.result->objects.front(), &slot);
      [[fallthrough]];
    case Shown::kNotAwarded:
      slot.failures = 0;
      return;
    case Shown::kOwn:
      return OnStored(request, response.result->objects.front(), &slot);
    case Shown::kAbsent:
      view_->NoteDeleted(name, request.object.uid, request.object.version);
      slot.create_at = Time{0};
      slot.failures = 0;
      [[fallthrough]];
    case Shown::kOrphan:
      return OnGone(name, &slot);
    case Shown::kForeign:
      OnGone(name, &slot);
      return OnForeign(response.result->objects.front(), &slot);
  }
}

// Our record of that name, if we had one, is gone or beyond our reach.
void Records::OnGone(const std::string& name, Slot* slot) {
  if (Grant* const holder = grants_->Holder(name)) {
    // The watch has not shown this, so it may have missed a restore.
    if (holder->lost() == nullptr) feed_->ListAgain();
    holder->Lose(kRecordDeleted);
  }
  holds_->Forget(name);
  slot->updates = {};
  grants_->OnFreed(name);
}

void Records::OnStored(const Request& request, const Object& record,
                       Slot* slot) {
  const Object& sent = request.object;
  if (request.verb == Verb::kUpdate &&
      (record.keep_until != sent.keep_until || record.ended != sent.ended ||
       record.stalled != sent.stalled || record.failing != sent.failing ||
       record.proven != sent.proven)) {
    return OnError(request, ChangedByAdmission(sent.name), slot);
  }
  if (request.verb == Verb::kCreate) slot->updates.failing = sent.failing;
  if (GetsUpdates(sent.name) || slot->updates.undeletable) {
    slot->updates.stored = std::make_unique<Object>(record);
  }
}

void Records::OnForeign(const Object& record, Slot* slot) {
  Grant* const first = grants_->FirstWaiter(record.name);
  // The watch shows the end of a shard, but a waiter for a lock has to ask.
  if (context_->names.KindOf(record.name) == Kind::kLock || !record.labelled) {
    view_->NoteRecord(record);
  }
  const Entry* const entry = view_->Find(record.name);
  const bool known = entry != nullptr && entry->uid == record.uid;
  if (known) slot->seen = entry->serial;
  if (known || !slot->view_changed) slot->create_at = context_->now + kTryAgain;
  if (first == nullptr) return;
  if (known && entry->owner != nullptr && !view_->fresh()) {
    expiry_->Refresh(entry->owner->name);
  }
  Blocker blocker;
  blocker.holder = record.holder;
  first->Block(known ? BlockerOf(*entry, *view_, *context_) : blocker);
}

void Records::OnConflict(const std::string& name, Slot* slot) {
  const Entry* const entry = view_->Find(name);
  // A proxy may have replayed our create, so an unexplained record is read.
  slot->read_due = entry == nullptr || view_->IsOwn(*entry) || !view_->fresh();
  Grant* const first = grants_->FirstWaiter(name);
  if (!slot->read_due && first != nullptr) {
    first->Block(BlockerOf(*entry, *view_, *context_));
  }
}

void Records::OnError(const Request& request, const StoreError& error,
                      Slot* slot) {
  const std::string& name = request.object.name;
  const bool create = request.verb == Verb::kCreate;
  if (create && error.code == ErrorCode::kConflict) {
    return OnConflict(name, slot);
  }
  if (request.verb == Verb::kUpdate) {
    slot->updates.stored.reset();
    if (error.code == ErrorCode::kConflict) return;
    if (IsRefusal(error)) {
      holds_->AnswerChanges(name, Reply::Outcome::kForbidden, error.message);
    }
  }
  // Deleting and marking take turns, so that neither blocks the other.
  if (ownership_->Owns(name) && error.code != ErrorCode::kThrottled) {
    slot->updates.undeletable = request.verb == Verb::kDelete &&
                                (IsRefusal(error) || slot->failures > 0);
  }
  ++context_->stats.request_failures;
  if (create && error.code == ErrorCode::kOutcomeUnknown) slot->read_due = true;
  // An API server that has just started refuses all requests for a moment, so
  // the outage before must not count as refusals.
  if (!IsOutage(error) && slot->error && IsOutage(*slot->error)) {
    slot->failures = 0;
  }
  slot->error = error;
  slot->failures =
      std::min(slot->failures, backoff::kRecordRefused.Doublings()) + 1;
  const Backoff& pause =
      IsOutage(error) ? backoff::kRecord : backoff::kRecordRefused;
  slot->retry_at = context_->now + pause.WithJitter(0, &context_->random);
  if (AwaitsRecheck(name)) {
    // Retry-After must leave time for another try.
    slot->retry_at +=
        std::min(error.retry_after, ownership_->LongestPromise() / 2);
  }
  if (warnings_.Allows(context_->now)) {
    context_->Warn("Request for a record failed", name, error.message);
  }
  if (Grant* const first = grants_->FirstWaiter(name)) {
    first->busy.reset();
    first->SetError(error);
  }
}

bool Records::Settled() const {
  return std::ranges::all_of(slots_, [this](const auto& named) {
    const auto& [name, slot] = named;
    if (ownership_->InFlight(name) || slot.read_due) return false;
    if (!ownership_->Owns(name)) return true;
    const Hold& hold = holds_->Of(name);
    const WallTime now = context_->moment.wall;
    return hold.End() > now && hold.changes.empty() &&
           (hold.at_most > now ||
            slot.updates.dropped_as_ended.value_or(false) ||
            slot.failures >= kUpdatesBeforeLeaving);
  });
}

}  // namespace tenure::group
