// The containers, volumes, mounts and variables that injection adds, and the
// RBAC rules that they need. pod_parts.yaml defines them, also for the charts.
//
// Thread safety: pure functions. The first call parses the definitions.
#ifndef TENURE_WORKLOAD_POD_PARTS_H_
#define TENURE_WORKLOAD_POD_PARTS_H_

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "sidecar/manifests/workload/request.h"
#include "sidecar/support/yaml/node.h"

namespace tenure::workload {

struct SidecarImage {
  std::string reference;
  std::string pull_policy;
};

Node SidecarContainer(const PodRequest& request, const SidecarImage& image,
                      std::int64_t grace_seconds);
// Copies the program to where the application's containers find it.
Node InstallerContainer(const PodRequest& request, const SidecarImage& image);

// By name. REQUIRES: it is defined.
const Node& InjectedVolume(std::string_view name);
const Node& InjectedMount(std::string_view name);
const Node& InjectedVariable(std::string_view name);

// An item of a container's `env`.
Node Variable(const std::string& name, const std::string& value);

// A startup probe that passes in any guarded container that is still running.
const Node& RunningProbe();

// The preStop hook of the sidecar of a Job that asks.
const Node& StopHook();

// Maps the name of a pod annotation to the items that its list needs.
const Node& InjectedAnnotations();

// A rule of a Role, limited to `names` if there are any. REQUIRES: `purpose` is
// a key under `permissions`.
Node PermissionRule(std::string_view purpose,
                    const std::vector<std::string>& names = {});
std::vector<std::string> PermissionVerbs(std::string_view purpose);

}  // namespace tenure::workload

#endif  // TENURE_WORKLOAD_POD_PARTS_H_
