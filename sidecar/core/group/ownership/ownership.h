// Ownership: the safety kernel of a group. It alone creates, updates and
// deletes records, awards them to grants, and promises time to callers. The
// other parts decide when to ask for these actions, and a request that breaks a
// rule fails a CHECK. The numbers are those of docs/development/protocol.md.
//
// A lock or a shard is a Lease, called its record. Two callers never rely on
// the same name at once, for these reasons:
//
// 1. The API server stores at most one record under a name. Only the response
//    to this member's own create awards that record, and to one grant (S15).
//    So it is enough that the record exists while the caller relies on it.
// 2. A caller relies only on promises. A promise ends no later than the term of
//    the member's own Lease in which the record was created (S14), and so
//    within W: the lease duration, with an allowance for clock drift.
// 3. This member deletes its record, or marks it as ended, only when the record
//    has no award. An award is freed only if nothing was promised, the work has
//    stopped, or W has passed since the last promise (S17, S20).
// 4. Another member deletes the record only if it is marked as ended, or if
//    Expiry has proved that its owner did not renew for W. That term, and every
//    promise made in it, has then ended (S18).
// 5. Every deletion names a uid, so a delayed one cannot remove a later record.
//
// A restore of the datastore, or a deletion by hand, removes a record against
// these rules. An award gets no promise once this member has seen that (S21).
// It sees a restore that erases one of its renewals at the next renewal. To see
// one that erases only a record, it reads each record once, after a renewal
// that the datastore has ordered after the creation. A later restore cannot
// erase the record without that renewal. Until that read, no promise reaches
// further than one lease duration beyond the renewal.
//
// What is assumed
//
// The member's own Lease obeys authority/kernel/lease_kernel.h, with its
// assumptions. The API server applies preconditions atomically, and never
// reuses a uid. Clocks run within the drift allowance. A caller that reports
// that its work has stopped, or whose connection closes, no longer relies on a
// promise. View reports when a peer's Lease last changed, and its durations.
// Only Expiry can declare a peer dead, and only this class sets the term.
//
// Thread safety: one thread at a time.
// Invariants: a name has at most one holder, and one request in flight.
#ifndef TENURE_GROUP_OWNERSHIP_OWNERSHIP_H_
#define TENURE_GROUP_OWNERSHIP_OWNERSHIP_H_

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <utility>

#include "sidecar/core/group/context.h"
#include "sidecar/core/group/ownership/award.h"
#include "sidecar/core/group/view.h"

namespace tenure::group {

class Ownership {
 public:
  // Why no record may be created now.
  enum class Barrier {
    kNone,
    kMemberNotHeld,
    kVersionsTooDense,  // S16
    kAwaitsRenewal,     // S21: the first one after a rollback
    kVersionsFell,      // S21: that renewal was below earlier versions
  };
  // The meaning of a response.
  struct Finding {
    enum class Kind {
      kFailed,
      kAwarded,
      kNotAwarded,  // created too late, so it has to be deleted
      kOwn,         // our known record, read or updated
      // After these three, any record that we had under the name is gone.
      kAbsent,
      kOrphan,  // an unknown record of ours, which has to be deleted
      kForeign,
    };
    Kind kind = Kind::kFailed;
    std::optional<StoreError> error = std::nullopt;  // with kFailed
  };
  // The rule that allows the deletion of a record in the view.
  enum class Garbage { kNo, kOwn, kOwnerDead, kEnded };

  Ownership(Context* context, const View* view)
      : context_(context), view_(view) {}

  // Sets the context's term, and ends the awards of other terms. Returns
  // whether a recheck has become overdue.
  // REQUIRES: each step begins with this.
  bool OnMembership(const Membership& membership);
  // Applies the response to a request of this class. A create is awarded only
  // if `waiter` is the grant for which it was sent.
  Finding On(const Request& request, const Response& response,
             const std::string& waiter);
  // Returns whether the view shows that our record is gone, and if so marks its
  // award as removed. REQUIRES: Owns(name).
  bool CheckRemoved(const std::string& name);
  // True once after each rollback. Every holder's award is then marked as
  // removed.
  bool TakeRollback() { return std::exchange(rollback_unreported_, false); }

