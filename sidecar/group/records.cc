// The requests for a name, and their responses. record_creation.cc decides on
// creates, and record_upkeep.cc on updates and deletes.
#include "sidecar/group/records.h"

#include <algorithm>
#include <chrono>
#include <utility>

#include "sidecar/group/canary.h"

namespace tenure::group {
namespace {

using std::chrono::milliseconds;
using Verb = Request::Verb;

// A waiter that the watch does not serve asks this often.
constexpr Duration kTryAgain = milliseconds(1500);
constexpr Duration kAfterError = milliseconds(250);
constexpr Duration kAfterRefusal = milliseconds(2000);
constexpr int kRefusalDoublings = 4;
constexpr Duration kBetweenWarnings = std::chrono::seconds(60);

bool IsPassing(const StoreError& error) {
  return !Answered(error.code) || error.code == ErrorCode::kThrottled;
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
  if (slot.own && !slot.own->changes.empty()) {
    const Time until = slot.own->changes.front().until;
    if (context_->now < until) {
      context_->agenda.Add(task, until);
    } else {
      AnswerChanges(Reply::Outcome::kUncertain,
                    "the API server has not stored the new limits in time",
                    &*slot.own);
    }
  }
  const Time next = slot.in_flight ? kNever : Act(name, &slot);
  if (context_->names.KindOf(name) == Kind::kLock) TendTicket(name, &slot);
  context_->agenda.Add(task, next);
  if (!slot.in_flight && !slot.own && !slot.read_due &&
      RetryAt(name, slot) <= context_->now &&
      grants_->FirstWaiter(name) == nullptr) {
    slots_.erase(name);
  }
}

// A refused request that no caller waits for is repeated ever more rarely.
Time Records::RetryAt(const std::string& name, const Slot& slot) {
  if (!slot.error || IsPassing(*slot.error) ||
      grants_->FirstWaiter(name) != nullptr) {
    return slot.retry_at;
  }
  const int doublings = std::min(slot.failures - 1, kRefusalDoublings);
  return slot.retry_at + kAfterRefusal * ((1 << doublings) - 1);
}

Time Records::Act(const std::string& name, Slot* slot) {
  Grant* const first = grants_->FirstWaiter(name);
  if (const Time at = RetryAt(name, *slot); context_->now < at) {
    if (first != nullptr && !first->error) first->error = slot->error;
    return at;
  }
  if (slot->own) return TendOwn(name, slot);
  // A holder that has lost its record may still be at work.
  if (grants_->Holder(name) != nullptr) return kNever;
  if (slot->read_due) {
    Read(name, slot);
    return kNever;
  }
  const std::optional<Time> garbage_at = CollectGarbage(name, slot);
  if (!garbage_at) return kNever;
  if (first == nullptr) return *garbage_at;
  return std::min(*garbage_at, Contend(first, slot));
}

void Records::Send(Verb verb, Object object, Slot* slot) {
  const Task task{Topic::kRecord, object.name};
  if (!context_->outbox.Admit(task, Outbox::Queue::kCleanup, context_->now)) {
    return;
  }
  slot->in_flight = true;
  slot->view_changed = false;
  slot->asked_about = object.uid;
  Request request;
  request.verb = verb;
  request.object = std::move(object);
  if (verb == Verb::kDelete && GROUP_CANARY(kDeletesByName)) {
    request.object.uid.clear();
  }
  context_->outbox.Send(task, std::move(request));
}

void Records::Read(const std::string& name, Slot* slot) {
  Object object;
  object.name = name;
  if (const Entry* const entry = view_->Find(name)) object.uid = entry->uid;
  Send(Verb::kRead, std::move(object), slot);
}

// S22: only a read that was sent after the run's report counts.
void Records::Prove(Grant* run, Slot* slot) {
  Read(run->name, slot);
  if (slot->in_flight) run->proof = Grant::Proof::kSent;
}

void Records::On(const Request& request, const Response& response) {
  const std::string& name = request.object.name;
  Slot& slot = slots_[name];
  slot.in_flight = false;
  context_->Wake(Topic::kRecord, name);
  const auto answered = [&response](ErrorCode code) {
    return !response.result && response.result.error().code == code;
  };
  const bool absent =
      request.verb == Verb::kDelete
          ? response.result || answered(ErrorCode::kNotFound) ||
                answered(ErrorCode::kConflict)
          : request.verb == Verb::kRead && answered(ErrorCode::kNotFound);
  if (!response.result && !absent) {
    return OnError(request, response.result.error(), &slot);
  }
  slot.error.reset();
  if (absent) {
    view_->NoteDeleted(name, slot.asked_about, request.object.version);
    slot.read_due = false;
    slot.create_at = Time{0};
    slot.failures = 0;
    Forget(name, &slot);
  } else if (request.verb == Verb::kCreate) {
    OnCreated(request, response.result->objects.front(), &slot);
  } else if (request.verb == Verb::kRead) {
    OnRead(response.result->objects.front(), &slot);
  } else if (const Object& record = response.result->objects.front();
             record.keep_until == request.object.keep_until &&
             record.ended == request.object.ended &&
             record.failing == request.object.failing) {
    slot.own->stored = std::make_unique<Object>(record);
  } else {
    OnError(request, ChangedByAdmission(name), &slot);
  }
}

void Records::OnRead(const Object& record, Slot* slot) {
  slot->read_due = false;
  if (slot->own && slot->own->uid == record.uid) {
    slot->own->stored = std::make_unique<Object>(record);
    Grant* const run = grants_->Holder(record.name);
    if (run != nullptr && run->proof == Grant::Proof::kSent) {
      run->proof = Grant::Proof::kIntact;
      context_->Wake(Topic::kRun, run->facts.grant);
    }
    return;
  }
  Forget(record.name, slot);
  Grant* const first = grants_->FirstWaiter(record.name);
  if (record.holder == context_->options.identity && context_->term != 0 &&
      !record.terminating) {
    Own& own = slot->own.emplace(Own{});
    own.uid = record.uid;
    own.version = record.version;
    own.after_list = view_->lists_begun();
    if (GROUP_CANARY(kAdoptsRecord) && first != nullptr) {
      grants_->Award(first, record);
    }
    return;
  }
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
  Block(first, known ? grants_->BlockerOf(*entry) : blocker);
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
  if (request.verb == Verb::kUpdate) {
    slot->own->stored.reset();
    if (error.code == ErrorCode::kConflict) return;
    if (IsRefusal(error)) {
      AnswerChanges(Reply::Outcome::kForbidden, error.message, &*slot->own);
    }
  }
  // Deleting and marking take turns, so that neither blocks the other.
  if (slot->own && error.code != ErrorCode::kThrottled) {
    slot->own->undeletable = request.verb == Verb::kDelete &&
                             (IsRefusal(error) || slot->failures > 0);
  }
  ++context_->stats.request_failures;
  if (create && error.code == ErrorCode::kOutcomeUnknown) slot->read_due = true;
  const Duration pause = IsPassing(error) ? kAfterError : kAfterRefusal;
  // An API server that has just started refuses all requests for a moment, so
  // the outage before must not count as refusals.
  if (!IsPassing(error) && slot->error && IsPassing(*slot->error)) {
    slot->failures = 0;
  }
  slot->error = error;
  slot->failures = std::min(slot->failures, kRefusalDoublings) + 1;
  slot->retry_at = context_->now + context_->Jitter(pause) + pause;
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

}  // namespace tenure::group
