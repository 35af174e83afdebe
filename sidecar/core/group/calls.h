// What applications ask a group member, and its replies. Values only.
#ifndef TENURE_GROUP_CALLS_H_
#define TENURE_GROUP_CALLS_H_

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "sidecar/core/authority/authority_snapshot.h"
#include "sidecar/core/group/names.h"
#include "sidecar/core/group/stats.h"
#include "sidecar/support/base/deadline.h"
#include "sidecar/support/base/instant.h"
#include "sidecar/support/base/worker_trial.h"
#include "sidecar/support/cron/job_spec.h"

namespace tenure::group {

// For how long a lock stays busy beyond its grant, from its creation.
struct HoldLimits {
  Duration at_least{0};
  Duration at_most{0};  // unless the caller reports that its work has ended
  bool needs_success = false;  // `at_least` applies only to work that succeeds
};

// Whether a grant ends when its caller stops querying it.
enum class Lapse { kYes, kUntilQueried, kNo };

// Each call gets exactly one Reply.
struct Call {
  enum class Verb {
    kLock,
    kJoin,
    kQuery,
    kShards,
    kUnlock,
    kList,
    kHold,     // replaces the limits of a lock
    kResult,   // a shard's work has ended by itself, or a trial goes on
    kSchedule  // waits for an attempt at a firing
  };
  std::uint64_t id = 0;
  Verb verb = Verb::kQuery;
  std::string grant;  // kLock and kJoin: a new id, chosen by the caller
  std::string key;
  std::string run;  // kLock: the id of work that is to be done once
  std::int32_t shards = 0;
  Duration wait{0};  // max(): forever
  HoldLimits hold;
  Lapse lapse = Lapse::kYes;
  // Its connection shows the caller's death, so it is kept after a loss (S17).
  bool bound = false;
  bool watched = false;      // kLock: the sidecar sees the caller's death
  int code = 0;              // kUnlock and kResult: the work's exit code
  bool caller_gone = false;  // kUnlock: so a worker's shards have stopped, too
  bool ends_hold = false;    // kUnlock: the work has failed, or never began
  std::optional<WorkerTrial> trial;  // kResult of a worker, in place of `code`
  std::shared_ptr<const cron::JobSpec> job;  // kSchedule
  bool confirms = false;  // kSchedule: a query precedes any work
  // kUnlock of a firing. kSchedule: why the caller cannot work, and so leaves.
  std::string error;
  bool withdrawn = false;  // kUnlock: its work never began
};

// What the work of a firing is told.
struct FiringFacts {
  WallTime scheduled;
  std::optional<WallTime> last_success;  // its scheduled time
  std::int32_t attempt = 0;              // from 1; 0: the grant has no firing
};

struct GrantFacts {
  std::string grant;
  std::int64_t generation = 0;
  std::string holder;  // the record's mark
  std::string key;     // of a lock
  std::int32_t shard = -1;
  std::int32_t shards = 0;
  bool draining = false;
  FiringFacts firing;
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
  std::optional<Duration> silent;      // since it was seen to renew
  std::optional<WallTime> kept_until;  // by hold-at-least, on our clock
  Duration lapse{0};        // of a grant whose application has died; 0: unknown
  bool own_caller = false;  // `silent` is that of a caller of this sidecar
  // Why the record is no sign of work or of a hold; empty if it is.
  std::string doubt;
  Duration proof{0};  // until there is a verdict; 0: never
  // The rest of a hold that its live owner may still end early; 0: none.
  Duration provisional{0};
  bool watched = false;  // the holder's death would end the grant at once
};

struct Reply {
  enum class Outcome {
    kOk,
    kBusy,
    kLost,
    kUncertain,
    kForbidden,
    kDraining,
    kLimit,
    // Of a run.
    kDone,
    kRecorded,
    kRepeated,
    kUnrecorded
  };
  std::uint64_t call = 0;
  Outcome outcome = Outcome::kOk;
  std::string error;
  Blocker blocker;
  bool recording = false;  // kUnrecorded: a repeated unlock waits further
  Duration ended_ago{0};   // kDone, by the wall clocks

  // S1, S14: valid while `grounds` say "held" and `validity` lasts.
  GrantFacts facts;
  CertaintyGrounds grounds;
  Deadline validity;
  std::vector<GrantFacts> shards;  // kShards
  bool spare = false;  // kShards: the group has too few shards for this worker
  WorkerTrial trial = WorkerTrial::kPending;  // kShards: as last reported
  bool revision_proven = false;               // kShards: by another worker
  Duration lease_duration{0};                 // kShards
  std::optional<Duration> trial_timeout;      // kShards; see Options
  std::vector<ListedRecord> records;          // kList
};

}  // namespace tenure::group

#endif  // TENURE_GROUP_CALLS_H_