  // Each of the next five sends a request.
  // REQUIRES: the outbox has admitted it, and none is in flight for the name.

  // Adds the owner, duration and nonce to `record`, and creates it for `grant`.
  // REQUIRES: no barrier, and the name has no holder and no record of ours.
  void Create(const std::string& grant, Object record);
  // Always allowed. A read never awards.
  void Read(const std::string& name);
  // REQUIRES: `record` is ours, and has no holder if this marks it as ended.
  void Update(const Object& stored, Object record);
  // REQUIRES: Owns(name), and the name has no holder.
  void DeleteOwn(const std::string& name);
  // REQUIRES: the view's entry is garbage, and the name has no holder.
  void DeleteGarbage(const std::string& name);
  // Forgets our record, which is deleted except for a finalizer.
  void Abandon(const std::string& name);

  // The next five require that `grant` has an award.

  // Lets the caller of `grant` rely on the member's present deadlines.
  // REQUIRES: the member is held, in the award's term. The record is not
  // removed, its recheck is not overdue, and the work has not stopped.
  void Promise(const std::string& grant, Reply* reply);
  // The caller has reported the end of its work, or has died.
  void Stopped(const std::string& grant);
  // Makes the next read of the record count as the award's proof.
  void RequestProof(const std::string& grant);
  // Frees the record, and keeps the award for further promises.
  // REQUIRES: it is a worker's. Only the records of its shards protect work.
  void Detach(const std::string& grant);
  // Ends the award, so that its record may be deleted.
  // REQUIRES: it is detached, or no caller relies on it (3).
  void Free(const std::string& grant);

  // A step is due then.
  Time next_deadline() const { return next_deadline_; }
  Barrier barrier() const;
  Garbage Classify(const Entry& entry) const;
  // W: no promise is valid for longer.
  Duration LongestPromise() const;
  // REQUIRES: `grant` has an award. The reference is valid until Free.
  const Award& AwardOf(const std::string& grant) const {
    return awards_.at(grant);
  }
  // The grant that was awarded the name, even if it has lost it; or "".
  std::string HolderOf(const std::string& name) const;
  // Whether a response has shown a record of ours, and none its removal.
  bool Owns(const std::string& name) const { return records_.contains(name); }
  // The view's entry, if that is the record which we own; or null.
  // REQUIRES: Owns(name).
  const Entry* EntryOfOwn(const std::string& name) const;
  bool InFlight(const std::string& name) const { return sent_.contains(name); }

 private:
  struct Record {
    std::string uid;
    std::uint64_t version = 0;
    std::uint64_t after_list = 0;  // every later list has to show it
  };
  // The state in which a request was sent.
  struct Sent {
    std::string grant;  // of a create
    std::int64_t term = 0;
    std::int64_t rollbacks = 0;
    std::uint64_t highest_version = 0;
  };

  void Send(Request::Verb verb, Object object, const std::string& grant = "");
  void Delete(const std::string& name, const std::string& uid,
              std::uint64_t version);
  Finding OnCreated(const Object& wanted, const Object& record,
                    const Sent& sent, const std::string& waiter);
  Finding OnRead(const std::string& name, const Object& record,
                 const std::string& waiter);
  Finding MakeAward(const std::string& grant, const Object& record);
  bool ReviewRechecks();
  void OnRollback();
  void MarkRemoved(const std::string& name);
  Award* AwardOn(const std::string& name);

  Context* const context_;
  const View* const view_;
  std::map<std::string, Award> awards_;  // by the grant's id
  // By the record's name.
  std::map<std::string, Record> records_;
  std::map<std::string, std::string> holders_;
  std::map<std::string, Sent> sent_;

  Time next_deadline_ = kNever;  // of the rechecks, or earlier
  bool rollback_unreported_ = false;
  // At the last rollback: the highest version ever seen, and the member's own.
  std::uint64_t version_floor_ = 0;
  std::uint64_t version_at_rollback_ = 0;
};

// The error of a caller that meets Barrier::kVersionsFell.
StoreError VersionsFell();

}  // namespace tenure::group

#endif  // TENURE_GROUP_OWNERSHIP_OWNERSHIP_H_
