// Grant: one claim on a record, from its request to its end. This class has the
// life that all claims share. Locks, tickets, runs, jobs, workers and shards
// derive from it, and each keeps its own fields. They can delay the creation of
// the record, the first promise and the release; Ownership checks each of
// these.
//
// Grants owns every Grant. A method that can end the grant also destroys it.
//
// Thread safety: one thread at a time.
#ifndef TENURE_GROUP_GRANTS_GRANT_H_
#define TENURE_GROUP_GRANTS_GRANT_H_

#include <algorithm>
#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "sidecar/core/group/context.h"
#include "sidecar/core/group/grants/waiting_call.h"
#include "sidecar/core/group/ownership/award.h"

namespace tenure::group {

class Grants;

class Grant {
 public:
  enum class State {
    kWaiting,
    // It has its record. A worker awaits a list (S19), a run a read (S22).
    kVerifying,
    kHeld,
    kRecording,  // a run has ended, and keeps its lock until that is stored
    kLeaving,    // a worker has given up its record, and still has shards
    kEnded,
  };
  // Keeps a waiter from a record that is free.
  struct Delay {
    Blocker blocker;
    Time until{0};
    bool is_pause = false;  // it lasts even if its cause ends
  };

  Grant(const Grant&) = delete;
  Grant& operator=(const Grant&) = delete;
  virtual ~Grant() = default;

  const std::string& id() const { return facts_.grant; }
  const std::string& name() const { return name_; }  // of the record
  const GrantFacts& facts() const { return facts_; }
  State state() const { return state_; }
  Time asked() const { return asked_; }
  const char* lost() const { return lost_; }  // why; null: it is not
  // Null while it waits.
  const Award* award() const { return award_; }
  std::uint64_t version() const {
    return award_ == nullptr ? 0 : award_->version;
  }
  bool has_record() const {
    return award_ != nullptr && state_ != State::kLeaving;
  }
  bool has_caller() const { return has_caller_; }
  bool one_try() const { return call_ && call_->one_try(); }
  // The start of its caller's silence. REQUIRES: it has been confirmed.
  Time last_reply() const {
    return award_->promised_at.value_or(silent_since_);
  }

  // Records calls these for the first waiter of a name, in this order.
  virtual std::optional<Delay> DelayCreation() { return std::nullopt; }
  // Whether the outbox admits the create.
  virtual bool AdmitCreation();
  // Sets the annotations of the new record.
  virtual void Describe(Object* record) const;
  void Accept(const Object& sent, const Object& record);

  // Makes the first promise. REQUIRES: it has its record, and the member is
  // held.
  virtual void Confirm();
  // A grant that is not confirmed gives up its record, and waits again.
  void Withdraw() { SetState(State::kWaiting); }
  virtual void Block(Blocker blocker);
  // Remembers a failed request, as the reason why its caller waits.
  void SetError(StoreError failure);
  // Makes no further promise. The record stays while the caller may work.
  virtual void Lose(const char* why);
  // The same for work that may hang, whose queries must not keep the record.
  void TimeOut(const char* why) {
    timed_out_ = true;
    Lose(why);
  }
  // REQUIRES: no caller relies on it; see Ownership::Free.
  virtual void End();

  virtual void Query(const Call& call);
  virtual void Unlock(const Call& call);
  // Runs when its task on the agenda is due.
  virtual void Advance();
  // The membership or the view has changed.
  virtual void Review();
  virtual void OnShutdown();

  // Whether its record has to show that its work does not stop.
  virtual bool IsStalled() const { return false; }
  // The metric that counts it in its present state, or null.
  virtual std::int64_t* Gauge() const { return nullptr; }
  // For WaitingCall.
  virtual std::string BusyText(const Blocker& blocker) const;
  virtual const char* SlowText() const;
  virtual bool OutlastsRefusal(const StoreError& /*refusal*/) const {
    return false;
  }

  // The reasons why it waits, as far as they are known.
  std::optional<Blocker> busy;
  std::optional<StoreError> error;

 protected:
  // For an application's call.
  Grant(Grants* grants, std::string name, const Call& call);
  // For a ticket or a shard, which this member requests by itself.
  Grant(Grants* grants, std::string name);

  virtual void OnAwarded(const Object& /*sent*/, const Object& /*record*/) {
    Confirm();
  }
  // Wakes the parts that follow this grant.
  virtual void Changed();
  // When it ends, unless its caller is heard of again (S17).
  virtual Time LapsesAt() const;
  // A bound caller also shows that it is alive by a query that gets no time.
  Time LastHeard() const { return std::max(last_reply(), refused_at_); }
  virtual void OnLapsed() { End(); }
  // The verb of the queries that `news_` answers early.
  virtual Call::Verb NewsVerb() const { return Call::Verb::kQuery; }
  virtual void GiveTime(std::uint64_t call, Call::Verb verb);

  void SetState(State next);
  void WakeAt(Time at) { context_->agenda.Add({Topic::kGrant, id()}, at); }
  // Ends the grant with this reply to its waiting caller.
  void Refuse(Reply reply);
  void FailQueries();
  // Ends a grant whose work has stopped. `call`, unless 0, gets its reply once
  // the record is deleted.
  void Release(std::uint64_t call, Reply::Outcome outcome, std::string text);

  Grants* const grants_;
  Context* const context_;
  GrantFacts facts_;
  std::optional<WaitingCall> call_;  // until it has its reply
  Time silent_since_{0};             // counts until the first promise
  Lapse lapse_ = Lapse::kYes;
  const bool bound_ = false;
  Time refused_at_{0};  // its last query that got no time, if it is bound
  bool news_ = false;   // its facts have changed since the last reply

 private:
  struct PendingQuery {
    std::uint64_t call = 0;
    Call::Verb verb = Call::Verb::kQuery;
    Time until{0};
  };

  void AnswerQueries();

  const std::string name_;
  const Time asked_ = context_->now;
  const std::int64_t asked_in_term_ = context_->term();
  const bool has_caller_ = false;
  const bool watched_ = false;
  State state_ = State::kWaiting;
  const Award* award_ = nullptr;
  const char* lost_ = nullptr;
  bool timed_out_ = false;
  std::vector<PendingQuery> queries_;
};

}  // namespace tenure::group

#endif  // TENURE_GROUP_GRANTS_GRANT_H_
