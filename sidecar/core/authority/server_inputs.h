// ServerInputs: passes the API server's responses and watch events to the
// kernel and the policies.
//
// Thread safety: one thread at a time.
#ifndef TENURE_AUTHORITY_SERVER_INPUTS_H_
#define TENURE_AUTHORITY_SERVER_INPUTS_H_

#include "sidecar/core/authority/input.h"
#include "sidecar/core/authority/kernel/lease_kernel.h"
#include "sidecar/core/authority/policy/policies.h"
#include "sidecar/support/base/error.h"

namespace tenure {

class ServerInputs {
 public:
  ServerInputs(LeaseKernel* kernel, Policies* policies)
      : kernel_(*kernel), policies_(*policies) {}

  void On(const RequestDone& input);
  void On(const WatchEvent& input);
  // Fails if the read cannot confirm the sidecar's state.
  Result<void> On(const FreshRead& input);

 private:
  void OnWatchedState(const WatchEvent& input);

  LeaseKernel& kernel_;
  Policies& policies_;
};

}  // namespace tenure

#endif  // TENURE_AUTHORITY_SERVER_INPUTS_H_
