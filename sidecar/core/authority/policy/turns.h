// Turns: when this pod gives the lease up, and how long it leaves a free lease
// to others. It applies the rules of demand.h and lease_queue.h to the kernel's
// state.
//
// Thread safety: one thread at a time.
#ifndef TENURE_AUTHORITY_POLICY_TURNS_H_
#define TENURE_AUTHORITY_POLICY_TURNS_H_

#include <cstdint>
#include <set>
#include <string>
#include <utility>

#include "sidecar/core/authority/kernel/lease_kernel.h"
#include "sidecar/core/authority/policy/demand.h"
#include "sidecar/core/authority/policy/holder_return.h"
#include "sidecar/core/authority/policy/job_streak.h"
#include "sidecar/core/authority/policy/lease_queue.h"
#include "sidecar/core/authority/policy/pacer.h"
#include "sidecar/core/authority/policy/trials.h"

namespace tenure {

class Turns {
 public:
  Turns(const LeaseKernel& kernel, const Pacer& pacer, const Trials& trials,
        const HolderReturn& holder_return);

  // Events on the Lease. The kernel has replaced `before`.
  void OnRecord(const LeaseRecord& before);
  void OnEffects(const Effects& effects);

  // Events in this pod.
  void OnContention(const SetContention& contention) {
    contention_ = contention;
  }
  void OnWatched(bool open);
  void OnJobStarted(bool is_run);
  void OnJobEnded(const FinishWork& job);
  void OnClientEntered(const ClientTerm& term) {
    client_terms_.emplace(term.generation, term.id);
  }
  void OnClientLeft(const ClientTerm& term);
  void OnGiveUp() { ends_now_ = true; }
  void OnShutdown();

  // For a holder: how long until it steps down, whether that serves a request,
  // and whether an operator or the shutdown is behind it.
  Duration StepDownIn(const Instant& now) const;
  bool GivesWay() const { return !EndsNow() && !EndsOnOrder(); }
  bool EndsOnOrder() const { return draining_ || EndedByHand(); }
  // Whether the release waits only for the open terms of clients.
  bool ClientsMustStop() const;
  // Returns "" unless we hold, and a client is still in an earlier term.
  std::string LostTermWarning() const;
  // Returns "" if new work may start.
  std::string WhyNoNewWork(const StartWork& work) const;
  // The time from the last write of the term to the next renewal.
  Duration RenewAfter(const Instant& now) const;

  // For a standby: how long until it would acquire, if it contends.
  Duration AcquireIn(const Instant& now) const;
  bool WaitsForHolder(const Instant& now) const {
    return holder_return_.AwaitsWrites(now);
  }
  // Whether its application waits for the lease.
  bool Waits(const Instant& now) const;
  // The value that it wants tenure.dev/wanted to have.
  std::string OwnRequest(const Instant& now) const;

  // The annotations of an acquisition, a renewal or a release.
  Annotations Annotate(RequestKind kind);
  Activity OwnActivity() const;

  bool draining() const { return draining_; }
  bool contends() const { return contention_.allowed; }
  Demand& demand() { return demand_; }
  const Demand& demand() const { return demand_; }
  LeaseQueue& queue() { return queue_; }
  const LeaseQueue& queue() const { return queue_; }

 private:
  // A job has ended by itself, a client has left its term, or either was
  // stopped.
  enum class Work { kNone, kJob, kTerm, kStopped };

  void OnWorkEnded(Work kind, int code);
  LeaseQueue::Release DescribeRelease() const;
  bool EndsNow() const { return ends_now_ || trials_.stopping(); }
  bool InUse() const;
  bool MayRequest() const;
  bool EndedByHand() const;
  bool IsRequested() const;
  bool BlocksOthers() const;
  bool OwesTurn(const Instant& now) const;
  Duration GivesWayIn(const Instant& now) const;
  Duration PeriodWithGap() const;

  const LeaseKernel& kernel_;
  const Pacer& pacer_;
  const Trials& trials_;
  const HolderReturn& holder_return_;
  Demand demand_;
  JobStreak streak_;
  LeaseQueue queue_;
  SetContention contention_;
  // The generations and ids of open client terms, also of terms that have
  // ended.
  std::set<std::pair<std::int64_t, std::string>> client_terms_;
  Work last_work_ = Work::kNone;  // in this term
  Duration least_period_{0};      // until the next renewal
  bool ends_now_ = false;  // The term ends as soon as the kernel allows it.
  bool was_stopped_ = false;
  bool draining_ = false;
};

// The longest period of a holder that leaves a gap between its slow renewals.
constexpr Duration LongestPeriod(Duration write) { return write / 2 * 3; }

// Whether such renewals leave little room for the write of another pod.
bool IsSlowWrite(Duration write, const LeaseTimes& times);

}  // namespace tenure

#endif  // TENURE_AUTHORITY_POLICY_TURNS_H_
