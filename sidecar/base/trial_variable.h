// The variables that injection gives a container which takes part in trials.
#ifndef TENURE_BASE_TRIAL_VARIABLE_H_
#define TENURE_BASE_TRIAL_VARIABLE_H_

namespace tenure {

// It marks such a container, and holds the pod's grace period.
inline constexpr char kTrialVariable[] = "TENURE_TRIAL_GRACE_SECONDS";
// How long the command may take to pass its check; 0: it has no check.
inline constexpr char kTrialStartVariable[] = "TENURE_TRIAL_START_SECONDS";
// The preStop hook: sleep=SECONDS, or the KEY=VALUE words of a probe's action.
// Each word is a line, and a line that begins with a space continues it.
inline constexpr char kPreStopVariable[] = "TENURE_TRIAL_PRE_STOP";
// "true": the container is ready exactly while its command runs and passes its
// check. For one replica behind a Service that does not select the holder.
inline constexpr char kUnreadyStandbyVariable[] =
    "TENURE_TRIAL_UNREADY_STANDBY";

}  // namespace tenure

#endif  // TENURE_BASE_TRIAL_VARIABLE_H_
