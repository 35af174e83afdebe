#include "sidecar/manifests/inject/replicas.h"

#include <algorithm>
#include <optional>
#include <string_view>
#include <utility>

#include "sidecar/manifests/workload/annotations.h"
#include "sidecar/manifests/workload/request.h"
#include "sidecar/manifests/workload/subject.h"
#include "sidecar/support/base/text.h"
#include "sidecar/support/yaml/node.h"

namespace tenure::inject {
namespace {

using workload::CountAt;
using workload::FieldError;
using workload::PodRequest;

constexpr char kPod[] = "spec.template";

std::unexpected<Error> PodAnnotationError(const std::string& name,
                                          std::string_view problem) {
  return FieldError(
      "spec.template.metadata.annotations[tenure.dev/" + name + "]", problem);
}

bool GuardsRegularContainer(const Node& pod, const PodRequest& request) {
  return std::ranges::any_of(
      Items(pod, "spec.containers"), [&](const Node& one) {
        return request.exec.contains(std::string(one.TextAt("name")));
      });
}

void SetCount(std::int64_t count, const Object& object, Replicated* result) {
  const std::int64_t own = CountAt(*object.node, "spec.replicas", 1);
  if (own == 0) {
    result->warnings.emplace_back(
        "kept spec.replicas at 0, so no pod runs; raise it to 1 in the input");
    return;
  }
  if (own > count) {
    result->warnings.push_back("kept spec.replicas at " + std::to_string(own) +
                               ", which is higher; only one of them works");
  } else if (own < count) {
    object.node->Find("spec")->Set("replicas", Node::Number(count));
    result->notes.push_back("set spec.replicas to " + std::to_string(count));
  }
  std::string kind = object.workload.kind;
  std::ranges::transform(kind, kind.begin(), LowerCase);
  result->notes.push_back(
      "if it already runs without Tenure, stop those pods once a server-side "
      "dry run has passed: kubectl delete " +
      kind + " " + OneLine(object.workload.name, 253) +
      " --cascade=foreground");
}

void WarnOfCosts(const Node& object, const PodRequest& request,
                 Replicated* result) {
  for (const Node& container : Items(object, "spec.template.spec.containers")) {
    const std::string name(container.TextAt("name"));
    if (request.exec.contains(name)) continue;
    result->warnings.push_back("the container " + workload::Quoted(name) +
                               " runs in every replica; if it must not, add it "
                               "to tenure.dev/exec");
  }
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
  if (!request) {
    return PodAnnotationError("lease",
                              "--replicas needs it; pass --lease=NAME");
  }
  if (!GuardsRegularContainer(pod, *request)) {
    return PodAnnotationError(
        "exec",
        "--replicas needs a guarded container, or every replica would work; "
        "pass --exec=CONTAINER");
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

bool SuitsSeveralNodes(const Node& claim) {
  return std::ranges::any_of(
      Items(claim, "spec.accessModes"), [](const Node& mode) {
        return mode.text == "ReadWriteMany" || mode.text == "ReadOnlyMany";
      });
}

Replicator::Replicator(const Options& options, std::span<const Object> input)
    : count_(options.replicas),
      input_(input),
      name_space_(DefaultNamespace(input, options)) {}

std::vector<const Object*> Replicator::Neighbors(const Object& object,
                                                 const char* kind) const {
  std::vector<const Object*> found;
  for (const Object& one : input_) {
    if (one.workload.kind == kind && !one.skipped &&
        one.NamespaceOr(name_space_) == object.NamespaceOr(name_space_)) {
      found.push_back(&one);
    }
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
                            "only one replica works, or leave out --replicas");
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

Result<Replicated> Replicator::Replicate(const Object& object) const {
  const Result<PodRequest> request = ReadLeaderRequest(object);
  if (!request) return std::unexpected(request.error());
  Replicated result;
  for (const Result<void>& ok :
       {CheckAutoscalers(object), CheckVolumes(object, &result)}) {
    if (!ok) result.obstacles.push_back(ok.error().message);
  }
  WarnOfCosts(*object.node, *request, &result);
  SetCount(count_, object, &result);
  return result;
}

}  // namespace tenure::inject
