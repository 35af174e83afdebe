#include "sidecar/inject/advice.h"

#include <algorithm>

#include "sidecar/workload/kinds.h"
#include "sidecar/workload/short_timeouts.h"
#include "sidecar/workload/start_check.h"
#include "sidecar/workload/unguarded_work.h"

namespace tenure::inject {
namespace {

// Whether a pod waits for the lease for long, at least during a rollout.
bool HasStandbys(const Workload& workload, const Node& object) {
  const Node* replicas = object.At("spec.replicas");
  return workload.kind == "DaemonSet" ||
         (replicas != nullptr && replicas->Integer().value_or(1) > 1) ||
         (workload.kind == "Deployment" &&
          object.TextAt("spec.strategy.type") != "Recreate");
}

}  // namespace

std::vector<std::string> AdviceFor(const Workload& workload, const Node& object,
                                   const workload::PodRequest& request,
                                   const Permissions& permissions,
                                   const Options& options) {
  const Node& pod = *object.At(workload.template_path.value_or(""));
  const auto guarded = [&](const Node& container) {
    return request.exec.contains(std::string(container.TextAt("name")));
  };
  const auto guarded_has = [&](const char* field) {
    return std::ranges::any_of(
        Items(pod, "spec.containers"),
        [&](const Node& one) { return guarded(one) && Has(one, field); });
  };
  std::vector<std::string> advice;
  if (workload::MakesJobPods(workload.kind, pod) &&
      request.controllers.empty() && !request.annotations.contains("group")) {
    advice.emplace_back(
        "metadata.annotations: the job's command starts without waiting for "
        "the lease; unless it asks the sidecar itself, name its container in "
        "tenure.dev/exec");
  }
  for (const auto& hazards :
       {workload::FindUnguardedWork(pod, request.processes),
        workload::FindStartHazards(request.processes, pod),
        workload::FindShortTimeouts(request.processes, pod,
                                    workload::Recovery::kSlowOrNever)}) {
    for (const workload::Hazard& one : hazards) {
      advice.push_back(one.field + ": " + one.problem + "; " + one.remedy);
    }
  }
  if (permissions.label_pod && options.rbac == Rbac::kMinimal) {
    advice.emplace_back(
        "metadata.annotations[tenure.dev/flags]: for --label-pod, the Role "
        "allows patching every pod in the namespace; with --rbac=full, the "
        "chart's policy tenure-label-pod limits that to one label");
  }
  if (!permissions.groups.empty() && options.rbac != Rbac::kNone) {
    advice.emplace_back(
        "metadata.annotations: for a group, the Role allows writing every "
        "Lease in the namespace; to limit that, list the service account "
        "under `groups` in the chart");
  }
  if (!request.wrap_probes &&
      (guarded_has("livenessProbe") || guarded_has("startupProbe"))) {
    advice.emplace_back(
        "metadata.annotations[tenure.dev/probes]: an unwrapped livenessProbe "
        "or startupProbe restarts a command that waits for the lease; use "
        "wrap, or remove the probe");
  }
  if (request.exec.empty() || !HasStandbys(workload, object)) return advice;
  const bool shards = std::ranges::all_of(
      request.exec, [](const auto& one) { return one.second.shards; });
  const bool unready = !request.standby_ready && guarded_has("readinessProbe");
  if (unready && !request.annotations.contains("standby")) {
    advice.push_back(
        std::string("spec.containers: the readinessProbe fails ") +
        (shards ? "without a shard, so a rollout that changes the count"
                : "on a standby, so a rollout") +
        " never finishes; set tenure.dev/standby to ready, or to unready if a "
        "Service relies on the probe");
  }
  if (!unready && !shards && !request.OnlySchedules() &&
      !permissions.label_pod && guarded_has("ports")) {
    advice.emplace_back(
        "spec.containers: standbys are ready, so a Service would send them "
        "traffic; if there is one, add --label-pod to tenure.dev/flags and "
        "select tenure.dev/role: holder");
  }
  const bool guarded_init = std::ranges::any_of(
      Items(pod, "spec.initContainers"), [&](const Node& one) {
        return guarded(one) && !Has(one, "restartPolicy") &&
               !request.exec.at(std::string(one.TextAt("name"))).direct;
      });
  if (guarded_init && guarded_has("name") &&
      !request.annotations.contains("group")) {
    advice.emplace_back(
        "spec.initContainers: the init container waits for the lease that "
        "another pod's command holds, so a rollout never finishes; give it its "
        "own with tenure.dev/exec-flags.CONTAINER: --direct --lease=OTHER");
  }
  return advice;
}

}  // namespace tenure::inject
