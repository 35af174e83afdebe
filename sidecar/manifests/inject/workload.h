// Workload: an object of the input, and where its pod template is.
//
// Thread safety: values and pure functions.
#ifndef TENURE_INJECT_WORKLOAD_H_
#define TENURE_INJECT_WORKLOAD_H_

#include <optional>
#include <string>
#include <string_view>

#include "sidecar/manifests/inject/options.h"
#include "sidecar/support/yaml/node.h"

namespace tenure::inject {

using yaml::Node;

struct Workload {
  std::string api_version;
  std::string kind;
  std::string name;  // or the generateName
  std::string name_space;
  // "" for a Pod. Nothing if the object is of no known workload kind.
  std::optional<std::string> template_path;

  std::string Group() const;
  // "Deployment/web", for messages.
  std::string Title() const;
  // "deployment/web", for flags.
  std::string Selector() const;
  // `selector` is KIND/NAME or NAMESPACE/KIND/NAME; the kind in any case.
  bool Matches(std::string_view selector) const;
};

// The items of a list such as a DeploymentList may omit their kind; `list` is
// that list, or null.
Workload DescribeObject(const Node& object, const Workload* list,
                        const Options& options);

}  // namespace tenure::inject

#endif  // TENURE_INJECT_WORKLOAD_H_
