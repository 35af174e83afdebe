// The fields of a pod that injection reads or changes.
//
// Thread safety: pure functions.
#ifndef TENURE_WORKLOAD_POD_FIELDS_H_
#define TENURE_WORKLOAD_POD_FIELDS_H_

#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "sidecar/support/base/error.h"
#include "sidecar/support/yaml/node.h"

namespace tenure::workload {

using yaml::Node;

// Checks the types of those fields in a pod or pod template, so that later
// steps can rely on them. An error begins with the field's path.
Result<void> CheckPodFields(const Node& pod);

struct ContainerAt {
  const Node* container;
  std::string path;  // such as spec.containers[0]
};
// The init containers, then the others. `pod` may have any shape.
std::vector<ContainerAt> ContainersOf(const Node& pod);

bool IsNativeSidecar(const Node& container);

// Whether the container has the name of one that injection adds.
bool HasReservedName(const Node& container);

// Refuses a mount point inside a read-only volume that injection mounts,
// because the container runtime cannot create it there.
Result<void> CheckMountPoints(const Node& pod,
                              const std::set<std::string>& controllers);

// Whether the container's command, or the probe's, begins with /tenure/tenure.
bool RunsTenure(const Node& node, std::string_view command_path);

// Whether the pod has the init container that provides /tenure/tenure.
bool HasInstaller(const Node& pod);

// The container's `command` and `args`, from /tenure/tenure exec on. A webhook
// may put a launcher before an injected command. Empty if there are no such
// words.
std::vector<std::string> WordsBehindLauncher(const Node& container);

// "" if the object or pod template has no such annotation.
std::string_view AnnotationOf(const Node& object, std::string_view key);

bool IsTrue(const Node& node, std::string_view path);

// Whether the pod's spec has the scheduling gate tenure.dev/inject.
bool HasGate(const Node& spec);

inline constexpr char kGate[] = "tenure.dev/inject";
inline constexpr char kProgram[] = "/tenure/tenure";

}  // namespace tenure::workload

#endif  // TENURE_WORKLOAD_POD_FIELDS_H_
