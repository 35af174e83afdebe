// Surroundings: the Services and disruption budgets beside the workloads,
// which of the Services have an endpoint, and how each CronJob's last Job
// ended.
//
// Thread safety: a value.
#ifndef TENURE_CHECK_SURROUNDINGS_H_
#define TENURE_CHECK_SURROUNDINGS_H_

#include <cstddef>
#include <map>
#include <nlohmann/json_fwd.hpp>
#include <set>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "sidecar/manifests/workload/neighbors.h"

namespace tenure::check {

class Surroundings {
 public:
  // All accept any JSON value. Add the pods last, also those without Tenure.
  void AddNeighbor(const std::string& kind, const nlohmann::json& object);
  void AddCronJob(const nlohmann::json& cronjob);  // before its Jobs
  void AddJob(const nlohmann::json& job);
  void AddPod(const nlohmann::json& pod);

  std::span<const workload::Neighbor> neighbors() const { return neighbors_; }
  // The Services of a namespace that no pod serves.
  std::vector<const workload::Neighbor*> EmptyServices(
      const std::string& name_space) const;
  // The port name that kept a ready pod out of an empty Service, or "".
  std::string MissingPort(const workload::Neighbor& service) const;
  // The name of the CronJob's newest finished Job if that failed, or "".
  std::string FailedJob(const std::string& name_space,
                        const std::string& cronjob) const;

 private:
  using Name = std::pair<std::string, std::string>;  // with its namespace first

  struct FinishedJob {
    std::string created;  // RFC 3339 in UTC, which sorts as text
    std::string name;
    bool failed = false;
  };
  struct Service {
    std::size_t index;  // in `neighbors_`
    bool takes_unready;
    std::set<std::string> port_names;  // if any, a pod needs one of them
  };

  std::vector<workload::Neighbor> neighbors_;
  std::map<std::string, std::vector<Service>> empty_;  // by namespace
  std::map<Name, std::string> missing_ports_;          // by Service
  std::map<Name, FinishedJob> last_jobs_;              // by CronJob
};

}  // namespace tenure::check

#endif  // TENURE_CHECK_SURROUNDINGS_H_
