// HazardReview: refuses or warns of the hazards in the injected workloads.
//
// Thread safety: one thread.
#ifndef TENURE_INJECT_HAZARD_REVIEW_H_
#define TENURE_INJECT_HAZARD_REVIEW_H_

#include <cstddef>
#include <cstdint>
#include <map>
#include <set>
#include <span>
#include <string>
#include <tuple>
#include <vector>

#include "sidecar/base/error.h"
#include "sidecar/inject/objects.h"
#include "sidecar/inject/options.h"
#include "sidecar/inject/rbac.h"
#include "sidecar/workload/hazard.h"
#include "sidecar/workload/neighbors.h"
#include "sidecar/workload/subject.h"

namespace tenure::inject {

// Reports each hazard that is not accepted. The objects must outlive it.
class HazardReview {
 public:
  HazardReview(const Options& options, std::span<const Object> input,
               std::vector<std::string>* warnings);

  // Without its processes. REQUIRES: the object has a pod template.
  workload::Subject SubjectOf(const Object& object) const;
  // Of the workloads that were added.
  std::vector<const workload::Outline*> Outlines() const;

  // REQUIRES: the workload has just been injected, and was `input` before.
  void AddWorkload(const Object& object, const Node& input,
                   const Permissions& permissions);
  // For a workload without Tenure, which may share a Service or a budget.
  void AddPlainWorkload(const Object& object);
  // For an object without pods.
  void AddOther(const Object& object);
  // Adds the hazards that involve several objects. The error has a line for
  // each refusal, and one for each workload that says how to accept them.
  Result<void> Finish();

 private:
  // Namespace, kind and name.
  using Target = std::tuple<std::string, std::string, std::string>;

  bool LacksGate(const Object& object, const Node& input,
                 const workload::Subject& subject) const;
  std::vector<workload::Hazard> FindRoleHazards(
      const Object& object, const Node& pod,
      const Permissions& permissions) const;
  std::vector<workload::Hazard> FindClaimHazards(
      const Object& object, const workload::Subject& subject) const;
  // `index` is that of the workload in `objects_`.
  void Report(std::size_t index, workload::Hazard hazard);
  std::string HowToAccept(std::size_t index) const;

  const Options& options_;
  std::vector<std::string>* const warnings_;
  std::string name_space_;  // of objects that name none
  std::map<Target, std::int64_t> scaled_to_;
  std::set<Target>
      stated_tokens_;  // accounts with automountServiceAccountToken
  std::set<Target> single_node_claims_;
  bool has_marker_ = false;
  std::vector<const Object*> objects_;
  std::vector<workload::Outline> outlines_;  // of `objects_`
  std::vector<const Object*> others_;
  std::map<std::size_t, std::vector<workload::Hazard>> refusals_;  // by index
};

}  // namespace tenure::inject

#endif  // TENURE_INJECT_HAZARD_REVIEW_H_
