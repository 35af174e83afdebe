// Locks by key. Runs and scheduled jobs build on them.
//
// Thread safety: one thread at a time.
#ifndef TENURE_GROUP_LOCKS_LOCKS_H_
#define TENURE_GROUP_LOCKS_LOCKS_H_

#include <cstdint>
#include <optional>

#include "sidecar/core/group/grants/grants.h"
#include "sidecar/core/group/locks/holds.h"
#include "sidecar/core/group/locks/tickets.h"

namespace tenure::group {

// The state that the locks of a member share.
class Locks {
 public:
  explicit Locks(Grants* grants)
      : grants_(grants), tickets_(grants), holds_(grants->context()) {}

  // Whether there is room for another lock. If not, `call` gets its reply.
  bool Admit(const Call& call);
  void Acquire(const Call& call);
  void ChangeHold(const Call& call);

  Tickets& tickets() { return tickets_; }
  Holds& holds() { return holds_; }

 private:
  Grants* const grants_;
  Tickets tickets_;
  Holds holds_;
};

class LockGrant : public Grant {
 public:
  LockGrant(Grants* grants, Locks* locks, const Call& call);

  std::optional<Delay> DelayCreation() override;
  bool AdmitCreation() override;
  void Describe(Object* record) const override;
  std::int64_t* Gauge() const override;
  void Lose(const char* why) override;
  void Advance() override;
  bool IsStalled() const override;
  virtual bool MayChangeHold() const {
    return state() == State::kHeld && lost() == nullptr;
  }

 protected:
  void OnAwarded(const Object& sent, const Object& record) override;
  virtual void OnLocked() { Confirm(); }
  Time LapsesAt() const override;
  // Whether its caller gets far more than W of silence.
  virtual bool MayBeBusy() const;

  // O6: these waits have no limit, so they must not be silent.
  void BeginKeepingKey();
  void FollowKeptKey();
  virtual void WarnOfKeptKey();

 private:
  Locks* const locks_;
  const HoldLimits hold_;
  Time warn_at_ = kNever;  // if it still keeps its key then
};

}  // namespace tenure::group

#endif  // TENURE_GROUP_LOCKS_LOCKS_H_
