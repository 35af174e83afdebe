// Grants: the callers of this pod, waiting or holding, and the replies to them
// (S14). It sends no request; Records does that for the first in each queue.
//
// Thread safety: one thread at a time.
// Invariants: a name has at most one holder. A holder stays one until it is
// unlocked, or until no reply that gave it time can be valid any more (S17).
#ifndef TENURE_GROUP_GRANTS_H_
#define TENURE_GROUP_GRANTS_H_

#include <cstddef>
#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "sidecar/group/context.h"
#include "sidecar/group/grant.h"
#include "sidecar/group/view.h"
#include "sidecar/group/view_feed.h"

namespace tenure::group {

inline constexpr char kDrainingText[] =
    "this sidecar is ending and grants nothing";

class Grants {
 public:
  Grants(Context* context, const View* view, const ViewFeed* feed)
      : context_(context), view_(view), feed_(feed) {}

  // Calls of applications.
  void Acquire(const Call& call);
  void Query(const Call& call);
  void Unlock(const Call& call);
  void Advance(const std::string& id);

  // Wakes every grant and its record. Those of another term are lost.
  void Review();
  void LoseAll(const char* why);
  void DrainAll();

  // Null if there is none.
  Grant* Find(const std::string& id);
  Grant* Holder(const std::string& name);
  Grant* FirstWaiter(const std::string& name);
  bool empty() const { return grants_.empty(); }
  Duration LongestWait() const;

  // Queues a ticket or a shard.
  Grant* AddInternal(Kind kind, const std::string& name);
  // Returns its id. `key` tells operators what it waits for.
  std::string AddTicket(const std::string& lock, const std::string& key);
  // `record` was created for `grant`, the first waiter.
  void Award(Grant* grant, const Object& record);
  void Confirm(Grant* grant);
  // A grant that is not confirmed gives up its record, and waits again.
  void Withdraw(Grant* grant);
  // Ends the wait of its caller.
  void Refuse(Grant* grant, Reply::Outcome outcome, std::string error,
              Blocker blocker = {});
  // The same for a run that is recorded as done.
  void Skip(Grant* grant, WallTime ended);
  // Ends a grant whose work has stopped. `call`, unless 0, gets its reply once
  // the record is deleted.
  void Release(Grant* grant, std::uint64_t call, Reply::Outcome outcome,
               std::string text = "");
  // A shard is lost unless it is unlocked within --drain-timeout.
  void Drain(Grant* grant);
  // A shard stays for as long as its worker lives and does not unlock it.
  void DrainWithoutDeadline(Grant* shard);
  void Lose(Grant* grant, const char* why);
  // The same if its record is gone, so that another caller may have had it.
  void LoseRecord(Grant* grant, const char* why);
  // Forgets a grant whose caller does not rely on it, or never has.
  void End(Grant* grant);
  // The record of an unlocked grant is deleted, or has to be kept.
  void Freed(const std::string& name);

  Blocker BlockerOf(const Entry& entry) const;
  void Fail(std::uint64_t call, Reply::Outcome outcome, std::string error,
            Blocker blocker = {});

 private:
  struct Line {
    std::string holder;
    std::vector<std::string> waiters;
    std::vector<std::string> unlocking;
  };

  Grant* Add(Grant grant);
  void Leave(Grant* grant, Grant::State next);
  void Count(const Grant& grant, std::int64_t change);
  void Changed(Grant* grant);
  void Wait(Grant* grant);
  void Hold(Grant* grant);
  Time PatientUntil(const std::optional<StoreError>& error, bool blocked,
                    Grant* grant) const;
  void ReportIfKept(Grant* grant);
  std::optional<Blocker> Busy(const Grant& grant);
  std::optional<StoreError> ErrorOf(const Grant& grant);
  std::string WhyWaiting(const Grant& grant,
                         const std::optional<Blocker>& blocker,
                         const std::optional<StoreError>& error) const;
  void Record(Grant* grant, std::uint64_t call, int code);
  void AwaitRecord(Grant* grant);
  std::vector<std::string> Ids() const;
  Time AnswerQueries(Grant* grant);
  bool Lasts(const Grant& grant) const;
  void GiveTime(Grant* grant, std::uint64_t call, bool with_shards);

  Context* const context_;
  const View* const view_;
  const ViewFeed* const feed_;
  std::map<std::string, Grant> grants_;  // by id
  std::map<std::string, Line> lines_;    // by the record's name
  std::multiset<Time> waiting_since_;    // of the callers that wait
  std::size_t callers_ = 0;
  std::uint64_t last_internal_ = 0;
  bool had_worker_ = false;
};

}  // namespace tenure::group

#endif  // TENURE_GROUP_GRANTS_H_
