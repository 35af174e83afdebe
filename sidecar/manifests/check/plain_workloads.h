// PlainWorkloads: the controllers and pods without Tenure, as far as they may
// run a copy of a guarded program or share its Service.
//
// Thread safety: a value.
#ifndef TENURE_CHECK_PLAIN_WORKLOADS_H_
#define TENURE_CHECK_PLAIN_WORKLOADS_H_

#include <cstddef>
#include <map>
#include <nlohmann/json_fwd.hpp>
#include <set>
#include <string>
#include <vector>

#include "sidecar/manifests/check/workload.h"

namespace tenure::check {

class PlainWorkloads {
 public:
  struct Pods {
    std::size_t count = 0;
    std::string example;  // the name of one
  };

  // Both accept any JSON value. This one is for what ReadWorkload has left out.
  void Add(const std::string& kind, const nlohmann::json& object);
  // A ReplicaSet or ControllerRevision. Add them last.
  void AddRevision(const nlohmann::json& revision);

  // Whether a controller of this kind has several pods, so that its revisions
  // matter.
  bool HasCopies(const std::string& kind) const;
  // Those that keep running, also pods without a controller.
  const std::vector<Workload>& workloads() const { return workloads_; }
  // Both take a workload's Title. Terminating pods do not count.
  Pods PodsOf(const std::string& title) const;
  bool HadTenure(const std::string& title) const {
    return had_tenure_.contains(title);
  }

 private:
  std::vector<Workload> workloads_;
  std::map<std::string, Pods> pods_;
  std::set<std::string> had_tenure_;
};

}  // namespace tenure::check

#endif  // TENURE_CHECK_PLAIN_WORKLOADS_H_
