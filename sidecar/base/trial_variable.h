// The variable that marks a container as part of the trials of --trial-timeout.
// Injection sets it to the pod's grace period.
#ifndef TENURE_BASE_TRIAL_VARIABLE_H_
#define TENURE_BASE_TRIAL_VARIABLE_H_

namespace tenure {

inline constexpr char kTrialVariable[] = "TENURE_TRIAL_GRACE_SECONDS";

}  // namespace tenure

#endif  // TENURE_BASE_TRIAL_VARIABLE_H_
