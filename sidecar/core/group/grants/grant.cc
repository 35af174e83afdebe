#include "sidecar/core/group/grants/grant.h"

#include <algorithm>
#include <utility>

#include "sidecar/core/authority/kernel/lease_record.h"
#include "sidecar/core/group/canary.h"
#include "sidecar/core/group/grants/grants.h"
#include "sidecar/support/base/rfc3339.h"

namespace tenure::group {

Grant::Grant(Grants* grants, std::string name, const Call& call)
    : grants_(grants),
      context_(grants->context()),
      call_(WaitingCall(call, context_->now)),
      lapse_(call.lapse),
      bound_(call.bound),
      name_(std::move(name)),
      has_caller_(true),
      watched_(call.watched) {
  facts_.grant = call.grant;
  facts_.key = call.key;
  facts_.shards = call.shards;
}

Grant::Grant(Grants* grants, std::string name)
    : grants_(grants), context_(grants->context()), name_(std::move(name)) {
  facts_.grant = grants->NewId(context_->names.KindOf(name_));
}

void Grant::SetState(State next) {
  grants_->Uncount(this);
  state_ = next;
  if (award_ != nullptr && (next == State::kWaiting || next == State::kEnded)) {
    award_ = nullptr;
    grants_->ownership()->Free(id());
  }
  if (next != State::kEnded) grants_->Count(this, /*first_in_line=*/true);
  context_->Wake(Topic::kRecord, name_);
  Changed();
}

void Grant::Changed() { WakeAt(context_->now); }

bool Grant::AdmitCreation() {
  return context_->outbox.Admit({Topic::kRecord, name_}, Outbox::Queue::kCreate,
                                context_->now);
}

void Grant::Describe(Object* record) const {
  record->key = facts_.key;
  record->shards = facts_.shards;
  record->watched = watched_;
}

void Grant::Accept(const Object& sent, const Object& record) {
  award_ = &grants_->ownership()->AwardOf(id());
  facts_.holder = record.mark;
  facts_.generation = award_->generation;
  busy.reset();
  error.reset();
  OnAwarded(sent, record);
}

void Grant::Confirm() {
  SetState(State::kHeld);
  ++context_->stats.granted;
  if (call_) GiveTime(call_->id(), Call::Verb::kQuery);
  call_.reset();
}

void Grant::Block(Blocker blocker) {
  busy = std::move(blocker);
  error.reset();
  WakeAt(context_->now);
}

void Grant::SetError(StoreError failure) {
  error = std::move(failure);
  WakeAt(context_->now);
}

void Grant::Lose(const char* why) {
  if (state_ == State::kVerifying) return Withdraw();
  if (state_ == State::kWaiting) return End();
  if (lost_ != nullptr) return;
  lost_ = why;
  ++context_->stats.lost;
  context_->Warn("Lost a grant", name_, why);
  Changed();
}

void Grant::Refuse(Reply reply) {
  reply.call = call_->id();
  call_.reset();
  context_->out.replies.push_back(std::move(reply));
  End();
}

void Grant::End() {
  if (call_) {
    context_->Respond(call_->id(), Reply::Outcome::kLost,
                      "the caller has unlocked the grant");
  }
  FailQueries();
  SetState(State::kEnded);
  grants_->Destroy(this);
}

void Grant::FailQueries() {
  for (const PendingQuery& query : std::exchange(queries_, {})) {
    context_->Respond(query.call, Reply::Outcome::kLost, "the grant has ended");
  }
}

void Grant::Unlock(const Call& call) {
  Release(call.id, Reply::Outcome::kOk, "");
}

void Grant::Release(std::uint64_t call, Reply::Outcome outcome,
                    std::string text) {
  grants_->Release(this, {name_, call, outcome, std::move(text)});
}

void Grant::Review() {
  WakeAt(context_->now);
  context_->Wake(Topic::kRecord, name_);
  // A caller goes on waiting in the next term. Our own requests do not.
  if (award_ != nullptr ? award_->term_ended
                        : !has_caller_ && asked_in_term_ != context_->term()) {
    Lose("the sidecar could not renew its membership");
  } else if (award_ != nullptr && award_->recheck == Award::Recheck::kOverdue) {
    Lose("the sidecar could not read its record for a lease duration");
  }
}

void Grant::OnShutdown() {
  if (call_) Refuse(Refusal(Reply::Outcome::kDraining, kDrainingText));
}

void Grant::Advance() {
  if (call_) {
    if (auto refusal = call_->Judge(this, grants_)) Refuse(*std::move(refusal));
    return;
  }
  if (state_ == State::kWaiting) return;
  AnswerQueries();
  if (const Time at = LapsesAt(); context_->now < at) return WakeAt(at);
  Lose("its application has stopped asking about it");
  OnLapsed();
}

Time Grant::LapsesAt() const {
  if (lapse_ == Lapse::kNo && (bound_ || lost_ == nullptr)) return kNever;
  const Duration silence = grants_->ownership()->LongestPromise();
  return LastHeard() + (GROUP_CANARY(kLapsesEarly) ? silence / 4 : silence);
}

void Grant::Query(const Call& call) {
  if ((call.verb != Call::Verb::kQuery && call.verb != NewsVerb()) ||
      (state_ != State::kHeld && state_ != State::kLeaving)) {
    context_->Respond(call.id, Reply::Outcome::kLost, kUnknownGrantText);
    return;
  }
  if (lapse_ == Lapse::kUntilQueried) lapse_ = Lapse::kNo;
  // A grant must not lapse while its caller waits for this reply.
  const Time latest = last_reply() + grants_->ownership()->LongestPromise() / 2;
  queries_.push_back(
      {call.id, call.verb, std::min(After(context_->now, call.wait), latest)});
  WakeAt(context_->now);
}

void Grant::AnswerQueries() {
  const bool news = news_;
  std::erase_if(queries_, [&](const PendingQuery& query) {
    const bool early = news && query.verb == NewsVerb();
    const bool uncertain = !context_->MemberIsHeld();
    if (bound_ && !timed_out_ && (lost_ != nullptr || uncertain)) {
      refused_at_ = context_->now;
    }
    if (lost_ != nullptr) {
      context_->Respond(query.call, Reply::Outcome::kLost,
                        std::string("the grant has ended: ") + lost_);
    } else if (uncertain) {
      context_->Respond(query.call, Reply::Outcome::kUncertain,
                        "uncertain: the sidecar could not renew in time");
    } else if (early || context_->now >= query.until) {
      GiveTime(query.call, query.verb);
      if (early) news_ = false;
    } else {
      WakeAt(query.until);
      return false;
    }
    return true;
  });
}

void Grant::GiveTime(std::uint64_t call, Call::Verb /*verb*/) {
  Reply& reply = context_->Respond(call, Reply::Outcome::kOk);
  reply.facts = facts_;
  grants_->ownership()->Promise(id(), &reply);
}

std::string Grant::BusyText(const Blocker& blocker) const {
  const std::string pod(PodOf(blocker.holder));
  if (blocker.kept_until) {
    return "the lock is kept by hold-at-least for " + pod + " until " +
           FormatSecondsTime(*blocker.kept_until);
  }
  return pod.empty() ? "the lock is busy" : "the lock is held by " + pod;
}

const char* Grant::SlowText() const {
  return "no verdict came in time: the API server is slow, or more locks are "
         "requested than --lock-rate allows";
}

}  // namespace tenure::group
