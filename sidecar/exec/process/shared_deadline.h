// SharedDeadline: when a command has to be dead. The guard sets it, and the
// watchdog reads it in shared memory. So a watchdog that was stopped for long
// sees the latest deadline, not old messages.
//
// Thread safety: one process sets it, any other reads it.
// Invariants: a reader never sees half of a deadline, even if the writer was
// stopped or killed while writing.
#ifndef TENURE_EXEC_PROCESS_SHARED_DEADLINE_H_
#define TENURE_EXEC_PROCESS_SHARED_DEADLINE_H_

#include <memory>

#include "sidecar/support/base/deadline.h"
#include "sidecar/support/base/error.h"

namespace tenure::exec {

class SharedDeadline {
 public:
  // Processes forked later share it; programs that they execute do not. Errors:
  // kUnavailable.
  static Result<SharedDeadline> Make(const Deadline& first);

  void Set(const Deadline& deadline);
  Deadline Get() const;

 private:
  struct Memory;
  struct Unmap {
    void operator()(Memory* memory) const;
  };

  explicit SharedDeadline(Memory* memory) : memory_(memory) {}

  std::unique_ptr<Memory, Unmap> memory_;
};

}  // namespace tenure::exec

#endif  // TENURE_EXEC_PROCESS_SHARED_DEADLINE_H_
