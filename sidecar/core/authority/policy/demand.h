// Demand: whether this pod keeps the lease, requests it, or lets others go
// first. Comments cite the rules 1 to 9 of docs/development/protocol.md,
// "Demand". lease_queue.h decides which waiting pod is next.
//
// Thread safety: one thread at a time.
#ifndef TENURE_AUTHORITY_POLICY_DEMAND_H_
#define TENURE_AUTHORITY_POLICY_DEMAND_H_

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <string>

#include "sidecar/core/authority/authority_options.h"
#include "sidecar/core/authority/kernel/lease_record.h"
#include "sidecar/core/authority/policy/regular_use.h"
#include "sidecar/support/base/deadline.h"
#include "sidecar/support/base/instant.h"

namespace tenure {

// A request makes the holder's next renewal conflict (which may call the
// webhooks twice) and be retried, so four writes and a margin must fit into its
// renew deadline.
constexpr bool TooSlowForRequests(Duration write, Duration renew_deadline) {
  return write > renew_deadline / 5;
}

class Demand {
 public:
  static constexpr std::size_t kMaxExecs = 1024;

  explicit Demand(const AuthorityOptions& options)
      : identity_(options.identity),
        step_aside_after_(options.step_aside_after),
        renew_deadline_(options.times.renew_deadline),
        await_decision_(options.await_decision),
        regular_use_(options.step_aside_after) {}

  // Events in this pod. An exec that is not heard of for 10 s has left.
  void OnExec(const std::string& id, const Instant& now);
  void OnExecLeft(const std::string& id, const Instant& now);
  void OnWatch(bool open, const Instant& now);
  void OnPoll(const Instant& now);
  void OnPollInTerm(const Instant& polled);  // in addition to OnPoll
  // A Job that asks once then works until its pod ends.
  void OnToldHeld() { job_works_ = await_decision_; }
  void OnPodStopping() { stopping_ = true; }
  // A client left its term normally. A response now would last for `validity`.
  void OnTermLeft(const Instant& now, Duration validity);
  // A job failed; or a client died, fell silent, is stopping or released.
  void OnGivenUp();
  // A job or a client's term has ended, in any way.
  void OnWorkEnded(const Instant& now);
  void OnJobEnded(bool requested);

  // Events on the Lease.
  void OnRecord(const LeaseRecord& before, const LeaseRecord& after,
                const Instant& now);
  void OnRequestSent(const std::string& request);
  void OnAcquired(const Instant& now);
  // Other pods go first for `turn`, or until one of them has held the lease.
  void OnReleased(const Instant& now, Duration turn);

  // Whether this sidecar ever gives way.
  bool Yields() const { return step_aside_after_ != Duration::max(); }
  // Whether there is demand that time alone does not end.
  bool Ongoing() const { return watched_ || job_works_; }
  // Rises whenever the application is heard of.
  std::uint64_t activity() const { return activity_; }
  // Whether it has polled or worked since this pod took the lease from another,
  // and has not given up. Otherwise an idle holder publishes no activity.
  bool used() const { return used_; }

  // Whether work went on for half of this term, without its last `delay`.
  bool WasBusy(const Instant& now, Duration delay) const;
  // Whether this is a Job's pod that will not finish its work: it is stopping,
  // or has long left the lease unused, as with an image that cannot be pulled.
  bool IsStuck(const Instant& now) const;
  // Rule 1.
  bool Declared(const Instant& now) const;
  // Rules 2 and 3: whether a standby wants the lease. Rule 3 delays a request.
  bool Requests(const Instant& now) const;
  // The value for tenure.dev/wanted; "" withdraws the request.
  std::string RequestFor(const LeaseRecord& record, const Instant& now) const;
  // Whether `request` is to be written in place of the one on `record`.
  bool Replaces(const std::string& request, const LeaseRecord& record) const;
  // How long until a request without demand is withdrawn.
  Duration WithdrawsIn(const Instant& now) const;
  // Whether the application uses the lease at present, or waits for it.
  bool HasWork(const Instant& now) const;
  bool Needed(const Instant& now) const { return !Yields() || HasWork(now); }
  // Whether the holder has a request: on `record`, or by rule 7. `write` is how
  // long its last write took.
  bool IsRequested(const LeaseRecord& record, Duration write) const;
  // Rules 4 and 5: how long until the holder grants a request;
  // Duration::max() if time alone does not end the demand. `owes_turn`: rule 9.
  Duration GivesWayIn(const LeaseRecord& record, const Instant& now,
                      bool owes_turn = false) const;
  // For how long the holder on `record` has reported that nothing uses it.
  Duration HolderIdleFor(const LeaseRecord& record, const Instant& now) const;
  // Rule 6: how long this pod leaves a free lease to others.
  Duration AcquireDelay(const LeaseRecord& record, Duration round_trip,
                        const Instant& now) const;
  Duration OthersTurnEndsIn(const Instant& now) const {
    return others_turn_.Remaining(now);
  }

 private:
  bool Overtakes(const Instant& now) const;
  bool HolderMayBeInRound(const LeaseRecord& record, const Instant& now) const;
  Duration JobDeclaredFor(const Instant& now) const;
  Duration DeclaredFor(const Instant& now) const;
  void EndDeclaration(const Instant& now);
  void ForgetPolls();

  std::string identity_;
  Duration step_aside_after_;
  Duration renew_deadline_;
  bool await_decision_;

  std::map<std::string, Instant> execs_;  // when each was last heard of
  bool watched_ = false;
  bool job_works_ = false;
  bool stopping_ = false;
  std::optional<Instant> unused_since_;  // we first held it, and nobody asked
  bool holder_stuck_ = false;            // or the last one was
  std::optional<Instant> declaration_ended_;
  std::optional<Instant> polled_;
  std::uint64_t activity_ = 0;
  bool used_ = false;
  std::optional<Instant> term_left_;
  Duration validity_when_left_{0};
  RegularUse regular_use_;
  bool given_up_ = false;  // since the acquisition and the last normal term
  Instant acquired_;
  std::optional<Instant> work_ended_;  // since then
  int jobs_under_request_ = 0;         // rule 8

  // Rule 3. A poll counts once a later renewal shows no new activity.
  std::optional<Instant> counted_;
  bool poll_awaits_renewal_ = false;
  int unmatched_polls_ = 0;

  bool handed_over_ = false;           // by an operator, to this holder
  std::optional<Instant> grace_from_;  // the application may be starting
  bool requested_ = false;  // by this process, not by a copy with its identity
  bool requested_for_job_ = false;
  Instant activity_seen_;  // when the holder's report last changed
  Deadline others_turn_;
};

}  // namespace tenure

#endif  // TENURE_AUTHORITY_POLICY_DEMAND_H_
