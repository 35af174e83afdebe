// Seeded bugs, to show that the simulation would notice a broken rule. In the
// product GROUP_CANARY(...) is `false`.
//
// Thread safety: set before the threads that step members start.
#ifndef TENURE_GROUP_CANARY_H_
#define TENURE_GROUP_CANARY_H_

#include "sidecar/support/base/check.h"

#ifdef TENURE_CANARIES

namespace tenure::group {

enum class Canary {
  kNone,
  kGrantOutlivesTerm,    // S14: a later term revives a grant
  kAnswerInLaterTerm,    // S15: a 201 grants, although its term is over
  kAdoptsRecord,         // S15: a read of our own record grants
  kGenerationOfMember,   // S16: not the create's resource version
  kLapsesEarly,          // S17: before the last response has expired
  kDeletesByName,        // S17, S18: without a uid
  kTrustsTheWatch,       // S18a: without a resource version
  kWaitsOwnDuration,     // S18: not the longest duration
  kAbsentIsDead,         // S18b: no wait after the 404
  kExpiresLaterRecords,  // S18: also those seen after the request
  kSkipsShardCheck,      // S19: no list after the worker's create
  kEndsWhileHeld,        // S20: a record is marked as ended under its holder
  kRunTrustsCache,       // S22: no read after the grant
  kRecordsWithoutProof,  // S22: a lost run is recorded without its lock
  kIgnoresRollback,      // S21: grants outlive a rollback
  kTrustsAnySilence,     // S23: also a note from before the last renewal
  kFiresUndeclared,      // S24: a firing from before the declaration begins
  kKeepsMark,            // S24: a firing begins without moving the mark
  kTrustsOwnClock,       // S25: not the API server's, too
};

inline Canary released_canary = Canary::kNone;

}  // namespace tenure::group

#define GROUP_CANARY(name) \
  (::tenure::group::released_canary == ::tenure::group::Canary::name)

// A seeded bug passes these checks, so that the simulation has to find it.
#define CHECK_RULE(condition) CHECK(!GROUP_CANARY(kNone) || (condition))

#else

#define GROUP_CANARY(name) false
#define CHECK_RULE(condition) CHECK(condition)

#endif

#endif  // TENURE_GROUP_CANARY_H_
