// The containers, volumes, mounts and variables that injection adds. They equal
// those of charts/tenure-lib; tests/charts/test_equivalence.py compares them.
//
// Thread safety: values and pure functions.
#ifndef TENURE_INJECT_POD_PARTS_H_
#define TENURE_INJECT_POD_PARTS_H_

#include <cstdint>
#include <string>
#include <string_view>

#include "sidecar/inject/request.h"
#include "sidecar/yaml/node.h"

namespace tenure::inject {

using yaml::Node;

struct SidecarImage {
  std::string reference;
  std::string pull_policy;
};

// Parses its definitions when it is constructed, so only `tenure inject` pays.
class PodParts {
 public:
  PodParts();

  Node Sidecar(const Request& request, const SidecarImage& image,
               std::int64_t grace_seconds) const;
  // Copies the program to where the application's containers find it.
  Node Installer(const Request& request, const SidecarImage& image) const;

  // By name. REQUIRES: it is defined.
  const Node& Volume(std::string_view name) const;
  const Node& Mount(std::string_view name) const;
  const Node& Variable(std::string_view name) const;

 private:
  Node Container(std::string_view name, const Request& request,
                 const SidecarImage& image) const;
  const Node& Part(std::string_view list, std::string_view name) const;

  Node parts_;
};

}  // namespace tenure::inject

#endif  // TENURE_INJECT_POD_PARTS_H_
