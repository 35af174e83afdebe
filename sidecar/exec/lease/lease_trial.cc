#include "sidecar/exec/lease/lease_trial.h"

#include <utility>

#include "sidecar/core/authority/policy/revisions_text.h"
#include "sidecar/core/authority/policy/trial_times.h"
#include "sidecar/support/base/duration_text.h"
#include "sidecar/support/base/text.h"

namespace tenure::exec {
namespace {

bool HasState(const RevisionSnapshot& revision, RevisionState state) {
  return revision.state == RevisionStateName(state);
}

std::string VerdictText(const RevisionSnapshot& revision,
                        Duration lease_duration) {
  if (HasState(revision, RevisionState::kProven))
    return revision.unready ? "is proven, but stays unready" : "is proven";
  return std::string(HasState(revision, RevisionState::kFailed)
                         ? "counts as failed"
                         : "is on trial") +
         " until its command has stayed ready for " +
         TimeText(tenure::ProofTime(lease_duration));
}

}  // namespace

// Once the command is told to stop, the gate stays as it is: a Service must
// still reach the pod during the preStop hook.
LeaseTrial::Orders LeaseTrial::OnStatus(const RevisionSnapshot& revision,
                                        Duration lease_duration,
                                        std::optional<Duration> running) {
  if (stop_ != Stop::kNone) return {};
  has_trials_ = !revision.name.empty();
  proven_ = HasState(revision, RevisionState::kProven);
  if (running && !revision.stop.empty()) {
    stop_ = Stop::kDisplaced;
    return {true, "stopping the command: " + OneLine(revision.stop, 200) +
                      (WaitsAgain() ? ""
                                    : "; the container then restarts, because "
                                      "its preStop hook may change it")};
  }
  if (running && MissedStartup(*running)) {
    stop_ = Stop::kNotStartedUp;
    return {true, "stopping the command: its startup probe has not passed in " +
                      TimeText(trial_.startup_allowance)};
  }
  gate_ = revision.ready || !has_trials_ ? ReadinessGate::kOpen
                                         : ReadinessGate::kOwnCheck;
  if (proven_) gate_ = ReadinessGate::kProven;
  fresh_ = fresh_ && revision.restart;
  if (!running && revision.restart && !fresh_) {
    stop_ = Stop::kGone;
    return {true,
            "exiting before the last retry of this revision, so that a new "
            "container reads its Secrets and ConfigMaps again"};
  }
  // An ordinary start of a proven revision is not worth a line.
  if (!running || !has_trials_ ||
      (proven_ && !revision.unready && said_.empty())) {
    return {};
  }
  std::string line = "revision " + OneLine(revision.name, 80) + " " +
                     VerdictText(revision, lease_duration);
  if (std::exchange(said_, line) == line) return {};
  return {false, std::move(line)};
}

// The wrapped liveness probe would notice too, but several periods later.
bool LeaseTrial::MissedStartup(Duration running) {
  was_healthy_ |= IsHealthy();
  return !was_healthy_ && results_ && !results_->started_up &&
         trial_.startup_allowance > Duration{0} &&
         running >= trial_.startup_allowance;
}

bool LeaseTrial::OnCommandGone(bool crashed, bool told_to_stop) {
  if (stop_ == Stop::kNone) stop_ = Stop::kGone;
  const bool not_started_up = stop_ == Stop::kNotStartedUp;
  if (!has_trials_) return crashed || not_started_up;
  if (not_started_up || (results_ && results_->failed_liveness)) {
    crashed = true;
  } else if (displaced() || told_to_stop) {
    crashed = false;
  }
  // The next exec in this container must not find a gate that was open only for
  // this command.
  if (crashed || !proven_) gate_ = ReadinessGate::kClosed;
  return crashed;
}

}  // namespace tenure::exec
