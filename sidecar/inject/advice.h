// Warnings about workloads that can be injected but may not behave as intended.
//
// Thread safety: pure functions.
#ifndef TENURE_INJECT_ADVICE_H_
#define TENURE_INJECT_ADVICE_H_

#include <string>
#include <vector>

#include "sidecar/inject/options.h"
#include "sidecar/inject/rbac.h"
#include "sidecar/inject/workload.h"
#include "sidecar/workload/request.h"
#include "sidecar/yaml/node.h"

namespace tenure::inject {

using yaml::Node;

// `object` is the workload's manifest, before injection. Each warning begins
// with the path of a field within its pod template.
std::vector<std::string> AdviceFor(const Workload& workload, const Node& object,
                                   const workload::PodRequest& request,
                                   const Permissions& permissions,
                                   const Options& options);

}  // namespace tenure::inject

#endif  // TENURE_INJECT_ADVICE_H_
