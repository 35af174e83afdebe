#include "sidecar/manifests/inject/services.h"

#include <optional>
#include <utility>

#include "sidecar/manifests/workload/ports.h"
#include "sidecar/manifests/workload/services.h"

namespace tenure::inject {

Services::Services(const Options& options, std::span<const Object> input)
    : name_space_(DefaultNamespace(input, options)) {
  for (const Object& one : input) {
    if (one.workload.kind != "Service") continue;
    none_ = false;
    auto read = workload::ReadNeighbor("Service", *one.node, name_space_);
    if (!read || read->selector.contains(workload::kRoleLabel)) continue;
    const auto& [key, value] = *read->selector.begin();
    index_[{read->name_space, key, value}].push_back(read_.size());
    objects_.push_back(&one);
    read_.push_back(*std::move(read));
  }
}

bool Services::ReachAnyPod(const Object& object,
                           const workload::Subject& subject) const {
  const workload::Labels labels =
      workload::LabelsAt(subject.pod, "metadata.labels");
  std::optional<workload::PodPorts> ports;
  for (const auto& [key, value] : labels) {
    const auto some =
        index_.find({object.NamespaceOr(name_space_), key, value});
    if (some == index_.end()) continue;
    for (const std::size_t i : some->second) {
      if (!workload::SelectsAnyRole(read_[i].selector, labels)) continue;
      if (!ports) ports = workload::PortsOf(subject);
      if (workload::SendsRequestsToLeader(read_[i], *ports)) return true;
    }
  }
  return false;
}

std::vector<Services::OfLeader> Services::OfLeaders(
    std::span<const workload::Outline* const> workloads) const {
  std::vector<OfLeader> found;
  for (auto& [i, leader, reason] :
       workload::FindServicesOfLeaders(workloads, read_)) {
    if (!objects_[i]->skipped)
      found.push_back({objects_[i], leader, std::move(reason)});
  }
  return found;
}

}  // namespace tenure::inject
