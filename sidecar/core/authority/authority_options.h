// AuthorityOptions: the settings of one lease's authority, already validated
// (renewal_schedule.h has the checks).
#ifndef TENURE_AUTHORITY_AUTHORITY_OPTIONS_H_
#define TENURE_AUTHORITY_AUTHORITY_OPTIONS_H_

#include <cstdint>
#include <string>

#include "sidecar/support/base/instant.h"

namespace tenure {

// The times of one lease, as in client-go (docs/development/protocol.md).
struct LeaseTimes {
  std::int32_t lease_duration_seconds = 15;            // D
  Duration renew_deadline = std::chrono::seconds(10);  // R
  Duration renew_interval = std::chrono::seconds(2);   // P, upper bound
  // Bounds the tuning keeps to. 0: derived, see EffectiveTimes.
  Duration min_renew_interval{0};
  Duration min_try_limit{0};
  Duration max_try_limit{0};
  // rho, in parts per million: how much faster another machine's clock may run.
  std::int32_t drift_ppm = 10'000;
  // client-go electors on the same Lease compare times cut to whole seconds and
  // allow no drift; valid_until is shortened for them.
  bool foreign_contenders = false;
};

enum class AbsentLease {
  kWait,  // counts as held from when we saw it missing (S9)
  kTake,  // take it at once; only the fence protects. For `run --embedded`
};

// See policy/trials.h.
struct TrialOptions {
  std::string revision;      // of this pod; empty: there are no trials
  Duration timeout{0};       // 0: kDefaultTrialTimeout
  bool has_service = false;  // which selects the holder by its label
};

struct AuthorityOptions {
  // <pod>_<pod uid>_<random per process>, compared whole. REQUIRES: not empty.
  std::string identity;
  LeaseTimes times;
  AbsentLease absent_lease = AbsentLease::kWait;
  // Generations start above this. Overrides a malformed annotation. 0: unset.
  std::int64_t min_generation = 0;
  // A recorded D above this is still waited for, and a warning names it.
  Duration max_foreign_duration = std::chrono::minutes(10);
  std::uint64_t jitter_seed = 0;
  // If no application has asked for this long, the sidecar lets other pods have
  // the lease (demand.h). max(): it never steps aside.
  Duration step_aside_after = Duration::max();
  // The application starts only once the lease is decided, so it cannot have
  // polled yet. It gets a free lease as soon as one that has.
  bool await_decision = false;
  // The Job of such a pod, whose other pods must not skip for it; or "".
  std::string job;
  // Before SIGTERM's release: how long after its last question an application
  // may still rely on the answer. max(): as long as the answer itself said.
  Duration reader_grace = Duration::max();
  // Ask the API server, by a dry run, whether writes of ours are accepted
  // before they are needed.
  bool check_writes = false;
  // See LeastObservation in silence.h.
  Duration least_observation{0};
  TrialOptions trial;
};

}  // namespace tenure

#endif  // TENURE_AUTHORITY_AUTHORITY_OPTIONS_H_
