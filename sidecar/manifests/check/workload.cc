#include "sidecar/manifests/check/workload.h"

#include <algorithm>
#include <initializer_list>
#include <nlohmann/json.hpp>
#include <span>
#include <string_view>
#include <utility>

#include "sidecar/config/lease_name.h"
#include "sidecar/manifests/check/json_path.h"
#include "sidecar/manifests/check/pod_trial.h"
#include "sidecar/manifests/inject/options.h"
#include "sidecar/manifests/inject/pod.h"
#include "sidecar/manifests/workload/annotations.h"
#include "sidecar/manifests/workload/find_hazards.h"
#include "sidecar/manifests/workload/kinds.h"
#include "sidecar/manifests/workload/needs.h"
#include "sidecar/manifests/workload/pod_fields.h"
#include "sidecar/manifests/workload/pod_parts.h"
#include "sidecar/manifests/workload/process.h"
#include "sidecar/manifests/workload/request.h"
#include "sidecar/manifests/workload/start_check.h"
#include "sidecar/manifests/workload/subject.h"
#include "sidecar/support/base/check.h"
#include "sidecar/support/base/rfc3339.h"
#include "sidecar/support/base/text.h"
#include "sidecar/support/http/json.h"
#include "sidecar/support/yaml/node.h"

namespace tenure::check {
namespace {

using http::TextMember;
using nlohmann::json;
using Words = std::vector<std::string>;

constexpr char kLeaseKey[] = "tenure.dev/lease";
constexpr char kGroupKey[] = "tenure.dev/group";
constexpr char kExecKey[] = "tenure.dev/exec";

Words SplitAt(std::string text, std::string_view separators) {
  std::ranges::replace_if(
      text, [&](char c) { return IsSpace(c) || separators.contains(c); }, ' ');
  Words words = Split(text, ' ');
  std::erase(words, "");
  return words;
}

void AddPermissions(const workload::Needs& needs, Workload* workload) {
  if (!needs.incomplete.empty()) {
    workload->unknown_leases = needs.incomplete;
    return;
  }
  const std::string& home = workload->object.name_space;
  const std::string& name_space =
      needs.name_space.empty() ? home : needs.name_space;
  if (!config::CheckNamespace(name_space)) {
    workload->unknown_leases = "it has no valid namespace";
    return;
  }
  const auto add = [&](const char* purpose, const char* resource,
                       const ObjectName& object) {
    for (const std::string& verb : workload::PermissionVerbs(purpose)) {
      workload->permissions.push_back(
          {workload->account, resource, object, verb});
    }
  };
  for (const std::string& lease : needs.leases) {
    workload->min_generations.emplace(ObjectName{name_space, lease},
                                      needs.min_generation);
    add("lease", "leases", {name_space, lease});
  }
  if (needs.uses_group) {
    workload->groups.push_back({name_space, needs.group});
    add("group", "leases", {name_space, ""});
  }
  if (needs.label_pod) add("label", "pods", {home, ""});
}

// Injects the pod, to find what injection would refuse. Returns whether it did.
bool TryInjection(yaml::Node* pod, std::vector<workload::Process>* processes,
                  Workload* workload) {
  const bool job = workload::MakesJobPods(workload->kind, *pod);
  const auto read = workload::ReadRequest(*pod, workload->kind);
  if (!read) workload->cannot_start = read.error().message;
  const std::optional<workload::PodRequest> request =
      read.value_or(std::nullopt);
  processes->clear();
  if (!request) return false;
  *processes = request->processes;
  inject::Options options;
  options.image = "tenure";
  std::vector<std::string> warnings;
  const Result<void> ok =
      inject::InjectPod({*request, options, job}, pod, &warnings);
  if (!ok) workload->cannot_start = ok.error().message;
  return ok.has_value();
}

// Until the controller has seen a change, the condition is about the last one.
bool IsOverdue(const yaml::Node& object) {
  const std::int64_t generation =
      workload::CountAt(object, "metadata.generation", 0);
  return workload::CountAt(object, "status.observedGeneration", generation) >=
             generation &&
         std::ranges::any_of(
             Items(object, "status.conditions"), [](const yaml::Node& one) {
               return one.TextAt("reason") == "ProgressDeadlineExceeded";
             });
}

Workload::Rollout RolloutOf(const workload::Subject& subject,
                            const workload::Outline& outline) {
  const yaml::Node& object = subject.object;
  const std::int64_t old =
      subject.kind == "DaemonSet"
          ? workload::CountAt(object, "status.currentNumberScheduled", 0) -
                workload::CountAt(object, "status.updatedNumberScheduled", 0)
          : workload::CountAt(object, "status.replicas", 0) -
                workload::CountAt(object, "status.updatedReplicas", 0);
  // A first rollout has no old pods, and neither has one by Recreate.
  const bool down =
      subject.Replicas() > 0 && subject.ReadyPods() == 0 && !outline.most_ready;
  if ((old <= 0 && !(down && IsOverdue(object))) ||
      workload::IsTrue(object, "spec.paused") ||
      workload::CountAt(object, "spec.updateStrategy.rollingUpdate.partition",
                        0) > 0) {
    return Workload::Rollout::kFine;
  }
  if (object.TextAt("spec.updateStrategy.type") == "RollingUpdate") {
    return Workload::Rollout::kWithoutDeadline;
  }
  return IsOverdue(object) ? Workload::Rollout::kOverdue
                           : Workload::Rollout::kFine;
}

void ReadHazards(const json& object_json, const yaml::Node& pod,
                 std::span<const workload::Process> processes,
                 Workload* workload) {
  const yaml::Node object = NodeOf(object_json);
  const workload::Subject subject{
      workload->kind, object, workload::FindKind(workload->kind)->template_path,
      pod, processes};
  workload->hazards = workload::FindHazards(subject);
  workload->outline = workload::OutlineOf(subject);
  // A Job may ask by itself, so the injectors are silent.
  if (subject.IsAskingJob()) {
    workload->hazards.push_back(workload->outline.Own(
        workload::MakeHazard("unguarded-job", "metadata.annotations")));
  }
  if (workload->has_sidecar && subject.Sidecar() != nullptr) {
    workload->settings = SettingsOfSidecar(*subject.Sidecar());
  }
  if (workload->kind == "Pod") workload->obstacle = FindObstacle(subject);
  workload->rollout = RolloutOf(subject, workload->outline);
  // The chart's sidecar.labelPod may still add the flag.
  if (!workload->has_sidecar && workload->outline.labels_pods == false) {
    workload->outline.labels_pods.reset();
  }
}

void ReadContainers(const json& object, const json& pod_json,
                    Workload* workload) {
  yaml::Node pod = NodeOf(pod_json);
  std::vector<workload::Process> processes = workload::ReadProcesses(pod);
  Words wrapped;
  for (const workload::Process& process : processes) {
    if (process.exec) wrapped.push_back(process.container);
    workload->has_sidecar |= process.NeedsPermissions();
  }
  for (const std::string& name :
       SplitAt(TextMember(At(pod_json, {"metadata", "annotations"}), kExecKey),
               ",")) {
    if (name == "true" ? wrapped.empty()
                       : std::ranges::count(wrapped, name) == 0) {
      workload->unwrapped.push_back(name);
    }
  }
  bool readable = true;
  if (workload->has_sidecar) {
    auto problem = workload::FindStartProblem(processes, pod);
    if (!problem) problem = workload::FindOrderProblem(processes, pod);
    if (problem) {
      workload->cannot_start =
          "container " + problem->process->container + ": " + problem->message;
    }
  } else if (workload->annotated) {
    readable = TryInjection(&pod, &processes, workload);
  }
  for (const workload::Process& process : processes) {
    if (process.NeedsPermissions())
      AddPermissions(workload::NeedsOf(process), workload);
    if (const auto keys = process.flags.given.find("lock");
        keys != process.flags.given.end()) {
      workload->locks.insert(workload->locks.end(), keys->second.begin(),
                             keys->second.end());
    }
  }
  if (!readable || processes.empty()) return;
  if (!workload->has_sidecar) processes = workload::ReadProcesses(pod);
  ReadHazards(object, pod, processes, workload);
}

std::string StartFailure(const json& pod) {
  for (const char* list : {"initContainerStatuses", "containerStatuses"}) {
    for (const json& status : Items(pod, {"status", list})) {
      const std::string name = TextMember(status, "name");
      const std::string reason =
          TextMember(At(status, {"state", "waiting"}), "reason");
      if ((name == "tenure" || name == "tenure-install") && !reason.empty() &&
          reason != "PodInitializing" && reason != "ContainerCreating") {
        return reason;
      }
    }
  }
  return "";
}

std::string CreationFailure(const json& object) {
  for (const json& one : Items(object, {"status", "conditions"})) {
    if (TextMember(one, "type") == "ReplicaFailure" &&
        TextMember(one, "reason") == "FailedCreate" &&
        TextMember(one, "status") == "True") {
      return TextMember(one, "message");
    }
  }
  return "";
}

std::string ControllerOf(const json& object) {
  const json& metadata = At(object, {"metadata"});
  for (const json& owner : Items(metadata, {"ownerReferences"})) {
    if (At(owner, {"controller"}) != true) continue;
    return TextMember(owner, "kind") + " " + TextMember(metadata, "namespace") +
           "/" + TextMember(owner, "name");
  }
  return "";
}

void ReadPodState(const json& pod, Workload* workload) {
  workload->terminating = !At(pod, {"metadata", "deletionTimestamp"}).is_null();
  workload->controller = ControllerOf(pod);
  workload->owner = WorkloadOf(pod);
  workload->unready_since = workload->created;
  // A pod without a node has only the first.
  for (const char* type : {"PodScheduled", "Ready"}) {
    for (const json& one : Items(pod, {"status", "conditions"})) {
      if (TextMember(one, "type") != type) continue;
      const auto since = ParseMicroTime(TextMember(one, "lastTransitionTime"));
      if (since) workload->unready_since = *since;
    }
  }
  if (HasCondition(pod, "Ready")) workload->unready_since.reset();
}

void ReadProgress(const json& object, Workload* workload) {
  const Result<WallTime> created =
      ParseMicroTime(TextMember(At(object, {"metadata"}), "creationTimestamp"));
  if (created) workload->created = *created;
  if (workload->kind == "Pod") ReadPodState(object, workload);
  workload->trial_pod = TrialPod(workload->kind, object);
  if (workload->kind != "Job" ||
      !At(object, {"status", "succeeded"}).is_null()) {
    return;
  }
  const json& ready = At(object, {"status", "ready"});
  workload->never_had_pod = At(object, {"status", "failed"}).is_null();
  workload->only_failed_pods =
      !workload->never_had_pod && (ready.is_null() || ready == 0);
}

const json& PodOf(const std::string& kind, const json& object) {
  const workload::Kind* known = workload::FindKind(kind);
  CHECK(known != nullptr);
  const json* at = &object;
  for (std::string_view path = known->template_path; !path.empty();) {
    at = &http::Member(*at, TakeUntil(&path, "."));
  }
  return *at;
}

bool HasFinished(const json& object) {
  const std::string phase = TextMember(At(object, {"status"}), "phase");
  return phase == "Succeeded" || phase == "Failed" ||
         HasCondition(object, "Complete") || HasCondition(object, "Failed");
}

bool MentionsTenure(const json& object) {
  return std::ranges::any_of(
      std::initializer_list<const char*>{"annotations", "labels"},
      [&object](const char* map) {
        const json& keys = At(object, {"metadata", map});
        return keys.contains(kLeaseKey) || keys.contains(kGroupKey) ||
               keys.contains(kExecKey);
      });
}

// The annotation that `key` is or resembles, of those without which a command
// runs unguarded; "" if there is none.
std::string IntendedKey(std::string_view key) {
  const std::string intended =
      workload::kAnnotationPrefix + workload::IntendedAnnotation(key);
  return intended == kLeaseKey || intended == kGroupKey || intended == kExecKey
             ? intended
             : "";
}

void FindMisspelling(const json& object, Workload* workload) {
  const json& annotations = At(object, {"metadata", "annotations"});
  if (!annotations.is_object()) return;
  for (const auto& entry : annotations.items()) {
    const std::string intended = IntendedKey(entry.key());
    if (intended.empty() || annotations.contains(intended)) continue;
    workload->misspelt = entry.key();
    workload->intended = intended;
  }
}

}  // namespace

std::optional<Workload> ReadWorkload(const std::string& kind,
                                     const json& object) {
  if (HasFinished(object)) return std::nullopt;
  const json& owner =
      kind == "CronJob" ? At(object, {"spec", "jobTemplate"}) : object;
  const json& pod = PodOf(kind, object);
  const json& metadata = At(object, {"metadata"});

  Workload workload;
  workload.kind = kind;
  workload.object = {TextMember(metadata, "namespace"),
                     TextMember(metadata, "name")};
  const std::string account =
      TextMember(At(pod, {"spec"}), "serviceAccountName");
  workload.account = {workload.object.name_space,
                      account.empty() ? "default" : account};
  workload.has_controller = std::ranges::any_of(
      Items(metadata, {"ownerReferences"}),
      [](const json& one) { return At(one, {"controller"}) == true; });
  // The name goes into a command, and anybody can write the annotation.
  if (const std::string release = TextMember(At(metadata, {"annotations"}),
                                             "meta.helm.sh/release-name");
      config::CheckLeaseName(release)) {
    workload.helm_release = release;
  }
  const json& annotations = At(pod, {"metadata", "annotations"});
  workload.annotated =
      annotations.contains(kLeaseKey) || annotations.contains(kGroupKey);
  workload.gated = std::ranges::any_of(
      Items(pod, {"spec", "schedulingGates"}), [](const json& gate) {
        return TextMember(gate, "name") == "tenure.dev/inject";
      });
  workload.start_failure = StartFailure(pod);
  workload.creation_failure = CreationFailure(object);
  ReadContainers(object, pod, &workload);
  FindMisspelling(pod, &workload);
  if (workload.has_sidecar || workload.gated || !workload.misspelt.empty() ||
      MentionsTenure(object) || MentionsTenure(owner) || MentionsTenure(pod)) {
    ReadProgress(object, &workload);
    return workload;
  }
  return std::nullopt;
}

Workload ReadPlainWorkload(const std::string& kind, const json& object) {
  const yaml::Node node = NodeOf(object);
  const yaml::Node pod = NodeOf(PodOf(kind, object));
  Workload workload;
  workload.kind = kind;
  workload.object = {std::string(node.TextAt("metadata.namespace")),
                     std::string(node.TextAt("metadata.name"))};
  workload.outline = workload::OutlineOf(
      {kind, node, workload::FindKind(kind)->template_path, pod, {}});
  workload.outline.labels_pods.reset();
  return workload;
}

std::string WorkloadOf(const json& object) {
  std::string controller = ControllerOf(object);
  std::string_view name = controller;
  if (TakeUntil(&name, " ") != "ReplicaSet") return controller;
  // Both name a ReplicaSet after themselves and its hash.
  for (const auto& [kind, label] :
       {std::pair{"Deployment ", "pod-template-hash"},
        std::pair{"Rollout ", "rollouts-pod-template-hash"}}) {
    const std::string hash =
        TextMember(At(object, {"metadata", "labels"}), label);
    if (hash.empty() || !name.ends_with("-" + hash)) continue;
    name.remove_suffix(hash.size() + 1);
    return std::string(kind).append(name);
  }
  return controller;
}

}  // namespace tenure::check
