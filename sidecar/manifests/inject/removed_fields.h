// `kubectl apply` keeps a field that a manifest omits, unless an earlier apply
// set it. It removes a field that the manifest gives as null.
//
// Thread safety: a pure function.
#ifndef TENURE_INJECT_REMOVED_FIELDS_H_
#define TENURE_INJECT_REMOVED_FIELDS_H_

#include "sidecar/support/yaml/node.h"

namespace tenure::inject {

// Adds a null to `after` for each field that only `before` has. Items of lists
// are matched by their names.
void MarkRemovedFields(const yaml::Node& before, yaml::Node* after);

}  // namespace tenure::inject

#endif  // TENURE_INJECT_REMOVED_FIELDS_H_
