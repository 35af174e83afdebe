// The verdict of a wrapped probe in each phase of its container's command.
//
// Thread safety: pure functions.
#ifndef TENURE_PROBE_PROBE_VERDICT_H_
#define TENURE_PROBE_PROBE_VERDICT_H_

#include <functional>
#include <string_view>

#include "sidecar/exec/probe/probe_check.h"
#include "sidecar/exec/process/command_trial.h"
#include "sidecar/exec/process/probe_state.h"
#include "sidecar/support/base/instant.h"

namespace tenure::probe {

struct CommandView {
  exec::CommandState::Phase phase = exec::CommandState::Phase::kWaiting;
  Duration running{0};  // since its start
  exec::ReadinessGate gate = exec::ReadinessGate::kClosed;
};

// Why the probe fails; "" if it passes.
std::string_view ProbeFailure(const WrappedProbe& probe,
                              const CommandView& command,
                              const std::function<bool(const ProbeCheck&)>& run,
                              ProbeHistory* history);

// The pause between the checks that exec runs itself. It is short at first,
// because a Service reaches a new leader only once they have passed.
Duration PauseBetweenChecks(Duration running);

}  // namespace tenure::probe

#endif  // TENURE_PROBE_PROBE_VERDICT_H_
