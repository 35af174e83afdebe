#include "sidecar/exec/probe/probe_verdict.h"

#include <algorithm>
#include <chrono>
#include <cstdint>

namespace tenure::probe {
namespace {

using exec::ReadinessGate;
using Phase = exec::CommandState::Phase;

std::string_view FailedCheck(const WrappedProbe& probe,
                             const ProbeHistory& history) {
  if (probe.startup && !history.started_up)
    return "the startup check has not passed";
  return probe.readiness ? "the readiness check has not passed"
                         : "the liveness check has not passed";
}

// Counts as the kubelet does, so that exec can tell the stop that follows from
// the deletion of the pod.
void CountLiveness(const WrappedProbe& probe, bool passes,
                   ProbeHistory* history) {
  const std::int32_t allowed = probe.own ? probe.own->failures : 1;
  history->liveness_left =
      passes ? allowed
             : std::max(history->liveness_left.value_or(allowed) - 1, 0);
}

}  // namespace

std::string_view ProbeFailure(const WrappedProbe& probe,
                              const CommandView& command,
                              const std::function<bool(const ProbeCheck&)>& run,
                              ProbeHistory* history) {
  if (!probe.readiness) {
    // Otherwise it waits or stops, or exec is still recording the run.
    if (command.phase != Phase::kRunning) return "";
    const bool passes = ProbePasses(probe, command.running, run, history);
    CountLiveness(probe, passes, history);
    return passes ? "" : FailedCheck(probe, *history);
  }
  // DaemonSets and StatefulSets delete every unready old pod in a rollout.
  const bool stays_ready =
      probe.trial && !probe.routes && command.gate == ReadinessGate::kProven;
  if (command.phase == Phase::kEnded) {
    const bool had_failed = history->was_ready && history->ready == false;
    return stays_ready && !had_failed ? "" : "the command has ended";
  }
  const bool waits = command.phase == Phase::kWaiting;
  if (!waits) {
    const bool passes = ProbePasses(probe, command.running, run, history);
    history->ready = passes;
    history->was_ready |= passes;
    if (!passes) {
      return stays_ready && !history->was_ready ? ""
                                                : FailedCheck(probe, *history);
    }
  }
  if (!probe.trial) return "";
  if (probe.routes) return waits ? "this pod is a standby" : "";
  const bool checked = !waits && (probe.own || probe.startup);
  if (command.gate == ReadinessGate::kClosed ||
      (command.gate == ReadinessGate::kOwnCheck && !checked)) {
    return "this pod's revision has not passed its trial; see its log";
  }
  return "";
}

Duration PauseBetweenChecks(Duration running) {
  return std::clamp<Duration>(running / 8, std::chrono::milliseconds(20),
                              std::chrono::seconds(1));
}

}  // namespace tenure::probe
