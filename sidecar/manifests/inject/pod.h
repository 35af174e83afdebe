// Puts the sidecar into a pod, and `tenure exec` before its commands.
//
// Thread safety: pure functions.
// Invariants: injecting the result again changes nothing.
#ifndef TENURE_INJECT_POD_H_
#define TENURE_INJECT_POD_H_

#include <string>
#include <vector>

#include "sidecar/manifests/inject/options.h"
#include "sidecar/manifests/workload/request.h"
#include "sidecar/support/base/error.h"
#include "sidecar/support/yaml/node.h"

namespace tenure::inject {

using yaml::Node;

struct PodInjection {
  const workload::PodRequest& request;
  const Options& options;
  bool job;  // the pod belongs to a Job
};

// Whether the sidecar has an image. An error begins with a path within `pod`.
Result<void> CheckImage(const PodInjection& injection, const Node& pod);

// REQUIRES: the request was read from `pod`. Errors and warnings begin with the
// path of a field within `pod`. After an error, `pod` must be discarded.
Result<void> InjectPod(const PodInjection& injection, Node* pod,
                       std::vector<std::string>* warnings);

}  // namespace tenure::inject

#endif  // TENURE_INJECT_POD_H_
