#include "sidecar/exec/process/run_outcome.h"

#include <csignal>

#include "sidecar/support/base/exit_code.h"

namespace tenure::exec {

RunOutcome AlreadyDone(const std::string& id, const std::string& doubt) {
  if (doubt.empty()) {
    return {kExitOk, "run " + id + " is recorded as done; nothing was run"};
  }
  return {kExitUsage,
          "nothing was run: a run " + id + " is recorded, but " + doubt};
}

int CodeInRun(int code, const Guard& guard) {
  return code == 0 && guard.cut_leftovers() ? kExitSignal + SIGTERM : code;
}

int InterruptingSignal(int forwarded, const Guard& guard) {
  // A signal that came while only daemons were left interrupted no work.
  return forwarded != 0 && !guard.stopped_daemons() ? forwarded
                                                    : guard.ended_by();
}

RunOutcome Interrupted(const std::string& id, int signal) {
  const std::string why =
      "it was told to stop by signal " + std::to_string(signal) +
      "; if that does not stop the command, name it in --reload-signal";
  return {kExitSignal + signal, Unrecorded(id, why).message};
}

RunOutcome Unrecorded(const std::string& id, const std::string& why) {
  return {kExitLost, "the command succeeded, but run " + id +
                         " could not be recorded as done (" + why +
                         "); a second start runs it again"};
}

RunOutcome Repeated(const std::string& id, const std::string& how) {
  return {kExitOk, "warning: run " + id + " ran twice: " + how};
}

}  // namespace tenure::exec
