// Options: what the command line of `tenure inject` decides.
#ifndef TENURE_INJECT_OPTIONS_H_
#define TENURE_INJECT_OPTIONS_H_

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <vector>

namespace tenure::inject {

enum class Rbac : std::uint8_t {
  kMinimal,  // only permissions that a namespace's administrator can grant
  kFull,     // those that the charts grant
  kNone,
};

enum class OutputKind : std::uint8_t {
  kManifests,
  kKustomize,
  kTransformer,
  kRbac,
};

struct Options {
  // If empty, an existing sidecar keeps its own.
  std::string image;
  std::string pull_policy;
  std::vector<std::string> pull_secrets;
  Rbac rbac = Rbac::kMinimal;
  OutputKind output = OutputKind::kManifests;
  std::string name_space;  // of workloads that name none

  // Annotations without their prefix, for the selected workloads. A selector is
  // KIND/NAME or NAMESPACE/KIND/NAME.
  std::map<std::string, std::string> annotations;
  std::vector<std::string> selected;
  // Annotations for single workloads, by selector. They override the others.
  std::map<std::string, std::map<std::string, std::string>> own_annotations;
  // The selectors of the workloads that get a service account of their own.
  std::vector<std::string> own_accounts;
  std::vector<std::string> skipped;
  // Hazards, for the selected workloads; without any, for all that are
  // injected.
  std::set<std::string> accepted;
  // Of the selected workloads. With 0, they are only injected.
  std::int64_t replicas = 0;
  // The path of the pod template in custom resources, by kind.
  std::map<std::string, std::string> template_paths;
};

}  // namespace tenure::inject

#endif  // TENURE_INJECT_OPTIONS_H_
