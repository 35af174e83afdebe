// The Roles and RoleBindings that an injected workload needs. They are named
// after the workload, so workloads and releases that share a lease own separate
// objects, and removing a lease from the annotation revokes its permission.
//
// Thread safety: pure functions.
#ifndef TENURE_INJECT_RBAC_H_
#define TENURE_INJECT_RBAC_H_

#include <vector>

#include "sidecar/base/error.h"
#include "sidecar/inject/options.h"
#include "sidecar/inject/request.h"
#include "sidecar/inject/workload.h"
#include "sidecar/yaml/node.h"

namespace tenure::inject {

using yaml::Node;

inline constexpr char kRbacNamePrefix[] = "tenure-inject:";

// `object` is the workload's manifest. An error begins with a field's path.
Result<std::vector<Node>> RbacObjects(const Workload& workload,
                                      const Node& object,
                                      const Request& request,
                                      const Options& options);

}  // namespace tenure::inject

#endif  // TENURE_INJECT_RBAC_H_
