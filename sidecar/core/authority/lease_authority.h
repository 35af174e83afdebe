// LeaseAuthority: the core for one lease. It joins the kernel, which decides
// what is safe (kernel/lease_kernel.h), with the policies, which decide what is
// useful (policy/policies.h). An action happens at the later of their two
// times.
//
// Pure: time and entropy are arguments; no I/O, no threads, no logging. Feed it
// inputs with Step(), send the one request it may return, call Step(Tick) at
// NextDeadline(), and publish Snapshot().
//
// Thread safety: one thread at a time.
#ifndef TENURE_AUTHORITY_LEASE_AUTHORITY_H_
#define TENURE_AUTHORITY_LEASE_AUTHORITY_H_

#include <cstdint>
#include <memory>

#include "sidecar/core/authority/authority_options.h"
#include "sidecar/core/authority/authority_snapshot.h"
#include "sidecar/core/authority/input.h"
#include "sidecar/core/authority/output.h"

namespace tenure {

class LeaseAuthority {
 public:
  // REQUIRES: options.times came from EffectiveTimes; identity is not empty.
  explicit LeaseAuthority(const AuthorityOptions& options);
  ~LeaseAuthority();
  LeaseAuthority(const LeaseAuthority&) = delete;
  LeaseAuthority& operator=(const LeaseAuthority&) = delete;

  // Takes one input at `now`. `entropy` must be new for every call: it marks
  // the write that this step may return (S5). Neither clock of `now.instant`
  // may go back; `now.wall` may jump.
  Output Step(const Moment& now, const Entropy& entropy, const Input& input);

  // How long from `now` until Step(Tick) is due: when a request, a transition
  // or a changed snapshot would come of it. Never negative; Duration::max() if
  // only an input can change anything.
  Duration NextDeadline(const Moment& now) const;

  // What readers see; cheap to take after every step.
  AuthoritySnapshot Snapshot() const;

  // Whether the watch is worth its connection now: for a holder only where
  // somebody may take the lease, or ask for it, before the next renewal.
  bool WantsWatch() const;
  // Where a watch should start: the newest resource version seen, or "".
  const std::string& WatchFrom() const;
  // Changes when the open watch has stopped delivering events: restart it.
  std::uint64_t WatchRound() const;

  // For LeaseSet. Takeable: we could acquire the lease at `now`, if allowed to.
  // Engaged: we hold it, or have sent an acquisition that may give it to us.
  bool Takeable(const Moment& now) const;
  bool Engaged() const;

 private:
  struct State;
  std::unique_ptr<State> state_;
};

}  // namespace tenure

#endif  // TENURE_AUTHORITY_LEASE_AUTHORITY_H_
