// IdleHolderWait: notices that this pod has waited for a minute behind a holder
// that keeps the lease between its terms.
//
// Thread safety: one thread at a time.
#ifndef TENURE_SERVER_IDLE_HOLDER_WAIT_H_
#define TENURE_SERVER_IDLE_HOLDER_WAIT_H_

#include <cstdint>

#include "sidecar/core/authority/authority_snapshot.h"
#include "sidecar/support/base/instant.h"

namespace tenure::server {

class IdleHolderWait {
 public:
  // A term waits for the lease. Returns true once in each term of the holder:
  // when it is idle a minute or more after a wait first found it idle. A
  // program may wait in many short requests, so pauses between them do not
  // matter.
  bool OnWaiting(const AuthoritySnapshot& snapshot, const Instant& now);

 private:
  std::int64_t generation_ = 0;  // of the holder
  Instant first_idle_;
  bool reported_ = false;
};

}  // namespace tenure::server

#endif  // TENURE_SERVER_IDLE_HOLDER_WAIT_H_
