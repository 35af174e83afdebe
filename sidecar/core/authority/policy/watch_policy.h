// WatchPolicy: whether the Lease is watched, and how far the watch is trusted.
//
// Thread safety: one thread at a time.
#ifndef TENURE_AUTHORITY_POLICY_WATCH_POLICY_H_
#define TENURE_AUTHORITY_POLICY_WATCH_POLICY_H_

#include <optional>

#include "sidecar/core/authority/kernel/lease_kernel.h"
#include "sidecar/core/authority/policy/watch_health.h"
#include "sidecar/support/base/deadline.h"

namespace tenure {

class WatchPolicy {
 public:
  explicit WatchPolicy(const LeaseKernel& kernel) : kernel_(kernel) {}

  void PassTime();
  void OnOpened() { health_.Open(); }
  void OnClosed() { health_.Close(); }
  void OnDenied();
  void OnNews() { health_.Tell(); }
  // Call this before the kernel gets the response to a read.
  void OnRead(const LeaseRecord& record);
  // The kernel has replaced `before`. `watched`: the watch brought the record.
  void OnRecord(const LeaseRecord& before, bool changed, bool watched);

  // `needed`: the application uses the lease.
  bool WantsWatch(bool needed) const;
  bool denied() const { return retry_after_.has_value(); }
  const WatchHealth& health() const { return health_; }

 private:
  const LeaseKernel& kernel_;
  WatchHealth health_;
  std::optional<Deadline> retry_after_;  // after a denial
};

}  // namespace tenure

#endif  // TENURE_AUTHORITY_POLICY_WATCH_POLICY_H_
