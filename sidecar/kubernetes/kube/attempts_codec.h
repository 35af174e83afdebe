// The attempts in the annotations of a Lease.
//
// Thread safety: pure functions.
#ifndef TENURE_KUBE_ATTEMPTS_CODEC_H_
#define TENURE_KUBE_ATTEMPTS_CODEC_H_

#include <nlohmann/json_fwd.hpp>
#include <string_view>

#include "sidecar/core/group/key_runs.h"
#include "sidecar/core/status/attempts.h"

namespace tenure::kube {

status::RecordedRuns RecordedRunsOf(const group::KeyRuns& runs);

status::Attempts AttemptsOfLease(std::string_view lease);
status::Attempts AttemptsIn(const nlohmann::json& annotations);
void SetAttempts(const status::Attempts& attempts, nlohmann::json* annotations);

// For the write that records `runs`, so that no run is listed as both ended and
// started, and ending one costs no further request.
template <typename Runs>
void DropSettledAttempts(const Runs& runs, nlohmann::json* annotations) {
  status::Attempts attempts = AttemptsIn(*annotations);
  const std::size_t before = attempts.size();
  status::DropSettled(runs, &attempts);
  if (attempts.size() != before) SetAttempts(attempts, annotations);
}

}  // namespace tenure::kube

#endif  // TENURE_KUBE_ATTEMPTS_CODEC_H_
