#include "sidecar/manifests/inject/hazard_review.h"

#include <utility>

#include "sidecar/manifests/inject/gate.h"
#include "sidecar/manifests/inject/marker.h"
#include "sidecar/manifests/inject/replicas.h"
#include "sidecar/manifests/workload/find_hazards.h"
#include "sidecar/manifests/workload/hazard.h"
#include "sidecar/manifests/workload/process.h"
#include "sidecar/manifests/workload/subject.h"

namespace tenure::inject {

HazardReview::HazardReview(const Options& options,
                           std::span<const Object> input, Accounts* accounts,
                           Refusal* refusal)
    : options_(options),
      accounts_(accounts),
      refusal_(refusal),
      name_space_(DefaultNamespace(input, options)) {
  for (const Object& one : input) {
    has_marker_ |= IsMarker(one.workload);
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
  if (!has_marker_ && ReliesOnInjection(object, input, subject)) {
    if (auto hazard =
            FindMissingGate(input, *input.At(subject.template_path))) {
      Report(index, outline.Own(*std::move(hazard)));
    }
    if (!HasHelmLabels(input)) protected_by_gate_.insert(index);
  }
  accounts_->AddPod(object, subject.pod);
  if (options_.rbac != Rbac::kNone) roles_[index] = permissions;
  for (workload::Hazard& one : FindClaimHazards(object, subject)) {
    Report(index, outline.Own(std::move(one)));
  }
}

void HazardReview::AddPlainWorkload(const Object& object) {
  objects_.push_back(&object);
  const workload::Subject subject = SubjectOf(object);
  outlines_.push_back(workload::OutlineOf(subject, name_space_));
  outlines_.back().labels_pods.reset();
  accounts_->AddPod(object, subject.pod);
}

void HazardReview::AddLabelledService(std::size_t index,
                                      const Object& service) {
  if (!protected_by_gate_.contains(index)) return;
  Report(index, outlines_[index].Own(MissingSelector(service.workload.name)));
}

void HazardReview::AddOther(const Object& object) {
  others_.push_back(&object);
}

std::vector<std::string> HazardReview::Finish() {
  for (const auto& [index, permissions] : roles_) {
    for (workload::Hazard& one :
         accounts_->FindHazards(*objects_[index], permissions)) {
      Report(index, outlines_[index].Own(std::move(one)));
    }
  }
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
  std::vector<std::string> warnings;
  for (const auto& [index, hazard] : found_) {
    if (hazard.severity == workload::Severity::kRefusal) {
      refusal_->AddHazard(*objects_[index], outlines_[index], hazard);
    } else {
      warnings.push_back(objects_[index]->Place() + hazard.Text());
    }
  }
  return warnings;
}

void HazardReview::Report(std::size_t index, workload::Hazard hazard) {
  if (!hazard.accepted) found_.emplace_back(index, std::move(hazard));
}

}  // namespace tenure::inject
