// ClientGrant is the term or run that one client holds under a lease.
//
// `tenure exec` can kill its command, but the sidecar cannot stop a client. It
// can only promise the client some time, and stop extending that promise. So
// this class adds four rules to an Attempt:
//
// Promise: each response is valid for a limited time, and the work stays
// registered until the client unlocks or that time has passed (S10).
//
// Drain: when the sidecar gives the lease up, a term is told to stop, and ends
// after the handover timeout. A run is not interrupted.
//
// Keep: a bound grant whose term has ended stays registered while no other pod
// has held the lease. Its sidecar reacquires, and does not release. The client
// gets no promise, and a term again has the handover timeout to stop.
//
// Lapse: a client that stops querying loses its grant after a lease duration.
// A bound connection shows that the client's process lives, so such a grant
// lapses only if the client asked for that.
//
// The driver treats it like an Attempt. It also mirrors has_demand to the core,
// and sends a keep-alive whenever TakeKeepAlive says so.
//
// Thread safety: one thread at a time. It reads no clock and does no I/O.
#ifndef TENURE_WORK_CLIENT_GRANT_H_
#define TENURE_WORK_CLIENT_GRANT_H_

#include <optional>
#include <string>

#include "sidecar/core/group/calls.h"
#include "sidecar/core/work/attempt.h"
#include "sidecar/support/base/deadline.h"
#include "sidecar/support/base/instant.h"

namespace tenure::work {

// The exit code of work whose caller is gone, as after SIGKILL.
inline constexpr int kCallerGone = 137;

struct ClientOptions {
  std::string run_id;  // It is empty for a term.
  Duration wait{0};
  bool bound = false;
  group::Lapse lapse = group::Lapse::kNo;
  Duration hand_over_timeout{0};
  bool repeats = false;  // The client asks again when `wait` is over.
};

class ClientGrant {
 public:
  ClientGrant(const ClientOptions& options, const Instant& now);

  Command Step(const LeaseView& lease);
  Duration NextDeadline(const Instant& now) const;
  void OnReply(const Instant& now, Reply reply) {
    attempt_.OnReply(now, reply);
  }
  bool TakeKeepAlive(const Instant& now);
  // Returns true when the wait has become urgent, which the core must learn.
  bool TakeUrgency(const LeaseView& lease);

  // Notes a query. Returns true if it must be answered at once, because the
  // client does not know yet that it has to stop.
  bool OnQuery(const LeaseView& lease);
  // Whether the client still has the grant, even if its term is uncertain.
  bool Lasts(const LeaseView& lease) const;
  // Returns the validity of a response, and keeps the grant for that long.
  Deadline Promise(const LeaseView& lease);

  // Ends the work with its exit code, or the wait. REQUIRES: !ended().
  void Unlock(const LeaseView& lease, int code);
  // The client asks again for the outcome of a run that is being recorded.
  void RepeatUnlock(const Instant& now);
  // Returns the response to an unlock when it is due. A request does not wait
  // for as long as a run may take to be recorded, so that can go on afterwards.
  std::optional<Outcome> UnlockOutcome(const Instant& now) const;

  const Attempt& attempt() const { return attempt_; }
  bool is_run() const { return !options_.run_id.empty(); }
  bool ended() const { return attempt_.phase() > Phase::kRunning; }
  bool draining() const { return stop_by_.has_value(); }
  bool has_demand() const { return has_demand_; }
  int exit_code() const { return exit_code_; }

 private:
  void Supervise(const LeaseView& lease);
  bool InTerm(const LeaseView& lease) const;
  bool IsKept(const LeaseView& lease) const;
  Duration LapsesIn(const LeaseView& lease) const;
  bool NeedsKeepAlive() const;

  ClientOptions options_;
  Attempt attempt_;
  bool has_demand_ = false;
  bool urgent_ = false;
  bool told_to_stop_ = false;
  bool succeeded_late_ = false;
  int exit_code_ = 0;

  Deadline respond_by_;  // It applies to the request, and later to the unlock.
  Deadline promised_;
  Instant queried_;
  Deadline keep_alive_at_;
  std::optional<Deadline> stop_by_;
  std::optional<Deadline> supervise_at_;
};

// A pod keeps the lease for a while after a term, because its program usually
// comes back. TermFailures ends that for a program that keeps failing and
// retrying, which would otherwise block healthy pods.
class TermFailures {
 public:
  // Counts the end of a term, and returns whether the pod may keep the lease.
  bool OnTermEnded(int exit_code);
  // To be called after each change of the lease while there are failures.
  void OnLease(bool requested_by_another_pod);
  bool any() const { return in_a_row_ > 0; }

 private:
  int in_a_row_ = 0;
  bool was_requested_ = false;
};

}  // namespace tenure::work

#endif  // TENURE_WORK_CLIENT_GRANT_H_
