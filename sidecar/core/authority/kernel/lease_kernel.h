// LeaseKernel is the only code that acquires, renews, ends or releases a lease.
// It is told facts, and says when an action is safe. The policies in ../policy
// choose among the safe actions, and no choice of theirs can break a rule.
//
// Why two pods never hold at once
//
// The API server applies a write only if the Lease still has the uid and
// resource version that the write names (S4). So writes have one order, and
// each writer has seen the state that it replaces. Let D be the lease duration,
// and let each clock's rate be within rho of true time.
//
// 1. A term begins or is extended only when the server shows a write of this
//    process, which we recognize by its random nonce (S3, S5). Anything else
//    that we see can only end a term, and an ended term stays ended (S6).
// 2. The term lasts D(1-rho) on our clock from just before that write was sent,
//    which is at most D of true time (S2). Each "held" is computed when an
//    application asks, and is valid until the renew deadline. The rest of the
//    term is for supervised work to be killed (S1, certainty.h).
// 3. A contender takes the lease only after the Lease has stayed unchanged for
//    D(1+rho) on its own clock, which is at least D of true time. It counts
//    from when it received that state (S9, observation.h). The holder had sent
//    its write before then, so its term is over. If the holder has renewed
//    meanwhile, the contender's write fails. A deleted or emptied Lease is
//    waited out in the same way.
// 4. Three things shorten that wait.
//    - The holder has released. It ends its term first, and releases only when
//      its work has stopped and its "held" responses have expired (S10).
//    - The Lease still names us and shows our own write, so nobody else has
//      acquired since. None of our work runs, or its deadline has passed (S6).
//    - An earlier pod has noted for how long this very state had lasted. That
//      time lies before we received the note, so we may add it (S23).
// 5. Each acquisition raises the generation (S7, generation.h). So a store that
//    compares generations refuses a process that was frozen past its deadline.
//
// What is assumed
//
// A release takes the application's word that it no longer relies on a
// response: when it confirms a stop, when the work that asked has ended, and
// after --reader-grace. Points 1 to 4 also do not cover a restored datastore, a
// forced release, an old copy of the Lease that is written back,
// --absent-lease=take, a copy of a running holder, a client-go elector's
// mistakes, or a holder whose longer D has vanished from the Lease.
// docs/concepts/guarantees.md says what holds then, and protocol.md numbers the
// rules.
//
// CANARY(...) is false in the product. It marks a bug that tests must find.
//
// Thread safety: one thread at a time.
// Invariants: at most one request is in flight (S13). While we hold or release,
// the record that we know names this process.
#ifndef TENURE_AUTHORITY_KERNEL_LEASE_KERNEL_H_
#define TENURE_AUTHORITY_KERNEL_LEASE_KERNEL_H_

#include <cstdint>
#include <expected>
#include <optional>
#include <string>
#include <vector>

#include "sidecar/core/authority/authority_options.h"
#include "sidecar/core/authority/input.h"
#include "sidecar/core/authority/kernel/certainty.h"
#include "sidecar/core/authority/kernel/effects.h"
#include "sidecar/core/authority/kernel/observation.h"
#include "sidecar/core/authority/kernel/own_writes.h"
#include "sidecar/core/authority/kernel/promised_validity.h"
#include "sidecar/core/authority/kernel/work_registry.h"
#include "sidecar/core/authority/output.h"

namespace tenure {

class LeaseKernel {
 public:
  struct Term {
    std::string uid;
    std::int64_t generation = 0;
    Moment sent;  // just before the write that the deadline counts from
    // The wall clock has revealed a pause that the other clocks missed.
    bool clock_doubt = false;
    std::vector<std::string> clients;  // the ids of open client terms
    // The application has declared that it has stopped and relies on nothing.
    bool stopped = false;
  };

  // REQUIRES: the identity is not empty (S8), and the times are validated.
  explicit LeaseKernel(const AuthorityOptions& options);

  // Sets the time of the calls that follow, and ends what has expired.
  // `stalled` gives supervisors a moment more, because they could not reach
  // this process. REQUIRES: `now.instant` does not go back.
  Effects PassTime(const Moment& now, bool stalled);

  // Facts from the API server.

  // Ends the request in flight, and ignores any other response (S6). No other
  // call can begin or extend a term.
  Effects OnResponse(const RequestDone& response);
  // Takes a record from the watch. REQUIRES: !observation().IsOld(record).
  Effects OnWatchEvent(const LeaseRecord& record);
  // Takes a record from a read that Send did not start.
  Effects OnOtherRead(const LeaseRecord& record);
  // Takes the news that the Lease does not exist, from any source.
  Effects OnAbsent();

  // Facts from the application.

