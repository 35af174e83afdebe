// Records: chooses the next request for each record's name, and repeats those
// that fail. It asks Ownership to create a record for the first waiter, to keep
// its annotations up to date, and to delete those that nobody needs.
//
// Thread safety: one thread at a time.
#ifndef TENURE_GROUP_RECORDS_H_
#define TENURE_GROUP_RECORDS_H_

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "sidecar/core/group/context.h"
#include "sidecar/core/group/grants/grants.h"
#include "sidecar/core/group/locks/locks.h"
#include "sidecar/core/group/ownership/expiry.h"
#include "sidecar/core/group/ownership/ownership.h"
#include "sidecar/core/group/view.h"
#include "sidecar/core/group/warning_limit.h"

namespace tenure::group {

class Records {
 public:
  Records(View* view, ViewFeed* feed, Grants* grants, Locks* locks,
          Expiry* expiry)
      : context_(grants->context()),
        view_(view),
        feed_(feed),
        ownership_(grants->ownership()),
        grants_(grants),
        tickets_(&locks->tickets()),
        holds_(&locks->holds()),
        expiry_(expiry) {}

  void Advance(const std::string& name);
  void On(const Request& request, const Response& response);

  // Publishes these on the record of this member's worker.
  void SetHealth(const std::string& worker, std::vector<std::int32_t> failing,
                 bool proven);

  // No record of ours is left to delete or to mark as ended, and none may be.
  bool Settled() const;

 private:
  // The state of the updates to a record of ours.
  struct Updates {
    std::unique_ptr<Object> stored;  // null: it has to be read first
    std::vector<std::int32_t> failing;
    bool proven = false;
    // `stored` is dropped once only a hold keeps the record, because a group
    // can have 10,000 of those. This remembers whether it was marked as ended.
    std::optional<bool> dropped_as_ended;
    bool undeletable = false;  // so it is marked as ended
  };

  // A name that this member works on.
  struct Slot {
    Updates updates;
    bool read_due = false;            // a record of ours may exist
    bool view_changed = false;        // since the last request was sent
    std::uint64_t seen = 0;           // the serial of the view's entry
    std::optional<StoreError> error;  // of the last request
    int failures = 0;                 // in a row
    Time retry_at{0};
    Time create_at{0};  // after a conflict
  };

  // Functions that return a Time are due again then.
  Time Act(const std::string& name, Slot* slot);
  Time RetryAt(const std::string& name, const Slot& slot) const;
  bool AwaitsRecheck(const std::string& name) const;
  bool Admit(const std::string& name);
  void Read(const std::string& name);
  Time Contend(Grant* grant, Slot* slot);
  Time AwaitBarrier(Ownership::Barrier barrier, Grant* grant);
  void MaintainHeld(Grant* holder, Slot* slot);
  Time Retire(const std::string& name, Slot* slot);
  bool StoreHold(const std::string& name, bool may_work, Slot* slot);
  bool IsStalled(const std::string& name) const;
  bool GetsUpdates(const std::string& name) const;
  bool Update(const std::string& name, std::optional<WallTime> ended,
              Slot* slot);
  std::optional<Time> CollectGarbage(const std::string& name);

  void OnGone(const std::string& name, Slot* slot);
  void OnStored(const Request& request, const Object& record, Slot* slot);
  void OnForeign(const Object& record, Slot* slot);
  void OnConflict(const std::string& name, Slot* slot);
  void OnError(const Request& request, const StoreError& error, Slot* slot);

  Context* const context_;
  View* const view_;
  ViewFeed* const feed_;
  Ownership* const ownership_;
  Grants* const grants_;
  Tickets* const tickets_;
  Holds* const holds_;
  Expiry* const expiry_;
  std::map<std::string, Slot> slots_;
  WarningLimit warnings_;
};

}  // namespace tenure::group

#endif  // TENURE_GROUP_RECORDS_H_
