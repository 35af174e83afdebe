// Policies: all that decides when the kernel acts. They see the kernel as
// const, so they can only ask for an action or delay one. A fault here can cost
// time or a term, but cannot make two holders.
//
// Thread safety: one thread at a time.
#ifndef TENURE_AUTHORITY_POLICY_POLICIES_H_
#define TENURE_AUTHORITY_POLICY_POLICIES_H_

#include "sidecar/core/authority/kernel/lease_kernel.h"
#include "sidecar/core/authority/policy/diagnostics.h"
#include "sidecar/core/authority/policy/holder_return.h"
#include "sidecar/core/authority/policy/notes.h"
#include "sidecar/core/authority/policy/pacer.h"
#include "sidecar/core/authority/policy/run_recorder.h"
#include "sidecar/core/authority/policy/trials.h"
#include "sidecar/core/authority/policy/turns.h"
#include "sidecar/core/authority/policy/watch_policy.h"

namespace tenure {

struct Policies {
  explicit Policies(const LeaseKernel& lease_kernel) : kernel(lease_kernel) {}
  Policies(const Policies&) = delete;
  Policies& operator=(const Policies&) = delete;

  // Tells each policy what the kernel has done. `watched`: for a watch event.
  void OnEffects(const Effects& effects, bool watched = false);
  // The request that the policies want next. REQUIRES: none is in flight.
  NextRequest Next(const Instant& now) const;

  const LeaseKernel& kernel;
  Pacer pacer{kernel};
  WatchPolicy watch{kernel};
  Trials trials{kernel};
  HolderReturn holder_return{kernel, pacer};
  Turns turns{kernel, pacer, trials, holder_return};
  Notes notes{kernel, pacer, trials, &turns};
  RunRecorder runs{kernel};
  Diagnostics diagnostics{kernel, &pacer};

 private:
  NextRequest NextAsContender(const Instant& now) const;
  Duration PollIn(const Instant& now, bool waits_for_free_lease) const;
};

}  // namespace tenure

#endif  // TENURE_AUTHORITY_POLICY_POLICIES_H_
