// How far a shard worker has come in its trial, as `tenure exec` tells its
// sidecar.
//
// Thread safety: values and pure functions.
#ifndef TENURE_BASE_WORKER_TRIAL_H_
#define TENURE_BASE_WORKER_TRIAL_H_

#include <array>
#include <cstddef>
#include <optional>
#include <string_view>

namespace tenure {

enum class WorkerTrial {
  kPending,
  kProven,
  kUnready,  // unproven, and unready for the timeout
};

inline constexpr std::array<std::string_view, 3> kWorkerTrialNames{
    "pending", "proven", "unready"};

constexpr std::string_view WorkerTrialName(WorkerTrial trial) {
  return kWorkerTrialNames[static_cast<std::size_t>(trial)];
}

constexpr std::optional<WorkerTrial> WorkerTrialNamed(std::string_view name) {
  for (std::size_t i = 0; i < kWorkerTrialNames.size(); ++i) {
    if (kWorkerTrialNames[i] == name) return static_cast<WorkerTrial>(i);
  }
  return std::nullopt;
}

}  // namespace tenure

#endif  // TENURE_BASE_WORKER_TRIAL_H_
