#include "sidecar/exec/lease/lease_trial.h"

#include <utility>

#include "sidecar/authority/authority_snapshot.h"
#include "sidecar/authority/policy/revisions_text.h"
#include "sidecar/authority/policy/trial_times.h"
#include "sidecar/base/duration_text.h"
#include "sidecar/base/text.h"
#include "sidecar/exec/process/executable.h"

namespace tenure::exec {
namespace {

bool HasState(const RevisionSnapshot& revision, RevisionState state) {
  return revision.state == RevisionStateName(state);
}

std::string VerdictText(const status::LeaseStatus& status) {
  const RevisionSnapshot& revision = status.revision;
  if (revision.unready) {
    return "has been unready for too long, so another pod may take over; a "
           "startupProbe allows a slower start";
  }
  if (HasState(revision, RevisionState::kProven)) return "is proven";
  return std::string(HasState(revision, RevisionState::kFailed)
                         ? "counts as failed"
                         : "is on trial") +
         " until its command has stayed ready for " +
         TimeText(tenure::ProofTime(status.lease_duration));
}

}  // namespace

LeaseTrial::LeaseTrial(const ExecOptions& options, Supervisor* supervisor)
    : options_(options),
      supervisor_(*supervisor),
      files_(options.probe_state->path()) {}

bool LeaseTrial::IsHealthy() const {
  return options_.trial->start_limit == Duration{0} ||
         files_.IsHealthy(supervisor_.started()).value_or(false);
}

std::optional<bool> LeaseTrial::Health() const {
  if (supervisor_.running() || gone_) return IsHealthy();
  if (!RecordedExecutableProblem(files_.probe_state()).empty())
    return std::nullopt;
  return false;
}

bool LeaseTrial::IsUndecided() const {
  return has_trials_ && !(proven_ && IsHealthy());
}

// Once the command is displaced, the gate stays as it is: a Service must still
// reach the pod during the preStop hook.
void LeaseTrial::OnStatus(const status::LeaseStatus& status) {
  if (gone_ || displaced_) return;
  const RevisionSnapshot& revision = status.revision;
  has_trials_ = !revision.name.empty();
  proven_ = !has_trials_ || HasState(revision, RevisionState::kProven);
  if (supervisor_.running() && !revision.stop.empty()) {
    displaced_ = true;
    supervisor_.Say("stopping the command: " + OneLine(revision.stop, 200));
    return supervisor_.StopCommand();
  }
  files_.SetGate(revision.ready || !has_trials_ ? ReadinessGate::kOpen
                                                : ReadinessGate::kOwnCheck);
  // An ordinary start of a proven revision is not worth a line.
  if (!supervisor_.running() ||
      (proven_ && !revision.unready && said_.empty())) {
    return;
  }
  const std::string line =
      "revision " + OneLine(revision.name, 80) + " " + VerdictText(status);
  if (std::exchange(said_, line) != line) supervisor_.Say(line);
}

bool LeaseTrial::OnCommandGone(bool crashed) {
  gone_ = true;
  if (!has_trials_) return crashed;
  if (files_.FailedLiveness(supervisor_.started())) {
    crashed = true;
  } else if (displaced_ || supervisor_.told_to_stop() != 0) {
    crashed = false;
  }
  // The next exec in this container must not find a gate that was open only for
  // this command.
  if (crashed || !proven_) files_.SetGate(ReadinessGate::kClosed);
  return crashed;
}

}  // namespace tenure::exec
