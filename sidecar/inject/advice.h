// Warnings about workloads that can be injected but may not behave as intended.
//
// Thread safety: one thread.
#ifndef TENURE_INJECT_ADVICE_H_
#define TENURE_INJECT_ADVICE_H_

#include <cstdint>
#include <map>
#include <span>
#include <string>
#include <tuple>
#include <vector>

#include "sidecar/inject/objects.h"
#include "sidecar/inject/options.h"
#include "sidecar/inject/rbac.h"
#include "sidecar/workload/neighbors.h"
#include "sidecar/workload/subject.h"

namespace tenure::inject {

// Reports each hazard that is not accepted. The objects must outlive it.
class Advice {
 public:
  Advice(const Options& options, std::span<const Object> input,
         std::vector<std::string>* warnings);

  // REQUIRES: the workload has just been injected.
  void AddWorkload(const Object& object, const Permissions& permissions);
  // For a workload without Tenure, which may share a disruption budget.
  void AddPlainWorkload(const Object& object);
  // For an object without pods.
  void AddOther(const Object& object);
  // Reports the hazards that involve several objects.
  void Finish();

 private:
  // Namespace, kind and name.
  using Target = std::tuple<std::string, std::string, std::string>;

  workload::Subject SubjectOf(const Object& object) const;
  void Report(const Object& object, const workload::Hazard& hazard);

  const Options& options_;
  std::vector<std::string>* const warnings_;
  std::string name_space_;  // of objects that name none
  std::map<Target, std::int64_t> scaled_to_;
  std::vector<const Object*> objects_;
  std::vector<workload::Outline> outlines_;  // of `objects_`
  std::vector<const Object*> others_;
};

}  // namespace tenure::inject

#endif  // TENURE_INJECT_ADVICE_H_
