// `tenure inject --replicas`: gives a workload that was written for one replica
// a leader and standbys.
//
// Thread safety: one thread.
// Invariants: the pod template does not depend on the count. So after a
// deployment with one replica, a higher count starts only guarded pods.
#ifndef TENURE_INJECT_REPLICAS_H_
#define TENURE_INJECT_REPLICAS_H_

#include <cstdint>
#include <span>
#include <string>
#include <vector>

#include "sidecar/base/error.h"
#include "sidecar/inject/objects.h"
#include "sidecar/inject/options.h"
#include "sidecar/workload/neighbors.h"
#include "sidecar/workload/request.h"

namespace tenure::inject {

struct Replicated {
  std::vector<std::string> notes;     // what changed
  std::vector<std::string> warnings;  // what stayed, and what that costs
  // The caller applies SelectHolder to these.
  std::vector<const Object*> services;
};

class Replicator {
 public:
  // REQUIRES: no object has been injected yet. They must outlive it.
  Replicator(const Options& options, std::span<const Object> input);

  // REQUIRES: the workload has all its annotations, and is not yet injected.
  // An error begins with the path of a field. After one, discard the object.
  Result<Replicated> Replicate(const Object& object) const;

 private:
  // A workload whose pods keep running.
  struct Server {
    const Object* object;
    workload::Labels labels;
  };

  bool AreNeighbors(const Object& one, const Object& other) const;
  // The objects of this kind in the workload's namespace, unless skipped.
  std::vector<const Object*> Neighbors(const Object& object,
                                       const char* kind) const;
  Result<void> CheckAutoscalers(const Object& object) const;
  Result<void> CheckVolumes(const Object& object, Replicated* result) const;
  // Why the Service must keep its selector, and the cost; or "".
  std::string ReasonToKeep(const Object& object, const Object& service,
                           const workload::Neighbor& read,
                           std::int64_t sidecar_port) const;
  Result<void> FindServices(const Object& object,
                            const workload::PodRequest& request,
                            Replicated* result) const;

  const std::int64_t count_;
  const std::span<const Object> input_;
  const std::string name_space_;  // of objects that name none
  std::vector<Server> servers_;
};

// Adds the holder's label to a selector that Replicate has found.
void SelectHolder(Node* service);

}  // namespace tenure::inject

#endif  // TENURE_INJECT_REPLICAS_H_
