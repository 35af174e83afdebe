// Puts the annotations of the command line on a pod or pod template.
//
// Thread safety: pure functions.
// Invariants: a second pass changes nothing.
#ifndef TENURE_INJECT_ANNOTATE_H_
#define TENURE_INJECT_ANNOTATE_H_

#include "sidecar/base/error.h"
#include "sidecar/inject/options.h"
#include "sidecar/yaml/node.h"

namespace tenure::inject {

// Flags join the manifest's, and replace only those of the same name. Any other
// value replaces the manifest's. An error begins with a path within `pod`.
Result<void> Annotate(const Options& options, yaml::Node* pod);

}  // namespace tenure::inject

#endif  // TENURE_INJECT_ANNOTATE_H_
