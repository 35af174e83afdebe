// Claim: what a command runs under, such as a lease, a lock or a shard. It
// talks to the sidecar and tells the Supervisor when to start the command, how
// long the command may run, and when to exit.
//
// Thread safety: the supervisor's thread. No method may block.
#ifndef TENURE_EXEC_PROCESS_CLAIM_H_
#define TENURE_EXEC_PROCESS_CLAIM_H_

#include <sys/types.h>

#include <vector>

#include "sidecar/support/base/instant.h"

namespace tenure::exec {

class Claim {
 public:
  virtual ~Claim() = default;

  // Called in every turn of the supervisor's loop: Send, then a wait for `fds`
  // or the deadline, then Receive.
  virtual void Send() = 0;
  virtual std::vector<int> fds() const = 0;
  virtual Duration NextDeadline(const Instant& now) const = 0;
  virtual void Receive() = 0;

  // Called only while no command runs. `stops`: it is a stop signal.
  virtual void Act() = 0;
  virtual void OnSignal(int signal, bool stops) = 0;

  // The command and all its descendants have ended.
  virtual void OnCommandGone() {}
  // The sidecar of --direct has ended; `code` is the exit code for that.
  virtual void OnSidecarEnd(int code) = 0;
  // A child process was reaped; `status` is that of waitpid.
  virtual void OnChildEnd(pid_t /*pid*/, int /*status*/) {}
};

}  // namespace tenure::exec

#endif  // TENURE_EXEC_PROCESS_CLAIM_H_
