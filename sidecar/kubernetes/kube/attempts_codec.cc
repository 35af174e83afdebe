#include "sidecar/kubernetes/kube/attempts_codec.h"

#include <nlohmann/json.hpp>

#include "sidecar/core/authority/kernel/lease_record.h"
#include "sidecar/support/http/json.h"

namespace tenure::kube {

status::RecordedRuns RecordedRunsOf(const group::KeyRuns& runs) {
  status::RecordedRuns all;
  for (const group::KeyRun& run : runs) {
    all.push_back(
        {run.key, run.id, run.ended, std::string(PodOf(run.holder)), run.code});
  }
  return all;
}

status::Attempts AttemptsOfLease(std::string_view lease) {
  return AttemptsIn(http::JsonOrNull(
      http::RawMember(http::RawMember(lease, "metadata"), "annotations")));
}

status::Attempts AttemptsIn(const nlohmann::json& annotations) {
  return status::ReadAttempts(
      http::TextMember(annotations, status::kAttemptsAnnotation));
}

void SetAttempts(const status::Attempts& attempts,
                 nlohmann::json* annotations) {
  if (!annotations->is_object()) *annotations = nlohmann::json::object();
  annotations->erase(status::kAttemptsAnnotation);
  if (attempts.empty()) return;
  (*annotations)[status::kAttemptsAnnotation] = status::AttemptsText(attempts);
}

}  // namespace tenure::kube
