#include "sidecar/exec/lease/lease_trial.h"

#include <csignal>
#include <set>
#include <utility>

#include "sidecar/authority/policy/revisions_text.h"
#include "sidecar/base/text.h"
#include "sidecar/exec/process/executable.h"

namespace tenure::exec {
namespace {

std::string StateText(const std::string& state) {
  if (state == RevisionStateName(RevisionState::kTrial))
    return "is on trial until its command has stayed ready for a lease "
           "duration";
  if (state == RevisionStateName(RevisionState::kProven)) return "is proven";
  return "has failed its trial: it was not ready within --trial-timeout";
}

}  // namespace

LeaseTrial::LeaseTrial(const ExecOptions& options, Supervisor* supervisor)
    : options_(options),
      supervisor_(*supervisor),
      files_(options.probe_state->path()) {}

std::optional<bool> LeaseTrial::Health() const {
  if (supervisor_.running()) {
    return !displaced_ && (proven_ || files_.IsHealthy(supervisor_.started()));
  }
  if (!RecordedExecutableProblem(files_.probe_state()).empty())
    return std::nullopt;
  return false;
}

void LeaseTrial::OnStatus(const RevisionSnapshot& revision) {
  if (gone_) return;
  // A sidecar without the flag gates nothing.
  proven_ = revision.name.empty() ||
            revision.state == RevisionStateName(RevisionState::kProven);
  files_.SetGate(revision.ready || proven_ ? ReadinessGate::kOpen
                                           : ReadinessGate::kOwnCheck);
  if (!supervisor_.running() || displaced_) return;
  if (!revision.stop.empty()) {
    displaced_ = true;
    supervisor_.Say("stopping the command: " + OneLine(revision.stop, 200));
    const std::set<int>& signals = options_.stop_signals.stop;
    supervisor_.StopCommand(signals.empty() ? SIGTERM : *signals.begin(),
                            *options_.trial_grace);
  } else if ((!proven_ || !state_.empty()) &&
             std::exchange(state_, revision.state) != revision.state) {
    supervisor_.Say("revision " + OneLine(revision.name, 80) + " " +
                    StateText(revision.state));
  }
}

// The next exec in this container must not find the gate that a Service had
// opened for this command.
void LeaseTrial::OnCommandGone() {
  gone_ = true;
  if (!proven_) files_.SetGate(ReadinessGate::kClosed);
}

}  // namespace tenure::exec
