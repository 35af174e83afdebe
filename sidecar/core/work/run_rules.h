// The rules for a run under a lease: when it is refused, when it has to wait,
// and when its success counts as recorded.
//
// A run is work with an id, which is to succeed only once. The Lease lists the
// runs that have ended. Every caller gets its decisions from these functions,
// and only translates them into an exit code or an HTTP status.
//
// Thread safety: pure functions.
#ifndef TENURE_WORK_RUN_RULES_H_
#define TENURE_WORK_RUN_RULES_H_

#include <optional>
#include <string>

#include "sidecar/core/work/lease_view.h"
#include "sidecar/support/base/instant.h"

namespace tenure::work {

struct Run {
  std::string id;      // It is empty for work that is not recorded.
  bool rerun = false;  // The run is repeated although it is recorded as done.
};

struct Outcome {
  enum class Kind {
    // The work did not start.
    kWithdrawn,    // The caller stopped waiting.
    kAlreadyDone,  // The Lease lists the run as done.
    kMaybeDone,    // The Lease cannot tell. `detail` is the message.
    kUnsupported,  // `detail` is the message, without its subject.
    // The work started.
    kSucceeded,   // A run is also recorded.
    kFailed,      // This includes work that was interrupted.
    kLost,        // The term ended before the work did.
    kRepeated,    // The pod in `detail` has completed the run too.
    kUnrecorded,  // The run succeeded, and may run again. `detail` says why.
  };
  Kind kind = Kind::kWithdrawn;
  std::string detail;
};

// Returns the outcome of a run that must not start. A standby can decide that
// too, so such a run does not wait for the lease.
std::optional<Outcome> Refusal(const Run& run, const LeaseView& lease);

// Whether a caller in this pod has registered the run. Another start waits for
// that caller, which may still record a success.
bool IsUnderWay(const Run& run, const LeaseView& lease);

// The reason why work cannot start now, although it may later.
enum class Obstacle { kNone, kNotHeld, kRenewalsFail, kUnderWay, kClosing };
Obstacle ObstacleTo(const Run& run, const LeaseView& lease);

// The message for Obstacle::kRenewalsFail.
std::string RenewalsFailText(const LeaseView& lease);

// Whether a caller with so much of its timeout left cannot afford an open turn,
// in which the lease stays free for slow pods.
bool IsUrgent(Duration time_left);

// For how long after its success a run tries to get recorded.
Duration RecordLimit(const LeaseView& lease);

// Returns the Lease's entry for the run's success. If only the run's hash is
// left, the entry has no time and no pod.
std::optional<FinishedRun> RecordedSuccess(const Run& run,
                                           const LeaseView& lease);

// Returns the outcome of a run that has succeeded here, once the Lease lists it
// as done. `before` is its RecordedSuccess at the start, which a rerun has.
std::optional<Outcome> RecordedOutcome(const Run& run,
                                       const std::optional<FinishedRun>& before,
                                       const LeaseView& lease);

}  // namespace tenure::work

#endif  // TENURE_WORK_RUN_RULES_H_
