// `tenure inject --replicas`: gives a workload that was written for one replica
// a leader and standbys.
//
// Thread safety: one thread.
#ifndef TENURE_INJECT_REPLICAS_H_
#define TENURE_INJECT_REPLICAS_H_

#include <cstdint>
#include <span>
#include <string>
#include <vector>

#include "sidecar/manifests/inject/objects.h"
#include "sidecar/manifests/inject/options.h"
#include "sidecar/support/base/error.h"

namespace tenure::inject {

struct Replicated {
  std::vector<std::string> notes;      // what changed
  std::vector<std::string> warnings;   // what stayed, and what that costs
  std::vector<std::string> obstacles;  // each begins with the path of a field
};

class Replicator {
 public:
  // REQUIRES: no object has been injected yet. They must outlive it.
  Replicator(const Options& options, std::span<const Object> input);

  // REQUIRES: the workload has all its annotations, and is not yet injected.
  // An error begins with the path of a field. After one, discard the object.
  Result<Replicated> Replicate(const Object& object) const;

 private:
  // The objects of this kind in the workload's namespace, unless skipped.
  std::vector<const Object*> Neighbors(const Object& object,
                                       const char* kind) const;
  Result<void> CheckAutoscalers(const Object& object) const;
  Result<void> CheckVolumes(const Object& object, Replicated* result) const;

  const std::int64_t count_;
  const std::span<const Object> input_;
  const std::string name_space_;  // of objects that name none
};

// Whether the access modes of a PersistentVolumeClaim allow that.
bool SuitsSeveralNodes(const Node& claim);

}  // namespace tenure::inject

#endif  // TENURE_INJECT_REPLICAS_H_
