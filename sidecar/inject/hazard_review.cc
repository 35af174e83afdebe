#include "sidecar/inject/hazard_review.h"

#include <algorithm>
#include <string_view>
#include <utility>

#include "sidecar/base/text.h"
#include "sidecar/inject/marker.h"
#include "sidecar/inject/replicas.h"
#include "sidecar/workload/find_hazards.h"
#include "sidecar/workload/hazard.h"
#include "sidecar/workload/pod_fields.h"
#include "sidecar/workload/process.h"
#include "sidecar/workload/subject.h"

namespace tenure::inject {
namespace {

// `node` is a pod's spec or a ServiceAccount.
bool StatesToken(const Node& node) {
  const Node* value = node.Find("automountServiceAccountToken");
  return value != nullptr && value->Boolean().has_value();
}

}  // namespace

HazardReview::HazardReview(const Options& options,
                           std::span<const Object> input,
                           std::vector<std::string>* warnings)
    : options_(options),
      warnings_(warnings),
      name_space_(DefaultNamespace(input, options)) {
  for (const Object& one : input) {
    has_marker_ |= IsMarker(one.workload);
    if (one.workload.kind == "ServiceAccount" && StatesToken(*one.node)) {
      stated_tokens_.emplace(one.NamespaceOr(name_space_), one.workload.kind,
                             one.workload.name);
    }
    if (one.workload.kind == "PersistentVolumeClaim" &&
        !SuitsSeveralNodes(*one.node)) {
      single_node_claims_.emplace(one.NamespaceOr(name_space_),
                                  one.workload.kind, one.workload.name);
    }
    if (one.workload.kind != "HorizontalPodAutoscaler") continue;
    const Target target(one.NamespaceOr(name_space_),
                        one.node->TextAt("spec.scaleTargetRef.kind"),
                        one.node->TextAt("spec.scaleTargetRef.name"));
    scaled_to_[target] = workload::CountAt(*one.node, "spec.maxReplicas", 1);
  }
}

workload::Subject HazardReview::SubjectOf(const Object& object) const {
  const Workload& own = object.workload;
  const std::string& path = *own.template_path;
  workload::Subject subject{
      own.kind, *object.node, path, *object.node->At(path), {}};
  const auto scaled =
      scaled_to_.find({object.NamespaceOr(name_space_), own.kind, own.name});
  // An autoscaler leaves a workload with no replicas alone.
  if (scaled != scaled_to_.end() && subject.Replicas() > 0) {
    subject.scaled_to = scaled->second;
  }
  return subject;
}

// Whether the input has the annotation, and its commands could run as they are.
bool HazardReview::LacksGate(const Object& object, const Node& input,
                             const workload::Subject& subject) const {
  const Node& pod = *input.At(subject.template_path);
  if (has_marker_ || workload::HasGate(*pod.Find("spec")) ||
      workload::AnnotationOf(pod, "tenure.dev/exec").empty() ||
      (object.selected && options_.annotations.contains("exec"))) {
    return false;
  }
  const std::vector<workload::Process> wrapped = workload::ReadProcesses(pod);
  return std::ranges::any_of(
      subject.GuardedContainers(), [&](const workload::Guarded& one) {
        return std::ranges::count(wrapped, one.exec->container,
                                  &workload::Process::container) == 0;
      });
}

std::vector<workload::Hazard> HazardReview::FindRoleHazards(
    const Object& object, const Node& pod,
    const Permissions& permissions) const {
  std::vector<std::string> powers;
  if (permissions.label_pod) powers.emplace_back("patch every pod");
  if (!permissions.groups.empty()) powers.emplace_back("write every Lease");
  if (powers.empty() || options_.rbac == Rbac::kNone) return {};
  const std::string power = Joined(powers, " and ") + " in the namespace";
  const std::string account = AccountOf(pod);
  std::vector<workload::Hazard> found;
  if (!StatesToken(*pod.Find("spec")) &&
      !stated_tokens_.contains(
          {object.NamespaceOr(name_space_), "ServiceAccount", account})) {
    found.push_back(workload::MakeHazard("application-token", "spec", {power}));
  }
  if (account == "default") {
    found.push_back(workload::MakeHazard("default-account", "spec", {power}));
  }
  return found;
}

std::vector<workload::Hazard> HazardReview::FindClaimHazards(
    const Object& object, const workload::Subject& subject) const {
  if (subject.Replicas() <= 1 || subject.GuardedContainers().empty()) return {};
  std::vector<workload::Hazard> found;
  for (const Node& volume : Items(subject.pod, "spec.volumes")) {
    const std::string name(volume.TextAt("persistentVolumeClaim.claimName"));
    if (single_node_claims_.contains(
            {object.NamespaceOr(name_space_), "PersistentVolumeClaim", name})) {
      found.push_back(
          workload::MakeHazard("single-node-claim", "spec.volumes", {name}));
    }
  }
  return found;
}

std::vector<const workload::Outline*> HazardReview::Outlines() const {
  std::vector<const workload::Outline*> all;
  all.reserve(outlines_.size());
  for (const workload::Outline& one : outlines_) all.push_back(&one);
  return all;
}

void HazardReview::AddWorkload(const Object& object, const Node& input,
                               const Permissions& permissions) {
  workload::Subject subject = SubjectOf(object);
  const std::vector<workload::Process> processes =
      workload::ReadProcesses(subject.pod);
  subject.processes = processes;
  const std::size_t index = objects_.size();
  objects_.push_back(&object);
  workload::Outline& outline =
      outlines_.emplace_back(workload::OutlineOf(subject, name_space_));
  outline.injected_now = true;
  for (workload::Hazard& one : workload::FindHazards(subject)) {
    Report(index, std::move(one));
  }
  // A cluster shows neither the input nor who made a Role, so `tenure check`
  // omits the rest.
  if (LacksGate(object, input, subject)) {
    Report(index, outline.Own(workload::MakeHazard(
                      "missing-gate", "spec",
                      {std::string("{name: ") + workload::kGate + "}",
                       kMarkerDocument})));
  }
  for (workload::Hazard& one :
       FindRoleHazards(object, subject.pod, permissions)) {
    Report(index, outline.Own(std::move(one)));
  }
  for (workload::Hazard& one : FindClaimHazards(object, subject)) {
    Report(index, outline.Own(std::move(one)));
  }
}

void HazardReview::AddPlainWorkload(const Object& object) {
  objects_.push_back(&object);
  outlines_.push_back(workload::OutlineOf(SubjectOf(object), name_space_));
  outlines_.back().labels_pods.reset();
}

void HazardReview::AddOther(const Object& object) {
  others_.push_back(&object);
}

Result<void> HazardReview::Finish() {
  // Only now, because a Service may have got the holder's label since.
  std::vector<workload::Neighbor> neighbors;
  for (const Object* one : others_) {
    auto read =
        workload::ReadNeighbor(one->workload.kind, *one->node, name_space_);
    if (read) neighbors.push_back(*std::move(read));
  }
  for (auto& [index, hazard] :
       workload::FindNeighborHazards(Outlines(), neighbors)) {
    Report(index, std::move(hazard));
  }
  if (refusals_.empty()) return {};
  std::vector<std::string> lines;
  for (const auto& [index, hazards] : refusals_) {
    const std::string place = objects_[index]->Place();
    for (const workload::Hazard& one : hazards) {
      lines.push_back(place + one.Text());
    }
    lines.push_back(place + HowToAccept(index));
  }
  return Fail(ErrorCode::kInvalidArgument, Joined(lines, "\n"));
}

void HazardReview::Report(std::size_t index, workload::Hazard hazard) {
  if (hazard.accepted) return;
  if (hazard.severity == workload::Severity::kRefusal) {
    refusals_[index].push_back(std::move(hazard));
  } else {
    warnings_->push_back(objects_[index]->Place() + hazard.Text());
  }
}

std::string HazardReview::HowToAccept(std::size_t index) const {
  const workload::Outline& outline = outlines_[index];
  std::set<std::string> all = outline.accepted;
  std::vector<std::string> refused;
  for (const workload::Hazard& one : refusals_.at(index)) {
    if (all.insert(one.name).second) refused.push_back(one.name);
  }
  return "if that is intended, " +
         (objects_[index]->takes_accept_flag
              ? "pass --accept=" + Joined(refused, ",") + ", or "
              : "") +
         "put this line into " + outline.field_prefix +
         "metadata.annotations: " + workload::AcceptLine(all);
}

}  // namespace tenure::inject
