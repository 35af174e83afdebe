// What applications ask a group member, and its replies. Values only.
#ifndef TENURE_GROUP_CALLS_H_
#define TENURE_GROUP_CALLS_H_

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "sidecar/authority/authority_snapshot.h"
#include "sidecar/base/deadline.h"
#include "sidecar/base/instant.h"
#include "sidecar/group/names.h"

namespace tenure::group {

// Each call gets exactly one Reply.
struct Call {
  enum class Verb { kLock, kJoin, kQuery, kShards, kUnlock, kList };
  std::uint64_t id = 0;
  Verb verb = Verb::kQuery;
  std::string grant;  // kLock and kJoin: a new id, chosen by the caller
  std::string key;
  std::int32_t shards = 0;
  Duration wait{0};  // max(): forever
  Duration hold_at_least{0};
  bool caller_gone = false;  // kUnlock: so a worker's shards have stopped, too
  bool ends_hold = false;    // kUnlock: the work has failed, or never began
};

struct GrantFacts {
  std::string grant;
  std::int64_t generation = 0;
  std::string holder;  // the record's mark
  std::string key;     // of a lock
  std::int32_t shard = -1;
  std::int32_t shards = 0;
  bool draining = false;
};

struct ListedRecord {
  Kind kind = Kind::kLock;
  std::string key;
  std::string holder;
  std::int64_t generation = 0;
  std::optional<WallTime> since;
};

// Who has a lock that is busy.
struct Blocker {
  std::string holder;
  std::optional<Duration> silent;  // since it was seen to renew
  bool kept = false;               // by hold-at-least
  Duration lapse{0};        // of a grant whose application has died; 0: unknown
  bool own_caller = false;  // `silent` is that of a caller of this sidecar
};

struct Reply {
  enum class Outcome {
    kOk,
    kBusy,
    kLost,
    kUncertain,
    kForbidden,
    kDraining,
    kLimit
  };
  std::uint64_t call = 0;
  Outcome outcome = Outcome::kOk;
  std::string error;
  Blocker blocker;

  // S1, S14: valid while `grounds` say "held" and `validity` lasts.
  GrantFacts facts;
  CertaintyGrounds grounds;
  Deadline validity;
  std::vector<GrantFacts> shards;     // kShards
  std::vector<ListedRecord> records;  // kList
};

// For metrics and readiness.
struct Stats {
  bool in_term = false;
  bool view_fresh = false;
  std::int64_t members = 0;
  std::int64_t records = 0;
  std::int64_t locks_held = 0;
  std::int64_t locks_waiting = 0;
  std::int64_t shards_held = 0;
  std::int64_t shards_free = 0;
  // Totals.
  std::int64_t granted = 0;
  std::int64_t lost = 0;
  std::int64_t busy = 0;
  std::int64_t expired_members = 0;
  std::int64_t request_failures = 0;
};

// For the log.
struct Notice {
  bool warning = false;
  const char* message = "";
  std::string name;  // of the Lease that it is about
  std::string detail;
};

}  // namespace tenure::group

#endif  // TENURE_GROUP_CALLS_H_
