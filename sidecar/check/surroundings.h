// Surroundings: the Services and disruption budgets beside the workloads, and
// which of the Services have an endpoint.
//
// Thread safety: a value.
#ifndef TENURE_CHECK_SURROUNDINGS_H_
#define TENURE_CHECK_SURROUNDINGS_H_

#include <cstddef>
#include <map>
#include <nlohmann/json_fwd.hpp>
#include <span>
#include <string>
#include <vector>

#include "sidecar/workload/neighbors.h"

namespace tenure::check {

class Surroundings {
 public:
  // Both accept any JSON value. Add the pods last, also those without Tenure.
  void AddNeighbor(const std::string& kind, const nlohmann::json& object);
  void AddPod(const nlohmann::json& pod);

  std::span<const workload::Neighbor> neighbors() const { return neighbors_; }
  // The Services of a namespace that no pod serves.
  std::vector<const workload::Neighbor*> EmptyServices(
      const std::string& name_space) const;

 private:
  struct Service {
    std::size_t index;  // in `neighbors_`
    bool takes_unready;
  };

  std::vector<workload::Neighbor> neighbors_;
  std::map<std::string, std::vector<Service>> empty_;  // by namespace
};

}  // namespace tenure::check

#endif  // TENURE_CHECK_SURROUNDINGS_H_
