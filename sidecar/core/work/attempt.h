// Attempt is the state machine for one piece of work under a lease. It is
// driven by `tenure exec` for a command, by ClientGrant for a client's term or
// run, and by the simulation.
//
//   waiting -> running -> recording -> holding -> finishing -> finished
//
// Waiting: once the lease is held, the attempt registers with the core, which
// then does not release the lease (S10) or admit the same run again. Another
// caller can complete the run just before that, so the attempt checks the
// lease once more before it starts the work.
//
// Running: the driver runs the work, stops it if authority ends, and calls
// Finish.
//
// Recording: a successful run asks the core to add it to the Lease, and waits
// until the Lease shows it. The core forgets that request when its term ends.
// The work was completed under authority, so the attempt asks again in each
// later term. It stays registered, so that a retry in this pod waits for it.
//
// Holding: the attempt stays registered for Policy::hold_at_least.
//
// Finishing: the attempt unregisters, however the work has ended.
//
// The driver calls Step after every event, after every change of the lease and
// at NextDeadline, and carries out the command that it returns. Each command
// for the core needs exactly one OnReply.
//
// Thread safety: one thread at a time. It reads no clock and does no I/O.
// Invariants: at most one command awaits its reply. Work starts at most once,
// and only while the generation under which it is registered is held.
#ifndef TENURE_WORK_ATTEMPT_H_
#define TENURE_WORK_ATTEMPT_H_

#include <cstdint>
#include <optional>
#include <string>
#include <utility>

#include "sidecar/core/work/lease_view.h"
#include "sidecar/core/work/run_rules.h"
#include "sidecar/support/base/deadline.h"
#include "sidecar/support/base/instant.h"

namespace tenure::work {

// The intended differences between callers.
struct Policy {
  // The lease is kept for this long from the registration.
  Duration hold_at_least{0};
  // The caller is a process of its own, which must be able to exit when its
  // sidecar is gone. It tries to unregister for only a short time.
  bool outlives_sidecar = false;
};

enum class Phase {
  kWaiting,
  kRunning,
  kRecording,
  kHolding,
  kFinishing,
  kFinished,
};

struct Command {
  // kStart is for the driver itself, and the others are for the core.
  enum class Kind { kNone, kRegister, kStart, kRecord, kUnregister };
  Kind kind = Kind::kNone;
  std::int64_t generation = 0;
};

enum class Reply {
  kAccepted,
  kTryAgain,
  kRejected,  // The run can never be recorded.
};

// How the work has ended, as its driver saw it.
enum class End { kSucceeded, kFailed, kLost };

class Attempt {
 public:
  Attempt(Run run, const Policy& policy)
      : run_(std::move(run)), policy_(policy) {}

  // REQUIRES: after an accepted registration, `lease` is at least as new as it.
  Command Step(const LeaseView& lease);
  // Returns Duration::max() if time alone changes nothing.
  Duration NextDeadline(const Instant& now) const;

  // REQUIRES: a command is pending. `error` explains a rejection.
  void OnReply(const Instant& now, Reply reply, const std::string& error = "");
  // The caller stops waiting, or could not start the work.
  // REQUIRES: the phase is kWaiting or kRunning.
  void Withdraw();
  // REQUIRES: the phase is kRunning, and nothing of the work is left.
  void Finish(const LeaseView& lease, End end);
  // A success that came after its term turns out not to count.
  // REQUIRES: the phase is kRecording.
  void Revoke() { Conclude({Outcome::Kind::kLost, ""}, Phase::kFinishing); }
  // The caller was told to exit after Finish. This ends the hold, and leaves
  // only a short time for the record.
  void Hurry(const Instant& now);

  const Run& run() const { return run_; }
  Phase phase() const { return phase_; }
  Command::Kind pending() const { return pending_; }
  // The generation of the latest registration.
  std::int64_t generation() const { return generation_; }
  // Whether the core may have the work registered. In kFinished, it means that
  // unregistering timed out.
  bool registered() const { return registered_; }
  // It is final from kHolding on.
  const Outcome& outcome() const { return outcome_; }

 private:
  Command Wait(const LeaseView& lease);
  Command Record(const LeaseView& lease);
  void Hold(const LeaseView& lease);
  Command Unregister(const Instant& now);
  void Conclude(Outcome outcome, Phase next);
  bool CanSend(const Instant& now);
  Command Send(Command::Kind kind, std::int64_t generation);
  bool Awaits(const Deadline& deadline, const Instant& now);

  const Run run_;
  const Policy policy_;
  Phase phase_ = Phase::kWaiting;
  Outcome outcome_;
  Command::Kind pending_ = Command::Kind::kNone;
  bool registered_ = false;
  bool may_start_ = false;
  std::int64_t generation_ = 0;
  std::int64_t recording_term_ = 0;  // The core has the record in this term.
  std::optional<FinishedRun> earlier_success_;

  Deadline retry_at_;
  Deadline record_by_;
  Deadline hold_until_;
  std::optional<Deadline> unregister_by_;
  std::optional<Deadline> next_step_;
};

}  // namespace tenure::work

#endif  // TENURE_WORK_ATTEMPT_H_
