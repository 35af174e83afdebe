#include "sidecar/manifests/workload/services.h"

#include <algorithm>
#include <vector>

#include "sidecar/support/base/text.h"

namespace tenure::workload {
namespace {

using enum PortOwner;

// The first port of that owner, preferably one that is not for metrics.
const ServicePort* PortOf(PortOwner owner, const Neighbor& service,
                          const PodPorts& ports) {
  const ServicePort* found = nullptr;
  for (const ServicePort& one : service.ports) {
    if (ports.OwnerOf(one.target) != owner) continue;
    if (!one.for_metrics) return &one;
    if (found == nullptr) found = &one;
  }
  return found;
}

bool TakesRequests(const ServicePort* port) {
  return port != nullptr && !port->for_metrics;
}

// A port of another container; null if the leader gets requests too.
const ServicePort* PortOfEveryReplica(const Route& route) {
  return SendsRequestsToLeader(route.service, route.workload.ports)
             ? nullptr
             : PortOf(kOther, route.service, route.workload.ports);
}

// Sets the remedy to what it takes until the Service reaches only the holder.
void SetStepsToHolder(const Route& route, Hazard* hazard) {
  const Outline& workload = route.workload;
  std::vector<std::string> steps;
  if (route.other != nullptr) {
    steps.push_back("make the Service select only " + workload.title);
  }
  if (PortOfEveryReplica(route) != nullptr) {
    steps.emplace_back("move the other ports to a second Service");
  }
  if (!workload.ports.follow_role_label) {
    steps.emplace_back("guard the command with tenure.dev/lease instead");
  }
  if (!workload.has_label_flag) {
    steps.emplace_back("add --label-pod to tenure.dev/flags");
    if (workload.ports.follow_role_label) {
      hazard->annotation = {"flags", "--label-pod"};
    }
  }
  if (!workload.injected_now) {
    steps.emplace_back("add tenure.dev/role: holder to the Service's selector");
  }
  hazard->remedy = Joined(steps, ", and ");
}

}  // namespace

bool SendsRequestsToLeader(const Neighbor& service, const PodPorts& ports) {
  return TakesRequests(PortOf(kLeader, service, ports)) ||
         TakesRequests(PortOf(kUnknown, service, ports));
}

bool Route::CouldSelectHolder() const {
  return workload.has_label_flag && workload.ports.has_leader &&
         workload.ports.follow_role_label &&
         (PortOf(kLeader, service, workload.ports) != nullptr ||
          PortOf(kUnknown, service, workload.ports) != nullptr ||
          TakesRequests(PortOf(kOther, service, workload.ports)));
}

std::string Route::ReasonToKeep() const {
  // The clients of a headless Service choose a pod themselves.
  if (service.headless) return "it is headless";
  if (other != nullptr) return "it also selects " + other->title;
  if (const auto* port = PortOfEveryReplica(*this)) {
    return "every replica serves its port " + std::to_string(port->number) +
           "; for a proxy to the leader, add tenure.dev/role: holder yourself";
  }
  return "";
}

std::optional<Hazard> Route::FindReadyStandbys() const {
  using enum Outline::Standbys;
  const ServicePort* port = PortOf(kLeader, service, workload.ports);
  const ServicePort* unknown = PortOf(kUnknown, service, workload.ports);
  const bool certain = TakesRequests(port);
  if (port == nullptr || (!certain && TakesRequests(unknown))) port = unknown;
  if (port == nullptr || service.headless || workload.standbys == kNotReady ||
      (workload.standbys == kReadyInTrials && port->for_metrics)) {
    return std::nullopt;
  }
  // Prometheus scrapes each pod, so it still gets the leader's metrics. With
  // --label-pod, the author expects some port to reach only the holder.
  const bool only_service = workload.has_label_flag && !workload.injected_now;
  Hazard hazard =
      MakeHazard("ready-standbys", only_service ? "" : "metadata.annotations",
                 {service.name, std::to_string(port->number), ""})
          .NoteUnless(certain ||
                      (TakesRequests(port) && workload.has_label_flag));
  SetStepsToHolder(*this, &hazard);
  if (other != nullptr || workload.standbys == kReadyInTrials) {
    hazard.severity = std::min(hazard.severity, Severity::kWarning);
  }
  return hazard;
}

void Route::AdaptRemedy(Hazard* unready_standbys) const {
  const bool decides = !workload.has_label_flag && !service.headless &&
                       workload.ports.follow_role_label &&
                       (PortOf(kLeader, service, workload.ports) != nullptr ||
                        SendsRequestsToLeader(service, workload.ports));
  if (decides) SetStepsToHolder(*this, unready_standbys);
}

}  // namespace tenure::workload
