// Refusal: the causes for which an input is refused, over all passes.
//
// Thread safety: one thread.
#ifndef TENURE_INJECT_REFUSAL_H_
#define TENURE_INJECT_REFUSAL_H_

#include <cstddef>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "sidecar/manifests/inject/assumptions.h"
#include "sidecar/manifests/inject/objects.h"
#include "sidecar/manifests/inject/options.h"
#include "sidecar/manifests/workload/hazard.h"
#include "sidecar/manifests/workload/neighbors.h"

namespace tenure::inject {

class Refusal {
 public:
  explicit Refusal(const Options& options) : options_(options) {}

  // `error` begins with the path of a field within the object.
  void AddError(const Object& object, const std::string& error);
  // For a cause with one remedy for the whole input.
  void AddOnce(const Object& object, const std::string& error);
  void AddHazard(const Object& object, const workload::Outline& outline,
                 const workload::Hazard& hazard);

  bool empty() const { return causes_.empty(); }
  const Assumptions& assumptions() const { return assumptions_; }
  // A line for each cause, and for each workload with hazards the line that
  // accepts them.
  std::string Text() const;

 private:
  struct Causes {
    std::string place;
    std::vector<std::string> lines;
    std::string annotations_field;
    std::set<std::string> to_accept;
  };

  Causes& Add(const Object& object, std::string line);
  // The flag that follows the remedy, if flags annotate the workload.
  std::string AsFlag(const Object& object,
                     const std::optional<workload::Annotation>& remedy) const;

  const Options& options_;
  std::map<std::size_t, Causes> causes_;  // by the object's index
  bool added_once_ = false;
  Assumptions assumptions_;
};

}  // namespace tenure::inject

#endif  // TENURE_INJECT_REFUSAL_H_
