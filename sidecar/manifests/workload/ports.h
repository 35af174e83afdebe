// Which container of a pod listens on the port that a Service targets.
//
// Thread safety: values and pure functions.
#ifndef TENURE_WORKLOAD_PORTS_H_
#define TENURE_WORKLOAD_PORTS_H_

#include <cstdint>
#include <map>
#include <string>

#include "sidecar/manifests/workload/subject.h"

namespace tenure::workload {

enum class PortOwner : std::uint8_t {
  kLeader,   // a command that does not run on a standby
  kOther,    // the sidecar, or a container that works in every replica
  kUnknown,  // one of these; the manifest does not show which
  kNobody,   // a name that no container declares, so the pod is no endpoint
};

struct PodPorts {
  // `target` is a Service's targetPort: a number or a name.
  PortOwner OwnerOf(const std::string& target) const;

  // By name and by number: those that a container declares or probes.
  std::map<std::string, PortOwner> known;
  bool has_leader = false;
  PortOwner rest = PortOwner::kOther;  // of all other numbers
  // Whether the leader is where the sidecar sets tenure.dev/role: holder.
  bool follow_role_label = true;
};

PodPorts PortsOf(const Subject& subject);

// The port of the container's httpGet, tcpSocket or grpc probe within the pod,
// as a number or a name; "" if there is none. `probe` is a field's name.
std::string PortOfProbe(const yaml::Node& container, const std::string& probe);

}  // namespace tenure::workload

#endif  // TENURE_WORKLOAD_PORTS_H_
