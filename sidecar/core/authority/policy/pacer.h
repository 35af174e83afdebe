// Pacer: the timeout of each request, and the pause after one has failed.
//
// Thread safety: one thread at a time.
#ifndef TENURE_AUTHORITY_POLICY_PACER_H_
#define TENURE_AUTHORITY_POLICY_PACER_H_

#include <cstdint>
#include <string>

#include "sidecar/core/authority/kernel/lease_kernel.h"
#include "sidecar/core/authority/policy/response.h"
#include "sidecar/core/authority/renewal_schedule.h"
#include "sidecar/support/base/deadline.h"

namespace tenure {

class Pacer {
 public:
  explicit Pacer(const LeaseKernel& kernel);

  void OnSent(const Request& request);
  // Measures the request in flight, and backs off if it has failed. Call it
  // before the kernel gets `done`. The result refers to `done`.
  Response OnResponse(const RequestDone& done);
  // Adjusts the pauses to what the kernel has made of that response.
  void OnOutcome(const Response& response, const Effects& effects,
                 bool watching);
  void OnEffects(const Effects& effects);
  // The server has shown a sign of life, or the watch a new state.
  void OnServerSeen() { server_seen_ = kernel_.now().instant; }
  void OnWatchNews();
  void OnLateTick(Duration late) { schedule_.AddPause(late); }
  // Waits for one interval, because the cause may be fixed by then.
  void OnRefusal();
  void AllowRead() { read_after_ = Deadline{}; }
  void AllowWrite() { write_after_ = Deadline{}; }
  void AllowPoll() { poll_after_ = Deadline{}; }

  // How long until each kind of request may be sent.
  Duration ReadIn(const Instant& now) const {
    return read_after_.Remaining(now);
  }
  Duration WriteIn(const Instant& now) const {
    return write_after_.Remaining(now);
  }
  Duration PollIn(const Instant& now) const;
  Duration CreateIn(const Instant& now) const;
  Duration AcquireIn(const Instant& now) const;

  Duration TimeoutFor(RequestKind kind) const;
  // The server's Retry-After, cut short if we may hold the lease.
  Duration RetryAfter(const StoreError& error) const;
  // The slowest writes with which we can keep the lease. renew_by counts from
  // sending one write, and both it and the next must be answered by then.
  Duration LongestWrite() const { return times().renew_deadline / 2; }
  // How long until the server has been silent for a lease duration.
  Duration SilentIn(const Instant& now) const;
  bool Silent(const Instant& now) const { return SilentIn(now) == Duration{0}; }

  const LeaseTimes& times() const { return schedule_.times(); }
  const RenewalSchedule& schedule() const { return schedule_; }
  // The jittered time from the last write of the term to the next.
  Duration renew_after() const { return renew_after_; }
  std::int64_t renewals() const { return renewals_; }
  // The shorter of the last two writes, which ignores a single slow one.
  Duration write_time() const { return write_time_; }
  bool read_timed_out() const { return read_timed_out_; }
  const Instant& server_seen() const { return server_seen_; }
  // When a response or an event last told the state of the Lease.
  const Instant& record_heard() const { return record_heard_; }
  // Why the last request got no response; empty if it got one.
  const std::string& server_error() const { return server_error_; }

 private:
  void Measure(const Response& response);
  void BackOff(const Response& response);

  const LeaseKernel& kernel_;
  RenewalSchedule schedule_;
  Duration timeout_{0};  // of the request in flight
  Duration renew_after_{0};
  std::int64_t renewals_ = 0;
  Duration last_write_ = Duration::max();
  Duration write_time_{0};
  bool read_timed_out_ = false;
  bool write_timed_out_ = false;
  int conflicts_ = 0;  // in a row, as the holder
  Instant server_seen_;
  Instant record_heard_;
  std::string server_error_;

  Deadline read_after_;
  Deadline write_after_;
  Deadline poll_after_;  // Retry-After, which only a holder's write lifts
  Deadline create_after_;
  Deadline acquire_after_;
};

}  // namespace tenure

#endif  // TENURE_AUTHORITY_POLICY_PACER_H_
