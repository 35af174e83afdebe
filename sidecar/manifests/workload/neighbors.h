// The hazards that involve a second object: another workload, a Service or a
// PodDisruptionBudget.
//
// Thread safety: values and pure functions.
#ifndef TENURE_WORKLOAD_NEIGHBORS_H_
#define TENURE_WORKLOAD_NEIGHBORS_H_

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "sidecar/manifests/workload/cronjobs.h"
#include "sidecar/manifests/workload/hazard.h"
#include "sidecar/manifests/workload/ports.h"
#include "sidecar/manifests/workload/programs.h"
#include "sidecar/manifests/workload/subject.h"
#include "sidecar/support/yaml/node.h"

namespace tenure::workload {

inline constexpr char kRoleLabel[] = "tenure.dev/role";

using Labels = std::map<std::string, std::string>;

// The mapping at `path`; empty if there is none.
Labels LabelsAt(const yaml::Node& node, const char* path);

// What these rules need to know of a workload.
struct Outline {
  enum class Standbys : std::uint8_t {
    kNotReady,       // or there are none
    kReadyInTrials,  // see HasReadyStandbyInTrials
    kReady,
  };

  // Marks the hazard if it is accepted, and makes its field a path within the
  // object.
  Hazard Own(Hazard hazard) const;

  std::string title;  // "Deployment/web"
  std::string name_space;
  std::string field_prefix;
  Labels labels;  // of its pods
  std::set<std::string> accepted;
  bool has_tenure = false;
  // Whether its pods may get kRoleLabel; nullopt if the chart decides that.
  std::optional<bool> labels_pods;
  bool has_label_flag = false;  // its sidecar is seen to have --label-pod
  bool injected_now = false;  // so `tenure inject` sets its Services' selectors
  bool makes_jobs = false;
  // Whether it has pods that keep running. A pod leaves that to its controller.
  bool serves = false;
  // By namespace and name: those that a Job waits for, or that another
  // workload's command keeps. Each has the programs under it.
  std::map<std::pair<std::string, std::string>, std::set<Program>> leases;
  std::vector<GroupWorker> group_workers;
  std::optional<CronJobWork> cron_job;
  std::int64_t replicas = 0;
  std::optional<std::int64_t> most_ready;  // see MostReadyPods
  Standbys standbys = Standbys::kNotReady;
  std::optional<Hazard> unready_standbys;
  PodPorts ports;
};

// `name_space` is used for an object that names none.
Outline OutlineOf(const Subject& subject, const std::string& name_space = "");

struct ServicePort {
  std::int64_t number = 0;
  std::string target;        // a number or a name
  bool for_metrics = false;  // as far as its names show
};

// A Service or a PodDisruptionBudget.
struct Neighbor {
  std::string name_space;
  std::string name;
  Labels selector;
  std::vector<ServicePort> ports;
  bool headless = false;
  bool is_budget = false;
  yaml::Node spec;  // of a budget
};

// Returns nullopt for other kinds, and for an object that cannot have a hazard.
std::optional<Neighbor> ReadNeighbor(const std::string& kind,
                                     const yaml::Node& object,
                                     const std::string& name_space = "");

// Whether `labels` has all of `selector`, except perhaps kRoleLabel.
bool SelectsAnyRole(const Labels& selector, const Labels& labels);

// A Service that could select the holder of a workload with --label-pod.
struct ServiceOfLeader {
  std::size_t service;  // both are indexes
  std::size_t workload;
  std::string reason_to_keep;  // its selector; "" if it is to get the label
};
std::vector<ServiceOfLeader> FindServicesOfLeaders(
    std::span<const Outline* const> workloads,
    std::span<const Neighbor> services);

// The Services that select a role, and no workload that could have it.
// FindNeighborHazards reports those whose workload only lacks --label-pod.
std::vector<const Neighbor*> FindOrphanedServices(
    std::span<const Outline* const> workloads,
    std::span<const Neighbor> neighbors);

// Each hazard comes with the index of its workload.
std::vector<std::pair<std::size_t, Hazard>> FindNeighborHazards(
    std::span<const Outline* const> workloads,
    std::span<const Neighbor> neighbors);

}  // namespace tenure::workload

#endif  // TENURE_WORKLOAD_NEIGHBORS_H_
