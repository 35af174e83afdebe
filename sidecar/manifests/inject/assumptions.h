// Assumptions: the remedies that a refused input is taken to have followed, so
// that another pass finds the causes which those remedies would reveal.
//
// Thread safety: one thread.
// Invariants: each comes with a cause of refusal, so none reaches an output.
#ifndef TENURE_INJECT_ASSUMPTIONS_H_
#define TENURE_INJECT_ASSUMPTIONS_H_

#include <cstddef>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "sidecar/manifests/inject/objects.h"
#include "sidecar/manifests/workload/annotations.h"

namespace tenure::inject {

class Assumptions {
 public:
  void Add(const Object& object, workload::Annotation annotation);
  // Assumes the repair of the field that an error begins with, if that repair
  // is evident. Returns it if it has placeholders for the user to fill in.
  std::optional<workload::Annotation> Repair(const Object& object,
                                             std::string_view error);
  // REQUIRES: the object has a pod template.
  void ApplyTo(const Object& object) const;

  std::size_t count() const { return count_; }

 private:
  struct Edit {
    std::string removed;  // the key of a misspelt annotation
    workload::Annotation added;

    friend bool operator==(const Edit&, const Edit&) = default;
  };

  void AddEdit(const Object& object, Edit edit);
  void RepairAnnotation(const Object& object, const Node& pod,
                        const std::string& key);

  std::map<std::size_t, std::vector<Edit>> edits_;  // by the object's index
  std::size_t count_ = 0;
};

}  // namespace tenure::inject

#endif  // TENURE_INJECT_ASSUMPTIONS_H_
