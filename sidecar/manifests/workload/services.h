// Whether a Service reaches only the leader, and whether it can be made to.
//
// Thread safety: values and pure functions.
#ifndef TENURE_WORKLOAD_SERVICES_H_
#define TENURE_WORKLOAD_SERVICES_H_

#include <optional>
#include <string>

#include "sidecar/manifests/workload/hazard.h"
#include "sidecar/manifests/workload/neighbors.h"
#include "sidecar/manifests/workload/ports.h"

namespace tenure::workload {

// Whether the Service may send requests, other than for metrics, to a port of
// the leader's command.
bool SendsRequestsToLeader(const Neighbor& service, const PodPorts& ports);

// A Service without kRoleLabel in its selector, and a workload that it selects.
struct Route {
  // Whether the workload has a labelled holder behind this Service.
  bool CouldSelectHolder() const;
  // Why the selector must stay as it is; "" if it can have the label.
  std::string ReasonToKeep() const;
  std::optional<Hazard> FindReadyStandbys() const;
  // Ready standbys must not get this Service's requests.
  void AdaptRemedy(Hazard* unready_standbys) const;

  const Neighbor& service;
  const Outline& workload;
  const Outline* other;  // a second workload that it selects, or null
};

}  // namespace tenure::workload

#endif  // TENURE_WORKLOAD_SERVICES_H_
