#include "sidecar/inject/advice.h"

#include <string_view>
#include <utility>

#include "sidecar/workload/find_hazards.h"
#include "sidecar/workload/hazard.h"
#include "sidecar/workload/process.h"
#include "sidecar/workload/subject.h"

namespace tenure::inject {

Advice::Advice(const Options& options, std::span<const Object> input,
               std::vector<std::string>* warnings)
    : options_(options),
      warnings_(warnings),
      name_space_(DefaultNamespace(input, options)) {
  for (const Object& one : input) {
    if (one.workload.kind != "HorizontalPodAutoscaler") continue;
    const Target target(one.NamespaceOr(name_space_),
                        one.node->TextAt("spec.scaleTargetRef.kind"),
                        one.node->TextAt("spec.scaleTargetRef.name"));
    scaled_to_[target] = workload::CountAt(*one.node, "spec.maxReplicas", 1);
  }
}

workload::Subject Advice::SubjectOf(const Object& object) const {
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

void Advice::AddWorkload(const Object& object, const Permissions& permissions) {
  workload::Subject subject = SubjectOf(object);
  const std::vector<workload::Process> processes =
      workload::ReadProcesses(subject.pod);
  subject.processes = processes;
  for (const workload::Hazard& one : workload::FindHazards(subject)) {
    Report(object, one);
  }
  objects_.push_back(&object);
  const workload::Outline& outline =
      outlines_.emplace_back(workload::OutlineOf(subject, name_space_));
  std::string_view account = subject.pod.TextAt("spec.serviceAccountName");
  if (account.empty()) account = subject.pod.TextAt("spec.serviceAccount");
  if (!account.empty() && account != "default") return;
  if (permissions.label_pod && options_.rbac == Rbac::kMinimal) {
    Report(object,
           outline.Own(workload::MakeHazard(
               "label-role", "metadata.annotations[tenure.dev/flags]")));
  }
  if (!permissions.groups.empty() && options_.rbac != Rbac::kNone) {
    Report(object, outline.Own(workload::MakeHazard("group-role",
                                                    "metadata.annotations")));
  }
}

void Advice::AddPlainWorkload(const Object& object) {
  objects_.push_back(&object);
  outlines_.push_back(workload::OutlineOf(SubjectOf(object), name_space_));
  outlines_.back().labels_pods.reset();
}

void Advice::AddOther(const Object& object) { others_.push_back(&object); }

void Advice::Finish() {
  // Only now, because --replicas may have changed a Service since.
  std::vector<workload::Neighbor> neighbors;
  for (const Object* one : others_) {
    auto read =
        workload::ReadNeighbor(one->workload.kind, *one->node, name_space_);
    if (read) neighbors.push_back(*std::move(read));
  }
  std::vector<const workload::Outline*> outlines;
  outlines.reserve(outlines_.size());
  for (const workload::Outline& one : outlines_) outlines.push_back(&one);
  for (const auto& [index, hazard] :
       workload::FindNeighborHazards(outlines, neighbors)) {
    Report(*objects_[index], hazard);
  }
}

void Advice::Report(const Object& object, const workload::Hazard& hazard) {
  if (!hazard.accepted) warnings_->push_back(object.Place() + hazard.Text());
}

}  // namespace tenure::inject
