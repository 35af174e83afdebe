// Expresses an injection as Kustomize patches, for tools that cannot run a
// filter.
//
// Thread safety: pure functions.
// Invariants: a patch tests each value that it relies on, so it fails instead
// of overwriting a workload that has changed since.
#ifndef TENURE_INJECT_KUSTOMIZE_H_
#define TENURE_INJECT_KUSTOMIZE_H_

#include <string>
#include <vector>

#include "sidecar/manifests/inject/workload.h"
#include "sidecar/support/yaml/node.h"

namespace tenure::inject {

using yaml::Node;

// Appends the entries of `patches` that turn `before` into `after`. `account`
// is the pod's ServiceAccount if the input has it, or null.
void AppendPatches(const Workload& workload, const Workload* account,
                   Node before, const Node& after, std::vector<Node>* patches);

// The entry of `patches` that deletes every object of this one's kind.
Node DeletionPatch(const Workload& object);

// A kustomization.yaml of kind Component. With `rbac` it refers to rbac.yaml.
std::string KustomizeComponent(std::vector<Node> patches, bool rbac);

// A file for the `transformers` of a kustomization. Unlike a component, it runs
// after that kustomization's own patches, so it notices what they change.
std::string KustomizeTransformers(const std::vector<Node>& patches);

}  // namespace tenure::inject

#endif  // TENURE_INJECT_KUSTOMIZE_H_
