// Needs: the objects for which a process needs RBAC permissions. PermissionRule
// in pod_parts.h has the verbs.
//
// Thread safety: values and pure functions.
// Invariants: every name is valid, so it is safe in a command for a shell.
#ifndef TENURE_WORKLOAD_NEEDS_H_
#define TENURE_WORKLOAD_NEEDS_H_

#include <cstdint>
#include <string>
#include <vector>

#include "sidecar/manifests/workload/process.h"

namespace tenure::workload {

struct Needs {
  std::string name_space;           // "": the pod's own
  std::vector<std::string> leases;  // with each slot
  bool uses_group = false;
  std::string group;  // "" if its name is not known
  bool label_pod = false;
  std::int64_t min_generation = 0;
  // Why there may be other needs; empty if these are all.
  std::string incomplete;
};

// REQUIRES: process.NeedsPermissions().
Needs NeedsOf(const Process& process);

}  // namespace tenure::workload

#endif  // TENURE_WORKLOAD_NEEDS_H_
