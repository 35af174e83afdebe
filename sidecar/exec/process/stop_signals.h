// StopSignals: which forwarded signals ask the command to stop. Many programs
// exit with 0 on such a signal without having finished, so it fails a --once
// run. It also ends the wait for the lease.
//
// Thread safety: values.
#ifndef TENURE_EXEC_PROCESS_STOP_SIGNALS_H_
#define TENURE_EXEC_PROCESS_STOP_SIGNALS_H_

#include <csignal>
#include <set>

namespace tenure::exec {

struct StopSignals {
  std::set<int> stop;    // --stop-signal
  std::set<int> reload;  // --reload-signal
  bool on_terminal = false;
  // It runs in an injected pod, and no run is recorded. Only the runtime stops
  // such a command; the signals of its own pod usually ask for a reload.
  bool daemon = false;

  // `from_outside`: the sender is outside of this container. The runtime sends
  // only the image's STOPSIGNAL, whichever that is.
  bool Stops(int signal, bool from_outside) const {
    if (signal == SIGCONT || signal == SIGTSTP || reload.contains(signal)) {
      return false;
    }
    if (from_outside || stop.contains(signal)) return true;
    if (signal == SIGWINCH && on_terminal) return false;
    return !MayStop(signal);
  }

  // Programs stop on these, or reopen their logs or report progress. Such a
  // signal counts as a stop signal if the command ends right after it.
  bool MayStop(int signal) const {
    if (reload.contains(signal)) return false;
    return signal == SIGUSR1 || signal == SIGUSR2 ||
           (daemon && signal != SIGTERM && signal != SIGINT &&
            signal != SIGCONT && signal != SIGTSTP);
  }
};

}  // namespace tenure::exec

#endif  // TENURE_EXEC_PROCESS_STOP_SIGNALS_H_
