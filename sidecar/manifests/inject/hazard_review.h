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
#include <utility>
#include <vector>

#include "sidecar/manifests/inject/accounts.h"
#include "sidecar/manifests/inject/objects.h"
#include "sidecar/manifests/inject/options.h"
#include "sidecar/manifests/inject/rbac.h"
#include "sidecar/manifests/inject/refusal.h"
#include "sidecar/manifests/workload/hazard.h"
#include "sidecar/manifests/workload/neighbors.h"
#include "sidecar/manifests/workload/subject.h"

namespace tenure::inject {

// Reports each hazard that is not accepted. The objects must outlive it.
class HazardReview {
 public:
  HazardReview(const Options& options, std::span<const Object> input,
               Accounts* accounts, Refusal* refusal);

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
  // For a Service that gets the holder's label of the workload with this index.
  void AddLabelledService(std::size_t index, const Object& service);
  // Adds the hazards that involve several objects, and all that are refused to
  // the refusal. Returns the others.
  std::vector<std::string> Finish();

 private:
  // Namespace, kind and name.
  using Target = std::tuple<std::string, std::string, std::string>;

  std::vector<workload::Hazard> FindClaimHazards(
      const Object& object, const workload::Subject& subject) const;
  // `index` is that of the workload in `objects_`.
  void Report(std::size_t index, workload::Hazard hazard);

  const Options& options_;
  Accounts* const accounts_;
  Refusal* const refusal_;
  std::string name_space_;  // of objects that name none
  std::map<Target, std::int64_t> scaled_to_;
  std::set<Target> single_node_claims_;
  bool has_marker_ = false;
  std::vector<const Object*> objects_;
  std::vector<workload::Outline> outlines_;  // of `objects_`
  std::vector<const Object*> others_;
  // By the index in `objects_`.
  std::map<std::size_t, Permissions> roles_;
  std::set<std::size_t> protected_by_gate_;
  std::vector<std::pair<std::size_t, workload::Hazard>> found_;
};

}  // namespace tenure::inject

#endif  // TENURE_INJECT_HAZARD_REVIEW_H_
