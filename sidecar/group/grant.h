// Grant: one caller's claim on a record, from its request to its end.
#ifndef TENURE_GROUP_GRANT_H_
#define TENURE_GROUP_GRANT_H_

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "sidecar/group/agenda.h"
#include "sidecar/group/calls.h"
#include "sidecar/group/names.h"

namespace tenure::group {

struct Grant {
  enum class State {
    kWaiting,
    kVerifying,  // a worker has its record, and awaits a list (S19)
    kHeld,
    kLeaving,  // a worker has given up its record, and still has shards
    kEnded,    // unlocked; the reply waits for the deletion
  };
  // A call whose reply is still owed.
  struct Pending {
    std::uint64_t call = 0;
    Time until{0};
    bool shards = false;  // it asked for a worker's shards
  };

  Kind kind = Kind::kLock;
  State state = State::kWaiting;
  GrantFacts facts;
  std::string name;  // of the record
  Duration hold_at_least{0};

  // While waiting. Tickets and shards have no call.
  std::uint64_t call = 0;
  bool one_try = false;
  Time give_up = kNever;  // if the lock is known to be busy
  Time fail_at = kNever;  // if nothing is known
  Time patient_until{0};  // with a refusal of the API server
  std::optional<Blocker> busy;
  std::optional<StoreError> error;  // of the last create

  // Once it has its record.
  std::int64_t term = 0;
  std::uint64_t version = 0;
  std::uint64_t after_list = 0;  // kVerifying: a later list has to complete
  const char* lost = nullptr;    // why; null: it is not
  Time answered{0};              // the last reply that gave time
  Time drain_until = kNever;
  bool news = false;  // since the last reply
  std::vector<Pending> pending;

  std::string worker;                          // of a shard: a grant's id
  std::map<std::int32_t, std::string> shards;  // of a worker: grants' ids

  bool has_record() const {
    return state == State::kVerifying || state == State::kHeld;
  }
};

}  // namespace tenure::group

#endif  // TENURE_GROUP_GRANT_H_
