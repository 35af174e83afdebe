// AuthoritySnapshot: what the core publishes for readers: deadlines, not flags.
//
// Thread safety: immutable once published.
#ifndef TENURE_AUTHORITY_AUTHORITY_SNAPSHOT_H_
#define TENURE_AUTHORITY_AUTHORITY_SNAPSHOT_H_

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "sidecar/core/authority/kernel/certainty.h"  // IWYU pragma: export
#include "sidecar/core/authority/rollout.h"
#include "sidecar/core/authority/run_id.h"
#include "sidecar/support/base/instant.h"

namespace tenure {

// A condition that is not an error but needs an operator's attention.
struct Warning {
  const char* reason = "";  // a machine word: "foreignElector", ...
  std::string message;
};

// This pod's revision. Without trials, `name` is empty.
struct RevisionSnapshot {
  std::string name;
  std::string state;     // RevisionStateName
  bool ready = false;    // without a readiness check that passes
  std::string stop;      // why the commands must stop; empty: they need not
  bool unready = false;  // it holds the lease, and has long been unready
  bool restart = false;  // waiting containers are to restart before a retry

  friend bool operator==(const RevisionSnapshot&,
                         const RevisionSnapshot&) = default;
};

struct AuthoritySnapshot : CertaintyGrounds {
  std::string identity;

  bool draining = false;
  bool finished = false;
  std::int32_t work_running = 0;
  bool clients_must_stop = false;  // the release waits only for open terms
  // Ids of runs that are to happen once; at most WorkRegistry::kMaxRuns.
  std::vector<std::string> runs_under_way;
  // No other pod is known to have held the lease since this sidecar's term with
  // this generation began; 0: there is no such term.
  std::int64_t ours_since = 0;
  RevisionSnapshot revision;
  bool serves = true;  // see TermVerdict::Serves
  Rollout rollout;

  // What was observed of the record; holder empty: nobody. holder_generation 0:
  // none, or not the holder's own.
  std::string holder;
  std::int64_t holder_generation = 0;
  Instant holder_alive_at;  // when it was last seen to renew; Instant{}: never
  bool saw_holder_write = false;   // see Observation::SawHolderWrite
  bool holder_of_own_job = false;  // see policy/job_mark.h
  bool holder_stuck = false;
  bool holder_unused = false;            // see IsUnused
  std::optional<WallTime> holder_since;  // by its own clock; for people only
  std::string paused;  // the operator's reason; "": not paused
  RunLog runs;
  std::string attempts;
  // Why we cannot acquire and how to fix that; empty if nothing prevents it.
  std::string refusal;
  const char* refusal_reason = "";  // a machine word: "forbidden", ...
  // This sidecar has held the lease, or nothing suggests that it cannot.
  bool can_take_part = true;
  // Whether our application needs the lease, and which standby asked for it.
  bool in_need = true;  // until the first step says otherwise
  std::string wanted_by;
  const char* holder_activity = "";  // ActivityName
  std::vector<Warning> warnings;     // at most one for each reason
  // Why the last request got no answer from the API server; empty if it did.
  std::string server_error;
  // The last error, if two or more requests have failed since the last renewal.
  std::string renewal_error;
  // How long the record must stand still before it may be taken (S9).
  Duration take_over_wait{0};

  // Effective times and what was measured; 0 if nothing was yet.
  std::int32_t lease_duration_seconds = 0;
  Duration renew_deadline{0};
  Duration renew_interval{0};  // as tuned now
  Duration try_limit{0};       // as tuned now
  Duration round_trip_last{0};
  Duration round_trip_p99{0};
  Duration margin{0};                   // D - P - p99 pause - p99 round trip
  std::int64_t renewals = 0;            // acknowledged in this process
  std::int64_t highest_generation = 0;  // witnessed by this process
  WallTime last_renewal;                // wall stamp of `sent`; 0: never
};

}  // namespace tenure

#endif  // TENURE_AUTHORITY_AUTHORITY_SNAPSHOT_H_
