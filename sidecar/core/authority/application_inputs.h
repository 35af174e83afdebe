// ApplicationInputs: passes the inputs from this pod to the kernel and the
// policies, and words the replies. It refuses what would break a precondition
// of the kernel.
//
// Thread safety: one thread at a time.
#ifndef TENURE_AUTHORITY_APPLICATION_INPUTS_H_
#define TENURE_AUTHORITY_APPLICATION_INPUTS_H_

#include <cstdint>
#include <string>

#include "sidecar/core/authority/input.h"
#include "sidecar/core/authority/kernel/lease_kernel.h"
#include "sidecar/core/authority/policy/policies.h"
#include "sidecar/support/base/error.h"

namespace tenure {

class ApplicationInputs {
 public:
  ApplicationInputs(LeaseKernel* kernel, Policies* policies)
      : kernel_(*kernel), policies_(*policies) {}

  void On(const Asked& input);
  void On(const Watched& input) { policies_.turns.OnWatched(input.open); }
  void On(const ContainersReady&) { policies_.trials.OnContainersReady(); }
  void On(const PodStopping&) { policies_.turns.demand().OnPodStopping(); }
  void On(const Urgent& input);
  void On(const ExecLeft& input);
  void On(const SetContention& input) { policies_.turns.OnContention(input); }
  void On(const Drain& input);

  // The results of these are the replies.
  Result<void> On(const StartWork& input);
  Result<void> On(const FinishWork& input);
  Result<void> On(const KeepRun& input);
  Result<void> On(const ClientTerm& input);
  Result<void> On(const GiveUp& input);
  Result<void> On(const RecordRun& input);
  Result<void> On(const RaiseFloor& input);

 private:
  bool ReleaseIsDue() const;
  Result<void> NotHeld(std::int64_t generation,
                       const std::string& consequence) const;

  LeaseKernel& kernel_;
  Policies& policies_;
};

}  // namespace tenure

#endif  // TENURE_AUTHORITY_APPLICATION_INPUTS_H_
