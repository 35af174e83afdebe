// Watchdog: a process between the guard and the command. It starts the command,
// reaps what becomes of it, and kills every descendant at the deadline it was
// last told, whatever has become of the guard.
//
//   guard (tenure exec) ── watchdog ── command ── ...
//
// If the guard is stopped, the watchdog kills at the deadline; if it is killed,
// at once. If the watchdog is killed, the kernel kills the command with it,
// what that left comes to the guard, and the guard kills it.
//
// Thread safety: one thread at a time.
// Invariants: kGone is sent only when waitpid says that the watchdog has no
// child left. Orphans of the command become its children
// (PR_SET_CHILD_SUBREAPER), so the command and all it started are dead then.
// A search of /proc that finds nothing is no proof of that.
#ifndef TENURE_EXEC_PROCESS_WATCHDOG_H_
#define TENURE_EXEC_PROCESS_WATCHDOG_H_

#include <sys/types.h>

#include <functional>
#include <optional>
#include <utility>

#include "sidecar/exec/process/command.h"
#include "sidecar/exec/process/shared_deadline.h"
#include "sidecar/support/base/deadline.h"
#include "sidecar/support/base/error.h"
#include "sidecar/support/os/descriptor.h"

namespace tenure::exec {

struct WatchdogOrder {
  enum class Kind {
    kSignalCommand,  // the command alone
    kSignalGroup,    // the command's process group
    kSignalAll,      // every descendant
    kKill,           // every descendant, until none is left
  };
  Kind kind = Kind::kKill;
  int signal = 0;
};

struct WatchdogNews {
  enum class Kind {
    kNotStarted,  // `code` is errno
    kExited,      // the command; `code` as shells report it
    kStopped,     // the command, by the signal `code`, and not by our order
    kGone,        // and all it started
  };
  Kind kind = Kind::kGone;
  int code = 0;
};

class Watchdog {
 public:
  // Starts it, and the command with it. `say_done` is called in the watchdog's
  // own process, once nothing is left of the command, if the guard was killed:
  // nobody else could say so then.
  static Result<Watchdog> Start(const Command& command, const Deadline& kill_at,
                                const std::function<void()>& say_done);

  pid_t pid() const { return pid_; }
  int fd() const { return link_.get(); }  // -1: it has ended

  // Sets the kill deadline. A stopped watchdog sees it when it resumes.
  void SetDeadline(const Deadline& kill_at) { kill_at_.Set(kill_at); }
  // Lost if the watchdog is gone, or stopped while hundreds came.
  void Tell(const WatchdogOrder& order);
  // Once readable. Empty: nothing more for now; see fd().
  std::optional<WatchdogNews> Read();

 private:
  Watchdog(pid_t pid, os::Descriptor link, SharedDeadline kill_at)
      : pid_(pid), link_(std::move(link)), kill_at_(std::move(kill_at)) {}

  pid_t pid_;
  os::Descriptor link_;
  SharedDeadline kill_at_;
};

}  // namespace tenure::exec

#endif  // TENURE_EXEC_PROCESS_WATCHDOG_H_
