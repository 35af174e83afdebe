// OwnSidecar: the sidecar that `tenure exec --direct` starts as a child. If it
// ends, exec ends. When the work is over, it is told to release and end.
//
// Thread safety: one thread at a time.
#ifndef TENURE_EXEC_PROCESS_OWN_SIDECAR_H_
#define TENURE_EXEC_PROCESS_OWN_SIDECAR_H_

#include <sys/types.h>

#include <optional>

#include "sidecar/support/base/deadline.h"
#include "sidecar/support/base/instant.h"

namespace tenure::exec {

class OwnSidecar {
 public:
  // `pid` 0: there is none. `drain`: how long it may have work of its own left.
  explicit OwnSidecar(pid_t pid, Duration drain = Duration{0})
      : pid_(pid), drain_(drain) {}

  bool running() const { return pid_ != 0; }
  // Call it for each reaped child. If it was the sidecar, returns the exit code
  // for a command that does not run yet.
  std::optional<int> NoteEnd(pid_t pid, int status);

  // Tells it to end, and kills it if it does not within ten seconds after
  // `drain`. Call again after at most NextDeadline.
  void End(const Instant& now);
  Duration NextDeadline(const Instant& now) const;
  // Call it when somebody tells this process to end again while it waits for
  // the release: the sidecar then ends without releasing.
  void Hurry(const Instant& now) const;

 private:
  pid_t pid_;
  Duration drain_;
  std::optional<Deadline> kill_at_;
};

}  // namespace tenure::exec

#endif  // TENURE_EXEC_PROCESS_OWN_SIDECAR_H_
