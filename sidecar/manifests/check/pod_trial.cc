#include "sidecar/manifests/check/pod_trial.h"

#include <algorithm>
#include <array>
#include <cmath>
#include <cstddef>
#include <nlohmann/json.hpp>

#include "sidecar/manifests/check/json_path.h"
#include "sidecar/support/base/text.h"
#include "sidecar/support/http/json.h"

namespace tenure::check {
namespace {

using http::TextMember;
using nlohmann::json;

// Whether its controller is trying to create a pod, or will do so.
bool WantsPod(const std::string& kind, const json& object) {
  const auto count = [&](const char* part, const char* field) {
    const json& number = At(object, {part, field});
    return number.is_number_integer() ? number.get<std::int64_t>() : 0;
  };
  if (kind == "StatefulSet") {
    return count("status", "replicas") < count("spec", "replicas");
  }
  if (kind == "DaemonSet") {
    return count("status", "currentNumberScheduled") <
           count("status", "desiredNumberScheduled");
  }
  return (kind == "Job" || kind == "CronJob") &&
         At(object, {"spec", "suspend"}) != true &&
         At(object, {"spec", "parallelism"}) != 0 &&
         count("status", "active") == 0;
}

// A StatefulSet's claims replace the template's volumes of the same names.
json WithClaims(json spec, const json& object) {
  const auto claims = Items(object, {"spec", "volumeClaimTemplates"});
  if (claims.empty() || !spec.is_object()) return spec;
  json volumes = json::object();
  for (const json& own : Items(spec, {"volumes"})) {
    volumes[TextMember(own, "name")] = own;
  }
  for (const json& claim : claims) {
    const std::string name = TextMember(At(claim, {"metadata"}), "name");
    volumes[name] = {{"name", name},
                     {"persistentVolumeClaim", {{"claimName", name}}}};
  }
  spec["volumes"] = json::array();
  for (const json& volume : volumes) spec["volumes"].push_back(volume);
  return spec;
}

// Reads a quantity as the API server prints it, such as 1500m or 2Gi.
std::optional<double> ReadQuantity(std::string_view text) {
  const bool binary = text.ends_with('i');
  if (binary) text.remove_suffix(1);
  if (text.empty()) return std::nullopt;
  double unit = 1;
  const std::size_t place =
      std::string_view(binary ? "m KMGTPE" : "m kMGTPE").find(text.back());
  if (place != std::string_view::npos) {
    unit = std::pow(binary ? 1024.0 : 1000.0, static_cast<double>(place) - 1);
    text.remove_suffix(1);
  }
  const auto number = ReadNumber<std::int64_t>(text);
  if (!number) return std::nullopt;
  return static_cast<double>(*number) * unit;
}

// Whether the pod would not fit even if nothing else used the quota. The
// message ends with "requested: A=1,B=2, used: A=0,B=1, limited: A=4,B=1".
bool ExceedsWholeQuota(std::string_view message) {
  TakeUntil(&message, "requested: ");
  std::string_view requested = TakeUntil(&message, ", used: ");
  TakeUntil(&message, "limited: ");
  while (!requested.empty() &&
         TakeUntil(&requested, "=") == TakeUntil(&message, "=")) {
    const auto wanted = ReadQuantity(TakeUntil(&requested, ","));
    const auto limit = ReadQuantity(TakeUntil(&message, ","));
    if (wanted && limit && *wanted > *limit) return true;
  }
  return false;
}

// Removes what injection adds from a list of named objects.
void RemoveInjected(const char* list, json* owner) {
  static constexpr auto kNames = std::to_array<std::string_view>(
      {"tenure", "tenure-install", "tenure-status", "tenure-control",
       "tenure-bin", "tenure-probe", "tenure-token", "tenure.dev/inject"});
  if (Items(*owner, {list}).empty()) return;
  std::erase_if((*owner)[list].get_ref<json::array_t&>(), [](const json& one) {
    return std::ranges::count(kNames, TextMember(one, "name")) > 0;
  });
}

}  // namespace

std::string TrialPod(const std::string& kind, const json& object) {
  if (!WantsPod(kind, object)) return "";
  const bool cron = kind == "CronJob";
  const json& own =
      cron ? At(object, {"spec", "jobTemplate", "spec", "template"})
           : At(object, {"spec", "template"});
  const std::string name = TextMember(At(object, {"metadata"}), "name");
  const std::string uid = TextMember(At(object, {"metadata"}), "uid");
  json labels = json::object();
  // Injection and other policies recognise a Job's pod by these. The API server
  // has put them into a Job's own template, if its pods get them.
  if (cron) {
    labels = {{"batch.kubernetes.io/job-name", name},
              {"batch.kubernetes.io/controller-uid", uid},
              {"job-name", name},
              {"controller-uid", uid}};
  }
  const json owner = {
      {"apiVersion", kind.ends_with("Job") ? "batch/v1" : "apps/v1"},
      {"kind", cron ? "Job" : kind},
      {"name", name},
      {"uid", uid},
      {"controller", true}};
  if (const json& more = At(own, {"metadata", "labels"}); more.is_object()) {
    labels.update(more);
  }
  // A generated name has at most 63 characters.
  const std::string stem = name.substr(0, name.find_last_not_of('.', 54) + 1);
  return http::JsonText(
      {{"apiVersion", "v1"},
       {"kind", "Pod"},
       {"metadata",
        {{"name", stem + "-dry-run"},
         {"labels", labels},
         {"annotations", At(own, {"metadata", "annotations"})},
         {"ownerReferences", json::array({owner})}}},
       {"spec", WithClaims(At(own, {"spec"}), object)}});
}

std::string WithoutSidecar(const std::string& trial_pod) {
  json pod = http::JsonOrNull(trial_pod);
  if (auto* notes = pod["metadata"]["annotations"].get_ptr<json::object_t*>()) {
    std::erase_if(*notes, [](const auto& note) {
      return note.first.starts_with("tenure.dev/");
    });
  }
  json& spec = pod["spec"];
  for (const char* list : {"initContainers", "volumes", "schedulingGates"}) {
    RemoveInjected(list, &spec);
  }
  for (const char* list : {"initContainers", "containers"}) {
    if (Items(spec, {list}).empty()) continue;
    for (json& container : spec[list])
      RemoveInjected("volumeMounts", &container);
  }
  return http::JsonText(pod);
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
    return PodTrial{ExceedsWholeQuota(message) ? kRefused : kNoRoom, message};
  }
  const bool foreign = message.contains("admission webhook ") ||
                       message.contains("security context constraint") ||
                       (message.contains("ValidatingAdmissionPolicy '") &&
                        !message.contains("denied request: tenure: "));
  return PodTrial{foreign ? kRefusedToCaller : kRefused, message};
}

}  // namespace tenure::check
