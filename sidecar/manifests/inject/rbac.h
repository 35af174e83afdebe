// The Roles and RoleBindings that an injected workload needs. They are named
// after the workload, so workloads and releases that share a lease own separate
// objects, and removing a lease from the annotation revokes its permission.
//
// Thread safety: pure functions.
#ifndef TENURE_INJECT_RBAC_H_
#define TENURE_INJECT_RBAC_H_

#include <map>
#include <set>
#include <string>
#include <vector>

#include "sidecar/manifests/inject/options.h"
#include "sidecar/manifests/inject/workload.h"
#include "sidecar/manifests/workload/request.h"
#include "sidecar/support/base/error.h"
#include "sidecar/support/yaml/node.h"

namespace tenure::inject {

using yaml::Node;

inline constexpr char kRbacNamePrefix[] = "tenure-inject:";

// The needs of all processes of a pod. The namespace "" is the pod's own.
struct Permissions {
  std::map<std::string, std::set<std::string>> leases;  // by namespace
  std::set<std::string> groups;  // the namespaces in which it uses one
  bool label_pod = false;
};

// The name of the pod's service account.
std::string AccountOf(const Node& pod);

// The metadata of an object that the workload `object` needs before its pods
// start. With `keep`, it stays after the workload is uninstalled.
Node MetadataBeside(const Node& object, const std::string& name,
                    const std::string& name_space, bool keep = false);

// Errors: a flag that the Role depends on has $(NAME), unless there is to be no
// Role. An error begins with the path of a field within the pod.
Result<Permissions> RequiredPermissions(const workload::PodRequest& request,
                                        Rbac rbac);

// `object` is the workload's manifest. An error begins with a field's path.
Result<std::vector<Node>> RbacObjects(const Workload& workload,
                                      const Node& object,
                                      const workload::PodRequest& request,
                                      const Permissions& permissions,
                                      const Options& options);

}  // namespace tenure::inject

#endif  // TENURE_INJECT_RBAC_H_
