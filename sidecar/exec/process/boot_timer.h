// BootTimer: a descriptor that becomes readable after a while, counted on the
// boot clock: time that the machine was suspended counts, unlike in poll(2).
//
// That clock can be slewed by up to a tenth, and then the timer is late. So it
// fires early, and its owner checks all clocks (Deadline) and arms it again.
//
// Thread safety: one thread at a time.
#ifndef TENURE_EXEC_PROCESS_BOOT_TIMER_H_
#define TENURE_EXEC_PROCESS_BOOT_TIMER_H_

#include "sidecar/support/base/instant.h"
#include "sidecar/support/os/descriptor.h"

namespace tenure::exec {

// How long to sleep at first for a deadline that is `remaining` away: short
// enough that even a slewed clock does not make it late.
Duration FirstNap(Duration remaining);

class BootTimer {
 public:
  BootTimer();

  int fd() const { return timer_.get(); }
  // Readable after `after` at the latest, and maybe before; Duration::max():
  // never.
  void Arm(Duration after);
  void Clear();  // after it became readable

 private:
  os::Descriptor timer_;
};

}  // namespace tenure::exec

#endif  // TENURE_EXEC_PROCESS_BOOT_TIMER_H_
