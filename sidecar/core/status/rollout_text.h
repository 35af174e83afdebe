// A rollout in the words of `tenure list` and `tenure status`.
//
// Thread safety: pure functions.
#ifndef TENURE_STATUS_ROLLOUT_TEXT_H_
#define TENURE_STATUS_ROLLOUT_TEXT_H_

#include <string>
#include <vector>

#include "sidecar/core/authority/rollout.h"
#include "sidecar/core/status/lease_status.h"

namespace tenure::status {

// "revision 6c7 is on trial"; empty if nothing about the holder needs saying.
std::string LeaderText(const Rollout& rollout);

// "revision 6c7 has failed in pod pod-a"
std::string FailureText(const Rollout::Failure& failure);
// The same, and the instruction that repairs the workload.
std::string FailureAdvice(const Rollout::Failure& failure,
                          const std::string& name_space);

// The holder's state and each failure, with its advice unless a warning has it.
std::vector<std::string> RolloutTexts(const LeaseStatus& status);

}  // namespace tenure::status

#endif  // TENURE_STATUS_ROLLOUT_TEXT_H_
