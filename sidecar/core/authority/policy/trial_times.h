// The times of a trial, for leaders, shard workers and injection.
#ifndef TENURE_AUTHORITY_POLICY_TRIAL_TIMES_H_
#define TENURE_AUTHORITY_POLICY_TRIAL_TIMES_H_

#include <algorithm>
#include <chrono>

#include "sidecar/support/base/instant.h"

namespace tenure {

// The default progress deadline of a Deployment.
inline constexpr std::chrono::minutes kDefaultTrialTimeout{10};

// How long a command must stay ready to prove its revision.
constexpr Duration ProofTime(Duration lease_duration) {
  return std::min<Duration>(lease_duration, std::chrono::seconds(15));
}

}  // namespace tenure

#endif  // TENURE_AUTHORITY_POLICY_TRIAL_TIMES_H_
