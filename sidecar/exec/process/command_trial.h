// What `tenure exec` and its container's probes know of a command that takes
// part in trials. base/trial_variable.h has the source of the settings.
//
// Thread safety: values.
#ifndef TENURE_EXEC_PROCESS_COMMAND_TRIAL_H_
#define TENURE_EXEC_PROCESS_COMMAND_TRIAL_H_

#include <algorithm>
#include <functional>
#include <optional>

#include "sidecar/support/base/instant.h"

namespace tenure::exec {

// What the readiness probe may report.
enum class ReadinessGate {
  kClosed,
  kOwnCheck,  // ready only while the command runs and passes a check of its own
  kOpen,      // as without a trial
  kProven,    // also ready while the command starts or stops
};

// The results of the checks since the command started.
struct CheckResults {
  std::optional<bool> ready;           // by the last one; nullopt: none has run
  std::optional<Duration> started_up;  // when the startup check passed
  bool failed_liveness = false;        // so often that the kubelet stops it
};

struct CommandTrial {
  bool IsReady(const CheckResults& results) const {
    return results.ready.value_or(!checked);
  }
  // From the command's start to the end of its startup probe or liveness delay.
  Duration StartLimit(const CheckResults& results) const {
    return std::max(liveness_delay,
                    results.started_up.value_or(startup_allowance));
  }

  Duration grace{0};              // how long it may take to stop
  bool checked = false;           // it has a startup or readiness probe
  Duration startup_allowance{0};  // 0: it has no startup probe
  Duration liveness_delay{0};
  bool hook_changes_container = false;  // its preStop hook does not only sleep

  // These run in a forked process, and return its exit code. The first is the
  // preStop hook, if there is one. The second repeats the checks of a command
  // that began at `started` until they pass, if `checked`.
  std::function<int()> pre_stop;
  std::function<int(const Instant& started)> await_checks;
};

}  // namespace tenure::exec

#endif  // TENURE_EXEC_PROCESS_COMMAND_TRIAL_H_
