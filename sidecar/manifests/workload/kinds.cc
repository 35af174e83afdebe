#include "sidecar/manifests/workload/kinds.h"

#include <algorithm>
#include <array>

namespace tenure::workload {
namespace {

constexpr auto kKinds = std::to_array<Kind>({
    {"v1", "Pod", "", ""},
    {"v1", "PodTemplate", "template", ""},
    {"v1", "ReplicationController", "spec.template", ""},
    {"apps/v1", "ReplicaSet", "spec.template", ""},
    {"apps/v1", "Deployment", "spec.template", "deployments"},
    {"apps/v1", "StatefulSet", "spec.template", "statefulsets"},
    {"apps/v1", "DaemonSet", "spec.template", "daemonsets"},
    {"batch/v1", "CronJob", "spec.jobTemplate.spec.template", "cronjobs", true},
    {"batch/v1", "Job", "spec.template", "jobs", true},
    {"argoproj.io/v1alpha1", "Rollout", "spec.template", "rollouts", false,
     true},
    {"keda.sh/v1alpha1", "ScaledJob", "spec.jobTargetRef.template",
     "scaledjobs", true, true},
});

}  // namespace

std::span<const Kind> Kinds() { return kKinds; }

const Kind* FindKind(std::string_view name) {
  const auto* const found = std::ranges::find(kKinds, name, &Kind::name);
  return found == kKinds.end() ? nullptr : found;
}

bool RunsToCompletion(const yaml::Node& pod) {
  const std::string_view policy = pod.TextAt("spec.restartPolicy");
  return policy == "Never" || policy == "OnFailure";
}

bool MakesJobPods(std::string_view kind, const yaml::Node& pod) {
  const yaml::Node* labels = pod.At("metadata.labels");
  if (labels != nullptr &&
      labels->Find("batch.kubernetes.io/job-name") != nullptr) {
    return true;
  }
  if (const Kind* known = FindKind(kind)) return known->makes_jobs;
  return RunsToCompletion(pod);
}

}  // namespace tenure::workload
