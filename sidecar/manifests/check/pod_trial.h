// The dry run of a workload's pod. Unlike a Deployment, a Job, StatefulSet or
// DaemonSet does not show in its status that its pods are refused.
//
// Thread safety: values and pure functions.
#ifndef TENURE_CHECK_POD_TRIAL_H_
#define TENURE_CHECK_POD_TRIAL_H_

#include <cstdint>
#include <nlohmann/json_fwd.hpp>
#include <optional>
#include <string>
#include <string_view>

namespace tenure::check {

// The pod that the controller would send. Returns "" if there is nothing to
// try: for other kinds, and for a workload that is suspended or has its pods.
std::string TrialPod(const std::string& kind, const nlohmann::json& object);

// A result of TrialPod, without Tenure's containers, volumes and annotations.
std::string WithoutSidecar(const std::string& trial_pod);

struct PodTrial {
  enum class Verdict : std::uint8_t {
    kAdmitted,
    kRefused,
    kNoRoom,  // a quota is used up, which may pass
    // By another webhook or policy, which may treat the controller differently.
    kRefusedToCaller,
    kSidecarRefused,  // the same, but it admits the pod without the sidecar
  };

  Verdict verdict = Verdict::kAdmitted;
  std::string message;
};

// Returns nullopt if the response says nothing about the pod.
std::optional<PodTrial> ReadPodTrial(unsigned status, std::string_view body);

}  // namespace tenure::check

#endif  // TENURE_CHECK_POD_TRIAL_H_
