// Services: those in the input of `tenure inject` that do not select a role.
//
// Thread safety: one thread.
#ifndef TENURE_INJECT_SERVICES_H_
#define TENURE_INJECT_SERVICES_H_

#include <cstddef>
#include <map>
#include <span>
#include <string>
#include <tuple>
#include <vector>

#include "sidecar/manifests/inject/objects.h"
#include "sidecar/manifests/inject/options.h"
#include "sidecar/manifests/workload/neighbors.h"
#include "sidecar/manifests/workload/subject.h"

namespace tenure::inject {

class Services {
 public:
  // A Service of a leader with --label-pod.
  struct OfLeader {
    const Object* object;
    std::size_t leader;          // its index among the workloads
    std::string reason_to_keep;  // its selector; "" if it is to get the label
  };

  // The objects must outlive it.
  Services(const Options& options, std::span<const Object> input);

  // Whether the input has no Service at all.
  bool none() const { return none_; }
  // Whether one sends the leader's requests to every ready pod of the workload.
  bool ReachAnyPod(const Object& object,
                   const workload::Subject& subject) const;
  // `workloads` are all of the input. Skipped Services are left out.
  std::vector<OfLeader> OfLeaders(
      std::span<const workload::Outline* const> workloads) const;

 private:
  const std::string name_space_;  // of objects that name none
  bool none_ = true;
  std::vector<const Object*> objects_;
  std::vector<workload::Neighbor> read_;  // of `objects_`
  // By namespace, and the first key and value of the selector.
  std::map<std::tuple<std::string, std::string, std::string>,
           std::vector<std::size_t>>
      index_;
};

}  // namespace tenure::inject

#endif  // TENURE_INJECT_SERVICES_H_
