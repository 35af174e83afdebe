#include "sidecar/manifests/inject/workload.h"

#include <algorithm>
#include <cstddef>

#include "sidecar/manifests/workload/kinds.h"
#include "sidecar/support/base/text.h"
#include "sidecar/support/yaml/unicode.h"

namespace tenure::inject {
namespace {

std::string GroupOf(std::string_view api_version) {
  const std::size_t slash = api_version.find('/');
  return slash == std::string::npos ? ""
                                    : std::string(api_version.substr(0, slash));
}

// Longer than any valid name, and short enough to copy for each item of a list.
std::string BoundedText(const Node& object, std::string_view path) {
  return yaml::ValidUtf8(object.TextAt(path).substr(0, 512));
}

}  // namespace

std::string Workload::Group() const { return GroupOf(api_version); }

std::string Workload::Title() const { return OneLine(kind + "/" + name, 200); }

std::string Workload::Selector() const {
  std::string selector = kind;
  std::ranges::transform(selector, selector.begin(), LowerCase);
  return OneLine(selector + "/" + name, 400);
}

bool Workload::Matches(std::string_view selector) const {
  if (std::ranges::count(selector, '/') == 2 &&
      TakeUntil(&selector, "/") != name_space) {
    return false;
  }
  const std::string_view wanted = TakeUntil(&selector, "/");
  return selector == name &&
         std::ranges::equal(wanted, kind, {}, LowerCase, LowerCase);
}

Workload DescribeObject(const Node& object, const Workload* list,
                        const Options& options) {
  Workload workload;
  workload.api_version = BoundedText(object, "apiVersion");
  workload.kind = BoundedText(object, "kind");
  if (list != nullptr && workload.api_version.empty() &&
      workload.kind.empty()) {
    workload.api_version = list->api_version;
    workload.kind = list->kind;
    if (workload.kind.ends_with("List")) {
      workload.kind.resize(workload.kind.size() - 4);
    }
  }
  workload.name = BoundedText(object, "metadata.name");
  if (workload.name.empty()) {
    workload.name = BoundedText(object, "metadata.generateName");
  }
  workload.name_space = BoundedText(object, "metadata.namespace");
  if (const auto custom = options.template_paths.find(workload.kind);
      custom != options.template_paths.end()) {
    workload.template_path = custom->second;
  }
  const workload::Kind* known = workload::FindKind(workload.kind);
  if (known != nullptr && !known->custom &&
      workload.Group() == GroupOf(known->api_version)) {
    workload.template_path = known->template_path;
  }
  return workload;
}

}  // namespace tenure::inject
