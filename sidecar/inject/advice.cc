#include "sidecar/inject/advice.h"

#include <utility>

#include "sidecar/workload/find_hazards.h"
#include "sidecar/workload/hazard.h"
#include "sidecar/workload/process.h"
#include "sidecar/workload/subject.h"

namespace tenure::inject {

void Advice::AddWorkload(const Object& object, const Permissions& permissions) {
  const std::string path = object.workload.template_path.value_or("");
  const Node& pod = *object.node->At(path);
  const std::vector<workload::Process> processes = workload::ReadProcesses(pod);
  const workload::Subject subject{object.workload.kind, *object.node, path, pod,
                                  processes};
  for (const workload::Hazard& one : workload::FindHazards(subject)) {
    Report(object, one);
  }
  objects_.push_back(&object);
  const workload::Outline& outline =
      outlines_.emplace_back(workload::OutlineOf(subject, options_.name_space));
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
  const std::string path = object.workload.template_path.value_or("");
  const workload::Subject subject{
      object.workload.kind, *object.node, path, *object.node->At(path), {}};
  objects_.push_back(&object);
  outlines_.push_back(workload::OutlineOf(subject, options_.name_space));
  outlines_.back().labels_pods.reset();
}

void Advice::AddOther(const Object& object) {
  if (auto neighbor = workload::ReadNeighbor(object.workload.kind, *object.node,
                                             options_.name_space)) {
    neighbors_.push_back(*std::move(neighbor));
  }
}

void Advice::Finish() {
  std::vector<const workload::Outline*> outlines;
  outlines.reserve(outlines_.size());
  for (const workload::Outline& one : outlines_) outlines.push_back(&one);
  for (const auto& [index, hazard] :
       workload::FindNeighborHazards(outlines, neighbors_)) {
    Report(*objects_[index], hazard);
  }
}

void Advice::Report(const Object& object, const workload::Hazard& hazard) {
  if (!hazard.accepted) warnings_->push_back(object.Place() + hazard.Text());
}

}  // namespace tenure::inject
