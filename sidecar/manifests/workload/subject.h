// Subject: a workload in which hazards are sought.
//
// Thread safety: a view of values, which must outlive it.
#ifndef TENURE_WORKLOAD_SUBJECT_H_
#define TENURE_WORKLOAD_SUBJECT_H_

#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "sidecar/manifests/workload/process.h"
#include "sidecar/support/yaml/node.h"

namespace tenure::workload {

// A container that runs `tenure exec`.
struct Guarded {
  const yaml::Node* container;
  const Process* exec;
  std::string path;  // within the pod
  bool init;
};

// Both nodes may have any shape.
struct Subject {
  std::vector<Guarded> GuardedContainers() const;
  // Those that keep running, but only in some pods. The commands of shards,
  // schedules and locks of a pod's own run in all.
  std::vector<Guarded> Leaders() const;
  // The pod's first sidecar, or null.
  const Process* Sidecar() const;
  // What comes before the path of a pod's field: "spec.template.".
  std::string FieldPrefix() const;
  // The spec around the pod template; for a CronJob, that of its Jobs.
  const yaml::Node& Spec() const;
  // Whether it makes Jobs whose containers can only ask the sidecar.
  bool IsAskingJob() const;
  bool IsJobWithSeveralPods() const;
  // Whether it is a Deployment, a StatefulSet or a DaemonSet.
  bool HasRevisions() const;
  // How many pods it wants. A new DaemonSet is assumed to want two.
  std::int64_t Replicas() const;
  // How many of its pods are ready, if its status shows that.
  std::int64_t ReadyPods() const;
  // Whether its status shows that the containers of the current template run.
  bool IsSeenRunning() const;

  std::string_view kind;
  const yaml::Node& object;
  std::string_view template_path;
  const yaml::Node& pod;  // as it is after injection
  std::span<const Process> processes;
  // The most replicas that an autoscaler gives it.
  std::optional<std::int64_t> scaled_to = std::nullopt;
};

// The number at `path`, kept within 0 and 2^31; `fallback` if there is none.
std::int64_t CountAt(const yaml::Node& node, std::string_view path,
                     std::int64_t fallback);

}  // namespace tenure::workload

#endif  // TENURE_WORKLOAD_SUBJECT_H_
