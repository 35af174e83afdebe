#include "sidecar/core/group/locks/locks.h"

#include <algorithm>
#include <chrono>
#include <string>
#include <utility>

namespace tenure::group {
namespace {

constexpr Duration kWarnIfKeptFor = std::chrono::minutes(1);
// A silent caller that is still connected may only have a busy event loop.
constexpr Duration kLongestBusy = std::chrono::minutes(10);

}  // namespace

bool Locks::Admit(const Call& call) {
  if (!grants_->Admit(call)) return false;
  Context& context = *grants_->context();
  if (std::cmp_less(context.stats.records, kMaxRecords)) return true;
  context.Respond(call.id, Reply::Outcome::kLimit,
                  "the group has " + std::to_string(kMaxRecords) +
                      " records, which is the limit; use shards or a shorter "
                      "hold-at-least");
  return false;
}

void Locks::Acquire(const Call& call) {
  if (Admit(call)) grants_->Add<LockGrant>(this, call);
}

void Locks::ChangeHold(const Call& call) {
  const auto* const lock = grants_->Find<LockGrant>(call.grant);
  holds_.Change(call,
                lock != nullptr && lock->MayChangeHold() ? lock->name() : "");
}

LockGrant::LockGrant(Grants* grants, Locks* locks, const Call& call)
    : Grant(grants, grants->context()->names.Lock(call.key), call),
      locks_(locks),
      hold_(call.hold) {}

std::optional<Grant::Delay> LockGrant::DelayCreation() {
  if (!grants_->view().fresh()) return std::nullopt;
  Delay delay;
  delay.until = locks_->tickets().TurnOfOthers(name());
  if (context_->now >= delay.until) return std::nullopt;
  delay.blocker.doubt = "it is left to a pod that has waited longer";
  delay.blocker.proof = delay.until - context_->now;
  return delay;
}

bool LockGrant::AdmitCreation() {
  return context_->outbox.Admit({Topic::kRecord, name()},
                                Outbox::Queue::kNewLock, context_->now);
}

void LockGrant::Describe(Object* record) const {
  Grant::Describe(record);
  const Duration hold = std::max(hold_.at_least, hold_.at_most);
  if (hold > Duration{0}) {
    record->keep_until = EndOfLimit(context_->moment.wall, hold);
  }
}

void LockGrant::OnAwarded(const Object& sent, const Object& /*record*/) {
  if (sent.keep_until) {
    locks_->holds().Begin(name(), id(), hold_, *sent.acquired);
  }
  // The next caller of this pod queues behind the other pods.
  locks_->tickets().End(name());
  OnLocked();
}

void LockGrant::Lose(const char* why) {
  // Otherwise the grant may be destroyed.
  const bool worked = state() == State::kHeld && lost() == nullptr;
  Grant::Lose(why);
  if (worked && bound_) BeginKeepingKey();
}

// A lock with `holdAtMost` has its own limit, which its hold enforces.
bool LockGrant::MayBeBusy() const {
  return bound_ && locks_->holds().Of(name()).at_most == WallTime{};
}

Time LockGrant::LapsesAt() const {
  const Time usual = Grant::LapsesAt();
  return MayBeBusy() ? std::max(usual, LastHeard() + kLongestBusy) : usual;
}

// Most callers have left when the member can write again.
bool LockGrant::IsStalled() const {
  return bound_ && lost() != nullptr && state() == State::kHeld &&
         context_->MemberIsHeld();
}

void LockGrant::Advance() {
  FollowKeptKey();
  Grant::Advance();
}

void LockGrant::BeginKeepingKey() { warn_at_ = context_->now + kWarnIfKeptFor; }

void LockGrant::FollowKeptKey() {
  if (context_->now < warn_at_) return WakeAt(warn_at_);
  warn_at_ = kNever;
  WarnOfKeptKey();
}

void LockGrant::WarnOfKeptKey() {
  context_->Warn("A lost lock has kept its key for a minute", name(),
                 "the caller of " + facts_.key +
                     " was told to stop, and has not unlocked it");
}

std::int64_t* LockGrant::Gauge() const {
  if (state() == State::kWaiting) return &context_->stats.locks_waiting;
  return state() == State::kHeld ? &context_->stats.locks_held : nullptr;
}

}  // namespace tenure::group
