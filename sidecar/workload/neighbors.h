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

#include "sidecar/workload/hazard.h"
#include "sidecar/workload/programs.h"
#include "sidecar/workload/standbys.h"
#include "sidecar/workload/subject.h"
#include "sidecar/yaml/node.h"

namespace tenure::workload {

inline constexpr char kRoleLabel[] = "tenure.dev/role";

using Labels = std::map<std::string, std::string>;

// The mapping at `path`; empty if there is none.
Labels LabelsAt(const yaml::Node& node, const char* path);

// What these rules need to know of a workload.
struct Outline {
  // Marks the hazard if it is accepted, and makes its field a path within the
  // object.
  Hazard Own(Hazard hazard) const;

  std::string title;  // "Deployment/web"
  std::string name_space;
  std::string field_prefix;
  Labels labels;  // of its pods
  std::set<std::string> accepted;
  // Whether its pods may get kRoleLabel; nullopt if the chart decides that.
  std::optional<bool> labels_pods;
  bool makes_jobs = false;
  // By namespace and name: those that a Job waits for, or that another
  // workload's command keeps. Each has the programs under it.
  std::map<std::pair<std::string, std::string>, std::set<Program>> leases;
  std::vector<GroupWorker> group_workers;
  std::int64_t replicas = 0;
  std::optional<std::int64_t> most_ready;  // see MostReadyPods
  ClosedPorts closed_ports;
};

// `name_space` is used for an object that names none.
Outline OutlineOf(const Subject& subject, const std::string& name_space = "");

// A Service or a PodDisruptionBudget.
struct Neighbor {
  std::string name_space;
  std::string name;
  Labels selector;
  // The targetPort of each port that a Service balances over its pods.
  std::map<std::int64_t, std::string> targets;
  bool only_metrics = false;  // as far as the names of its ports show
  bool is_budget = false;
  yaml::Node spec;  // of a budget
};

// Returns nullopt for other kinds, and for an object that cannot have a hazard.
std::optional<Neighbor> ReadNeighbor(const std::string& kind,
                                     const yaml::Node& object,
                                     const std::string& name_space = "");

// Whether `labels` has all of `selector`, except perhaps kRoleLabel.
bool SelectsAnyRole(const Labels& selector, const Labels& labels);

// Each hazard comes with the index of its workload.
std::vector<std::pair<std::size_t, Hazard>> FindNeighborHazards(
    std::span<const Outline* const> workloads,
    std::span<const Neighbor> neighbors);

}  // namespace tenure::workload

#endif  // TENURE_WORKLOAD_NEIGHBORS_H_
