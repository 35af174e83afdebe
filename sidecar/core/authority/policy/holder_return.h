// HolderReturn: after an outage of the API server, the last holder goes first.
//
// Its work may still run, because a sidecar cannot kill a client, or it may
// have a completed run to record. A standby that was cut off too cannot tell
// that holder from a dead one, so it leaves it time to reacquire. The time
// between outages counts against that wait, or a dead holder would stay for as
// long as they recur. The holder in turn learns here whether any other pod has
// come between its terms.
//
// Thread safety: one thread at a time.
#ifndef TENURE_AUTHORITY_POLICY_HOLDER_RETURN_H_
#define TENURE_AUTHORITY_POLICY_HOLDER_RETURN_H_

#include <cstdint>
#include <optional>
#include <string>

#include "sidecar/core/authority/kernel/lease_kernel.h"
#include "sidecar/core/authority/policy/pacer.h"
#include "sidecar/core/authority/policy/response.h"
#include "sidecar/support/base/deadline.h"

namespace tenure {

class HolderReturn {
 public:
  HolderReturn(const LeaseKernel& kernel, const Pacer& pacer)
      : kernel_(kernel), pacer_(pacer) {}

  void PassTime();
  // Call it before the kernel gets the response.
  void OnResponse(const Response& response);
  void OnEffects(const Effects& effects);

  // Whether a standby knows of an outage, and not yet of its end.
  bool AwaitsWrites(const Instant& now) const;
  // How much longer a standby leaves the lease to its holder.
  Duration EndsIn(const Instant& now) const { return turn_.Remaining(now); }
  // See AuthoritySnapshot.
  std::int64_t ours_since() const { return ours_since_; }

 private:
  // The outages since the holder's last write.
  struct Outages {
    std::optional<Duration> longest;  // at most a lease duration
    Duration between{0};
    std::optional<Instant> ended;  // the last one, unless it goes on
    bool hit_acquisition = false;
  };

  void OnAnswer(const Response& response);
  void OnFailure(const Response& response);
  bool WritesFail() const;
  Duration LongestTry() const;
  bool AnotherSidecarHolds() const;
  void Wait(Duration time);

  const LeaseKernel& kernel_;
  const Pacer& pacer_;
  Deadline turn_;
  Outages outages_;
  std::optional<Instant> failing_since_;  // all of our requests
  // The server failed to process an acquisition of this resource version.
  std::optional<std::string> outage_on_;
  std::int64_t ours_since_ = 0;
};

}  // namespace tenure

#endif  // TENURE_AUTHORITY_POLICY_HOLDER_RETURN_H_
