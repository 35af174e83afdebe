#include "sidecar/workload/services.h"

#include <algorithm>
#include <vector>

#include "sidecar/base/text.h"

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

// What it takes until the Service reaches only the holder.
std::string StepsToHolder(const Route& route) {
  const Outline& workload = route.workload;
  std::vector<std::string> steps;
  if (route.other != nullptr) {
    steps.push_back("make the Service select only " + workload.title);
  }
  if (const auto* port = PortOf(kUnknown, route.service, workload.ports)) {
    steps.push_back("declare port " + port->target +
                    " in the container that listens on it");
  }
  if (PortOf(kOther, route.service, workload.ports) != nullptr) {
    steps.emplace_back("move the other ports to a second Service");
  }
  if (!workload.ports.follow_role_label) {
    steps.emplace_back("guard the command with tenure.dev/lease instead");
  }
  if (!workload.has_label_flag) {
    steps.emplace_back("add --label-pod to tenure.dev/flags");
  }
  if (!workload.injected_now) {
    steps.emplace_back("add tenure.dev/role: holder to the Service's selector");
  }
  return Joined(steps, ", and ");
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
  if (const auto* port = PortOf(kOther, service, workload.ports)) {
    return "every replica serves its port " + std::to_string(port->number) +
           "; for a proxy to the leader, add tenure.dev/role: holder yourself";
  }
  if (const auto* port = PortOf(kUnknown, service, workload.ports)) {
    return "no container declares the target of its port " +
           std::to_string(port->number);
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
      MakeHazard(
          "ready-standbys", only_service ? "" : "metadata.annotations",
          {service.name, std::to_string(port->number), StepsToHolder(*this)})
          .NoteUnless(certain ||
                      (TakesRequests(port) && workload.has_label_flag));
  if (other != nullptr || workload.standbys == kReadyInTrials) {
    hazard.severity = std::min(hazard.severity, Severity::kWarning);
  }
  return hazard;
}

std::string Route::HowToMakeStandbysReady() const {
  const bool decides = !workload.has_label_flag && !service.headless &&
                       workload.ports.follow_role_label &&
                       (PortOf(kLeader, service, workload.ports) != nullptr ||
                        SendsRequestsToLeader(service, workload.ports));
  return decides ? StepsToHolder(*this) : "";
}

}  // namespace tenure::workload
