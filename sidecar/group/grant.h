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
    // It has its record. A worker awaits a list (S19), a run a read (S22).
    kVerifying,
    kHeld,
    kRecording,  // a run has ended, and keeps its lock until that is stored
    kLeaving,    // a worker has given up its record, and still has shards
    kEnded,      // unlocked; the reply waits for the deletion
  };
  // S22: whether the record of a lost run is still the one that granted it.
  enum class Proof { kNotAsked, kDue, kSent, kIntact, kRemoved };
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
  std::string run;   // the id, if the lock is taken for a run
  HoldLimits hold;
  Lapse lapse = Lapse::kYes;
  bool keep = false;
  bool watched = false;
  bool job = false;  // Jobs has asked for it, and sets `run` to the firing
  // Its caller has promised a query before any work, and has sent none.
  bool unconfirmed = false;

  // While waiting. Tickets and shards have no call.
  std::uint64_t call = 0;
  bool one_try = false;
  Time asked{0};
  bool wait_logged = false;
  bool obstructed = false;  // by something other than a refusal
  bool paced = false;       // the limit on the bytes of runs has admitted it
  bool patient = false;     // no refusal ends its wait
  Time give_up = kNever;    // if the lock is known to be busy
  Time fail_at = kNever;    // if nothing is known
  Time refused_since = kNever;
  std::optional<Blocker> busy;
  std::optional<StoreError> error;  // of the last request

  // Once it has its record.
  std::int64_t term = 0;
  std::uint64_t version = 0;
  std::optional<WallTime> created;  // its record, by the API server's clock
  Time awarded{0};
  std::uint64_t after_list = 0;  // kVerifying: a later list has to complete
  const char* lost = nullptr;    // why; null: it is not
  Time answered{0};              // the last reply that gave time
  Time drain_until = kNever;
  bool news = false;  // since the last reply
  Proof proof = Proof::kNotAsked;
  Time report_at = kNever;  // if it still keeps a key then
  std::vector<Pending> pending;

  // Once it is unlocked.
  std::uint64_t unlock = 0;  // kRecording: the call; 0: no reply is owed
  Time reply_at{0};
  Time record_until{0};
  int code = 0;
  std::string work_error;
  bool withdrawn = false;  // its work never began
  Reply::Outcome outcome = Reply::Outcome::kOk;
  std::string outcome_text;

  std::string worker;                          // of a shard: a grant's id
  std::map<std::int32_t, std::string> shards;  // of a worker: grants' ids

  bool has_record() const {
    return state == State::kVerifying || state == State::kHeld ||
           state == State::kRecording;
  }
  bool IsRun() const { return job || !run.empty(); }
  // S17: its record stays after a loss, and until its result is stored.
  bool KeepsKey() const { return keep && lapse == Lapse::kNo; }
  bool AwaitsStorage() const { return job || KeepsKey(); }
  bool AwaitsProof() const {
    return proof == Proof::kDue || proof == Proof::kSent;
  }
  // REQUIRES: kRecording, and it awaits no proof.
  bool IsLostAttempt() const {
    return KeepsKey() && lost != nullptr && proof != Proof::kIntact;
  }
};

}  // namespace tenure::group

#endif  // TENURE_GROUP_GRANT_H_