  // Notes a query, and for how long its "held" may be relied on. Returns
  // whether it came from registered work.
  bool OnAsked(const Asked& asked);
  // Registered work blocks a release until it ends, even in a later term.
  // REQUIRES: Holds(generation).
  WorkRegistry::Verdict RegisterWork(std::int64_t generation,
                                     const WorkRun& run);
  // These three have the contracts of WorkRegistry's Finish, Keep and
  // Disconnect.
  bool UnregisterWork(std::int64_t generation, const WorkRun& run);
  void OnSupervisorAlive(const WorkRun& run) { work_.Keep(run, now_.instant); }
  void OnSupervisorLeft(const std::string& by) { work_.Disconnect(by); }
  // An open client term blocks a release. REQUIRES: InTerm(generation).
  void OpenClientTerm(std::int64_t generation, const std::string& id);
  // Does nothing if that term is over.
  void CloseClientTerm(std::int64_t generation, const std::string& id);
  // The release of this term need not wait for clients or responses.
  // REQUIRES: InTerm(generation) && !WorkRuns().
  void ConfirmStopped(std::int64_t generation);
  // The application is exiting too, so --reader-grace applies from now on.
  void OnShutdown();
  // The store has seen `floor`. Ends a term that is not above it (S7).
  Effects RaiseFloor(std::int64_t floor);

  // Actions.

  // How long until a request of this kind is safe. Returns Duration::max() if
  // time alone cannot make it so.
  Duration SafeIn(RequestKind kind, const Instant& now) const;
  // Builds the request, which is in flight from now on. Only an acquisition can
  // fail. REQUIRES: SafeIn(kind) is zero, and `entropy` is fresh (S5).
  std::expected<Request, Obstacle> Send(RequestKind kind,
                                        const Entropy& entropy,
                                        Duration timeout,
                                        const Annotations& annotations);
  // Whether we hold, nothing uses the term, and no request is in flight.
  bool MayStepDown() const;
  // Ends the term in order to release it. Responses to work that has since
  // ended delay the release only if `wait_for_all`. REQUIRES: MayStepDown().
  Effects StepDown(EndReason reason, bool wait_for_all);
  // Allows no creation, acquisition or renewal until the Lease is seen again.
  void RequireRead() { must_read_ = true; }

  // Queries.

  // The term's deadlines, for CertaintyAt.
  CertaintyGrounds Grounds() const;
  // Whether that is our present term, and whether it is also certain.
  bool InTerm(std::int64_t generation) const;
  bool Holds(std::int64_t generation) const;
  // Whether an unanswered acquisition is recent enough to begin a term.
  bool MayHold(const Instant& now) const;
  // Whether registered work runs; and whether that or a client blocks a
  // release.
  bool WorkRuns() const;
  bool InUse() const;
  // Whether the known Lease names us, in a write of this process (S6).
  bool StillOurs() const;
  // How long until no other pod can be holding (S9). `courtesy` prolongs the
  // wait for another pod's lease.
  Duration FreeIn(const Instant& now, Duration courtesy = Duration{0}) const;
  // How long until time alone changes the role, the certainty or the work.
  Duration NextDeadline(const Instant& now) const;
  // The highest generation or floor that this process knows of.
  std::int64_t HighestGeneration() const;

  const AuthorityOptions& options() const { return options_; }
  const Moment& now() const { return now_; }
  Role role() const { return role_; }
  bool holding() const { return role_ == Role::kHolding; }
  bool holding_or_releasing() const { return role_ >= Role::kHolding; }
  const Term& term() const { return term_; }
  bool must_read() const { return must_read_; }
  const std::optional<SentRequest>& in_flight() const { return in_flight_; }
  const OwnWrites& own_writes() const { return own_writes_; }
  const Observation& observation() const { return observation_; }
  const LeaseRecord& record() const { return observation_.record(); }
  const WorkRegistry& work() const { return work_; }
  const PromisedValidity& promises() const { return promises_; }

 private:
  friend class KernelDigest;  // tests/exhaustive

  // lease_kernel.cc has the contract of each of these.
  Effects OnRead(const LeaseRecord& record);
  Effects OnWritten(const SentRequest& write, const LeaseReply& reply);
  Effects OnFailed(const SentRequest& request, ErrorCode code);
  Effects Observe(const LeaseRecord& record);
  bool Shows(const LeaseRecord& record, const SentRequest& write) const;
  bool BeginOrExtend(const SentRequest& write, Effects* effects);
  std::optional<EndReason> Contradiction(const LeaseRecord& record) const;
  void EndIfContradicted(const LeaseRecord& record, Effects* effects);
  void End(EndReason reason, Effects* effects);
  std::expected<LeaseWrite, Obstacle> Acquisition() const;
  LeaseWrite HolderWrite(RequestKind kind) const;

  const AuthorityOptions options_;
  const Duration valid_for_;       // D(1-rho)
  const Duration take_over_wait_;  // D(1+rho)

  Moment now_;
  Role role_ = Role::kStandby;
  Term term_;  // It is empty in kStandby, and has only `sent` in kUnsettled.

  Observation observation_;
  bool must_read_ = true;  // The state, or a write's outcome, is unknown.
  std::optional<SentRequest> in_flight_;
  std::uint64_t last_request_id_ = 0;
  OwnWrites own_writes_;

  std::int64_t highest_acquired_ = 0;
  std::int64_t floor_ = 0;

  WorkRegistry work_;
  PromisedValidity promises_;
  bool asked_outside_work_ = false;
  bool expired_ = false;  // The last term has lasted until its deadline.
};

}  // namespace tenure

#endif  // TENURE_AUTHORITY_KERNEL_LEASE_KERNEL_H_
