// The variables that injection gives a container which takes part in trials.
#ifndef TENURE_BASE_TRIAL_VARIABLE_H_
#define TENURE_BASE_TRIAL_VARIABLE_H_

namespace tenure {

// It marks such a container, and holds the pod's grace period.
inline constexpr char kTrialVariable[] = "TENURE_TRIAL_GRACE_SECONDS";
// The initialDelaySeconds of the liveness probe; absent if that is 0.
inline constexpr char kTrialStartVariable[] = "TENURE_TRIAL_START_SECONDS";
// The --startup=KEY=VALUE and --readiness=KEY=VALUE words of the wrapped
// readiness probe, in lines like those of kPreStopVariable; absent without
// such words. The kubelet expands $(NAME) in the words of an exec probe, and
// puts no space after a newline in the value of NAME.
inline constexpr char kTrialChecksVariable[] = "TENURE_TRIAL_CHECKS";
// The preStop hook: sleep=SECONDS, or the KEY=VALUE words of a probe's action.
// Each word is a line, and a line that begins with a space continues it.
inline constexpr char kPreStopVariable[] = "TENURE_TRIAL_PRE_STOP";
// "true": the container is ready exactly while its command runs and passes its
// check. For one replica behind a Service, without --label-pod.
inline constexpr char kUnreadyStandbyVariable[] =
    "TENURE_TRIAL_UNREADY_STANDBY";

}  // namespace tenure

#endif  // TENURE_BASE_TRIAL_VARIABLE_H_
