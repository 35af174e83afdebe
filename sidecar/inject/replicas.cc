#include "sidecar/inject/replicas.h"

#include <algorithm>
#include <optional>
#include <string_view>
#include <utility>

#include "sidecar/base/text.h"
#include "sidecar/workload/annotations.h"
#include "sidecar/workload/kinds.h"
#include "sidecar/workload/pod_fields.h"
#include "sidecar/workload/process.h"
#include "sidecar/workload/subject.h"
#include "sidecar/yaml/node.h"
#include "sidecar/yaml/parse.h"

namespace tenure::inject {
namespace {

using workload::CountAt;
using workload::FieldError;
using workload::PodRequest;

constexpr char kPod[] = "spec.template";
constexpr char kFlags[] = "tenure.dev/flags";
// Too short a trial rejects a good release, so the estimate is generous.
constexpr std::int64_t kMinTrialMinutes = 2;

std::unexpected<Error> PodAnnotationError(const std::string& name,
                                          std::string_view problem) {
  return FieldError(
      "spec.template.metadata.annotations[tenure.dev/" + name + "]", problem);
}

// The regular containers whose command runs only in the lease's holder.
std::vector<const Node*> LeaderContainers(const Node& pod,
                                          const PodRequest& request) {
  std::vector<const Node*> found;
  for (const workload::Process& process : request.processes) {
    const Node* container =
        Named(Items(pod, "spec.containers"), process.container);
    if (process.exec && container != nullptr && !process.IsDirect() &&
        !process.ExecUsesGroup()) {
      found.push_back(container);
    }
  }
  return found;
}

// The seconds that the container's probes allow for its start, and then need to
// notice that it is ready.
std::int64_t StartSeconds(const Node& container) {
  const auto field = [&](const std::string& path, std::int64_t fallback) {
    // As in Kubernetes, 0 means the default.
    const std::int64_t value = CountAt(container, path, 0);
    return std::min<std::int64_t>(value == 0 ? fallback : value, 100'000);
  };
  const auto allowance = [&](const std::string& probe, const char* threshold,
                             std::int64_t fallback) -> std::int64_t {
    if (!Has(container, probe)) return 0;
    return field(probe + ".initialDelaySeconds", 0) +
           (field(probe + ".periodSeconds", 10) *
            field(probe + "." + threshold, fallback));
  };
  return std::max(allowance("startupProbe", "failureThreshold", 3),
                  allowance("livenessProbe", "failureThreshold", 3)) +
         allowance("readinessProbe", "successThreshold", 1);
}

void AddTrialTimeout(const PodRequest& request, Node* pod,
                     std::vector<std::string>* changes) {
  if (request.processes.front().flags.given.contains("trial-timeout")) return;
  std::int64_t minutes = kMinTrialMinutes;
  for (const Node* container : LeaderContainers(*pod, request)) {
    minutes = std::max(minutes, (StartSeconds(*container) + 59) / 60);
  }
  const std::string flag = "--trial-timeout=" + std::to_string(minutes) + "m";
  const std::string own(Trimmed(workload::AnnotationOf(*pod, kFlags)));
  pod->At("metadata.annotations")
      ->Set(kFlags, Node::String(own.empty() ? flag : own + " " + flag));
  changes->push_back("added " + flag + " to " + kFlags +
                     ": standbys count as ready, and a new release has that "
                     "long to become ready as the leader. Nothing serves "
                     "meanwhile, so set a shorter time in --flags if you can");
}

void AddSpread(const Object& object, Replicated* result) {
  Node& spec = *object.node->At("spec.template.spec");
  Node ours = yaml::Literal(
      "{maxSkew: 1, topologyKey: kubernetes.io/hostname, "
      "whenUnsatisfiable: ScheduleAnyway}");
  ours.Set("labelSelector", *object.node->At("spec.selector"));
  // Otherwise the pods that a rollout is about to delete would count too.
  if (object.workload.kind == "Deployment") {
    ours.Set("matchLabelKeys", Node::Strings({"pod-template-hash"}));
  }
  const std::span<const Node> own = Items(spec, "topologySpreadConstraints");
  if (std::ranges::count(own, ours) > 0) return;
  const Node* affinity = spec.At("affinity.podAntiAffinity");
  if (!own.empty() ||
      (affinity != nullptr &&
       std::ranges::any_of(affinity->items, [](const Node& terms) {
         return !terms.items.empty();
       }))) {
    result->warnings.emplace_back(
        "kept its own spread or anti-affinity; unless that separates its pods, "
        "one node's failure can stop them all");
    return;
  }
  spec.Set("topologySpreadConstraints", Node::List({std::move(ours)}));
  result->notes.emplace_back("added a preferred spread over nodes");
}

void SetCount(std::int64_t count, Node* object, Replicated* result) {
  const std::int64_t own = CountAt(*object, "spec.replicas", 1);
  if (own == 0) {
    result->warnings.emplace_back(
        "kept spec.replicas at 0, so no pod runs; raise it to 1 in the input");
    return;
  }
  if (own > count) {
    result->warnings.push_back("kept spec.replicas at " + std::to_string(own) +
                               ", which is higher; only one of them works");
  } else if (own < count) {
    object->Find("spec")->Set("replicas", Node::Number(count));
    result->notes.push_back("set spec.replicas to " + std::to_string(count));
  }
  if (std::max(own, count) == 1) {
    result->notes.emplace_back(
        "when this rollout has finished, deploy again with --replicas 2");
  } else if (count > 1) {
    result->warnings.emplace_back(
        "if it is installed without Tenure, first deploy it with --replicas 1 "
        "and wait for that rollout, or a second pod runs beside the unguarded "
        "one. Also go back to --replicas 1 before `kubectl rollout undo` to a "
        "revision without Tenure, because an undo keeps the count");
  }
}

void WarnOfCosts(const Node& object, const PodRequest& request,
                 Replicated* result) {
  if (object.TextAt("spec.strategy.type") == "Recreate") {
    result->warnings.emplace_back(
        "kept the strategy Recreate, so a rollout stops all pods first, and "
        "no old pod takes over from a bad release");
  }
  for (const Node& container : Items(object, "spec.template.spec.containers")) {
    const std::string name(container.TextAt("name"));
    if (request.exec.contains(name)) continue;
    result->warnings.push_back("the container " + workload::Quoted(name) +
                               " runs in every replica; if it must not, add it "
                               "to tenure.dev/exec");
  }
}

bool SuitsSeveralNodes(const Node& claim) {
  return std::ranges::any_of(
      Items(claim, "spec.accessModes"), [](const Node& mode) {
        return mode.text == "ReadWriteMany" || mode.text == "ReadOnlyMany";
      });
}

// Returns the request, if the object is a workload that can have standbys.
Result<PodRequest> ReadLeaderRequest(const Object& object) {
  const Workload& own = object.workload;
  if (own.Group() != "apps" ||
      (own.kind != "Deployment" && own.kind != "StatefulSet")) {
    return FieldError("kind",
                      "--replicas takes a Deployment or a StatefulSet; choose "
                      "one with --workload");
  }
  const Node& pod = *object.node->At(kPod);
  auto read = workload::ReadRequest(pod, own.kind);
  if (!read) {
    return Fail(read.error().code, "spec.template." + read.error().message);
  }
  std::optional<PodRequest>& request = *read;
  if (!request || !request->annotations.contains("lease")) {
    return PodAnnotationError("lease",
                              "--replicas needs it; pass --lease NAME");
  }
  if (LeaderContainers(pod, *request).empty()) {
    return PodAnnotationError(
        "exec",
        "--replicas needs a container that waits for the lease, or every "
        "replica would work; pass --exec CONTAINER, without --lock, --shards "
        "or --direct");
  }
  if (!Has(*object.node, "spec.selector")) {
    return FieldError("spec.selector",
                      "it is missing; select the pods' labels");
  }
  const Node* count = object.node->At("spec.replicas");
  if (count != nullptr && !count->IsNull() && !count->Integer()) {
    return FieldError("spec.replicas",
                      "expected a number, found " + count->Description());
  }
  return *std::move(request);
}

}  // namespace

Replicator::Replicator(const Options& options, std::span<const Object> input)
    : count_(options.replicas),
      input_(input),
      name_space_(DefaultNamespace(input, options)) {
  for (const Object& one : input) {
    const auto& path = one.workload.template_path;
    const Node* pod = path ? one.node->At(*path) : nullptr;
    // The pods of a chart's tests and hooks often have its labels too.
    if (pod == nullptr || workload::RunsToCompletion(*pod)) continue;
    servers_.push_back({&one, workload::LabelsAt(*pod, "metadata.labels")});
  }
}

bool Replicator::AreNeighbors(const Object& one, const Object& other) const {
  return one.NamespaceOr(name_space_) == other.NamespaceOr(name_space_);
}

std::vector<const Object*> Replicator::Neighbors(const Object& object,
                                                 const char* kind) const {
  std::vector<const Object*> found;
  for (const Object& one : input_) {
    if (one.workload.kind == kind && !one.skipped && AreNeighbors(one, object))
      found.push_back(&one);
  }
  return found;
}

Result<void> Replicator::CheckAutoscalers(const Object& object) const {
  for (const char* kind : {"HorizontalPodAutoscaler", "ScaledObject"}) {
    for (const Object* scaler : Neighbors(object, kind)) {
      const Node& node = *scaler->node;
      // KEDA's default is a Deployment.
      const std::string_view target = node.TextAt("spec.scaleTargetRef.kind");
      if (node.TextAt("spec.scaleTargetRef.name") != object.workload.name ||
          (target.empty() ? "Deployment" : target) != object.workload.kind) {
        continue;
      }
      return FieldError("spec.replicas",
                        scaler->workload.Title() +
                            " would override --replicas; turn it off, since "
                            "only one replica works");
    }
  }
  return {};
}

Result<void> Replicator::CheckVolumes(const Object& object,
                                      Replicated* result) const {
  const std::string remedy =
      "; keep the data in a database or on a ReadWriteMany claim, or leave out "
      "--replicas";
  if (!Items(*object.node, "spec.volumeClaimTemplates").empty()) {
    return FieldError(
        "spec.volumeClaimTemplates",
        "each replica would get its own volume, without the leader's data" +
            remedy);
  }
  constexpr char kVolumes[] = "spec.template.spec.volumes";
  const auto claims = Neighbors(object, "PersistentVolumeClaim");
  for (const Node& volume : Items(*object.node, kVolumes)) {
    if (Has(volume, "hostPath")) {
      return FieldError(kVolumes, workload::Quoted(volume.TextAt("name")) +
                                      " is a hostPath, so a standby on another "
                                      "node would see other files" +
                                      remedy);
    }
    const std::string_view name =
        volume.TextAt("persistentVolumeClaim.claimName");
    if (name.empty()) continue;
    const auto claim = std::ranges::find_if(
        claims, [&](const Object* one) { return one->workload.name == name; });
    if (claim == claims.end()) {
      result->warnings.push_back(
          "the claim " + workload::Quoted(name) +
          " was not checked; unless it is ReadWriteMany or ReadOnlyMany, a "
          "standby on another node cannot start");
    } else if (!SuitsSeveralNodes(*(*claim)->node)) {
      return FieldError(kVolumes, "only one node can mount the claim " +
                                      workload::Quoted(name) + remedy);
    }
  }
  return {};
}

std::string Replicator::ReasonToKeep(const Object& object,
                                     const Object& service,
                                     const workload::Neighbor& read,
                                     std::int64_t sidecar_port) const {
  if (service.node->TextAt("spec.clusterIP") == "None") {
    return "it is headless, so its DNS name also lists the standbys";
  }
  const auto is_sidecars = [&](const auto& port) {
    return port.second == "tenure-probe" ||
           port.second == std::to_string(sidecar_port);
  };
  if (read.only_metrics || std::ranges::all_of(read.targets, is_sidecars)) {
    return "it serves only metrics, so the standbys are scraped too";
  }
  for (const Server& other : servers_) {
    if (other.object != &object && AreNeighbors(*other.object, object) &&
        workload::SelectsAnyRole(read.selector, other.labels)) {
      return "it also selects " + other.object->workload.Title() +
             ", so requests can reach the standbys";
    }
  }
  return "";
}

Result<void> Replicator::FindServices(const Object& object,
                                      const PodRequest& request,
                                      Replicated* result) const {
  const workload::Labels labels =
      workload::LabelsAt(*object.node, "spec.template.metadata.labels");
  const bool labels_pods =
      workload::ReadVisibleSettings(request.processes.front())
          .loaded.settings.label_pod;
  for (const Object* service : Neighbors(object, "Service")) {
    const auto read = workload::ReadNeighbor("Service", *service->node);
    if (!read || read->selector.contains(workload::kRoleLabel) ||
        !workload::SelectsAnyRole(read->selector, labels)) {
      continue;
    }
    const std::string title = service->workload.Title();
    const std::string reason =
        ReasonToKeep(object, *service, *read, request.probe_port);
    if (!reason.empty()) {
      result->warnings.push_back(
          ("kept the selector of " + title).append(": ").append(reason));
    } else if (!labels_pods) {
      return PodAnnotationError(
          "flags",
          (title +
           " must reach only the leader. That needs --label-pod, which lets "
           "the service account patch every pod of the namespace; to allow it, "
           "add --label-pod here or in --flags, or else pass --skip ")
              .append(title));
    } else if (std::max(count_, CountAt(*object.node, "spec.replicas", 1)) >
               1) {
      // Not with one replica: the unguarded pod serves until its successor
      // leads, and it has no such label.
      result->services.push_back(service);
      result->notes.push_back(
          "added tenure.dev/role: holder to the selector of " + title);
    }
  }
  return {};
}

Result<Replicated> Replicator::Replicate(const Object& object) const {
  const Result<PodRequest> request = ReadLeaderRequest(object);
  if (!request) return std::unexpected(request.error());
  Replicated result;
  Result<void> ok = CheckAutoscalers(object);
  if (ok) ok = CheckVolumes(object, &result);
  if (ok) ok = FindServices(object, *request, &result);
  if (!ok) return std::unexpected(ok.error());
  AddTrialTimeout(*request, object.node->At(kPod), &result.notes);
  AddSpread(object, &result);
  WarnOfCosts(*object.node, *request, &result);
  SetCount(count_, object.node, &result);
  return result;
}

void SelectHolder(Node* service) {
  service->At("spec.selector")
      ->Set(workload::kRoleLabel, Node::String("holder"));
}

}  // namespace tenure::inject
