#include "sidecar/check/pod_trial.h"

#include <nlohmann/json.hpp>

#include "sidecar/check/json_path.h"
#include "sidecar/http/json.h"

namespace tenure::check {

using http::TextMember;
using nlohmann::json;

std::string TrialPod(const std::string& kind, const json& object) {
  const bool job = kind == "Job";
  if (!job && kind != "CronJob") return "";
  const json& active = At(object, {"status", "active"});
  if (At(object, {"spec", "suspend"}) == true ||
      (job && active.is_number() && active != 0)) {
    return "";
  }
  const json& own =
      job ? At(object, {"spec", "template"})
          : At(object, {"spec", "jobTemplate", "spec", "template"});
  const std::string name = TextMember(At(object, {"metadata"}), "name");
  const std::string uid = TextMember(At(object, {"metadata"}), "uid");
  // Injection and other policies recognise a Job's pod by these.
  json labels = {{"batch.kubernetes.io/job-name", name},
                 {"batch.kubernetes.io/controller-uid", uid},
                 {"job-name", name},
                 {"controller-uid", uid}};
  const json owner = {{"apiVersion", "batch/v1"},
                      {"kind", "Job"},
                      {"name", name},
                      {"uid", uid},
                      {"controller", true}};
  if (const json& more = At(own, {"metadata", "labels"}); more.is_object()) {
    labels.update(more);
  }
  return http::JsonText(
      {{"apiVersion", "v1"},
       {"kind", "Pod"},
       {"metadata",
        {{"name", name + "-dry-run"},
         {"labels", labels},
         {"annotations", At(own, {"metadata", "annotations"})},
         {"ownerReferences", json::array({owner})}}},
       {"spec", At(own, {"spec"})}});
}

std::optional<PodTrial> ReadPodTrial(unsigned status, std::string_view body) {
  using enum PodTrial::Verdict;
  // A conflict is found in storage, after admission.
  if (status / 100 == 2 || status == 409) return PodTrial{kAdmitted, ""};
  const std::string message = TextMember(http::JsonOrNull(body), "message");
  if ((status != 400 && status != 403 && status != 422) || message.empty() ||
      message.contains("cannot create resource")) {
    return std::nullopt;
  }
  if (message.contains("exceeded quota: ") ||
      message.contains("status unknown for quota: ")) {
    return PodTrial{kNoRoom, message};
  }
  const bool foreign = message.contains("admission webhook ") ||
                       message.contains("security context constraint") ||
                       (message.contains("ValidatingAdmissionPolicy '") &&
                        !message.contains("denied request: tenure: "));
  return PodTrial{foreign ? kRefusedToCaller : kRefused, message};
}

}  // namespace tenure::check
