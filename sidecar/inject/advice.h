// Warnings about workloads that can be injected but may not behave as intended.
//
// Thread safety: one thread.
#ifndef TENURE_INJECT_ADVICE_H_
#define TENURE_INJECT_ADVICE_H_

#include <string>
#include <vector>

#include "sidecar/inject/objects.h"
#include "sidecar/inject/options.h"
#include "sidecar/inject/rbac.h"
#include "sidecar/workload/neighbors.h"

namespace tenure::inject {

// Reports each hazard that is not accepted. The objects must outlive it.
class Advice {
 public:
  Advice(const Options& options, std::vector<std::string>* warnings)
      : options_(options), warnings_(warnings) {}

  // REQUIRES: the workload has just been injected.
  void AddWorkload(const Object& object, const Permissions& permissions);
  // For a workload without Tenure, which may share a disruption budget.
  void AddPlainWorkload(const Object& object);
  // For an object without pods.
  void AddOther(const Object& object);
  // Reports the hazards that involve several objects.
  void Finish();

 private:
  void Report(const Object& object, const workload::Hazard& hazard);

  const Options& options_;
  std::vector<std::string>* const warnings_;
  std::vector<const Object*> objects_;
  std::vector<workload::Outline> outlines_;  // of `objects_`
  std::vector<workload::Neighbor> neighbors_;
};

}  // namespace tenure::inject

#endif  // TENURE_INJECT_ADVICE_H_
