// Puts the annotations of the command line on a pod or pod template.
//
// Thread safety: pure functions.
// Invariants: a second pass changes nothing.
#ifndef TENURE_INJECT_ANNOTATE_H_
#define TENURE_INJECT_ANNOTATE_H_

#include <span>
#include <string>

#include "sidecar/manifests/inject/objects.h"
#include "sidecar/manifests/inject/options.h"
#include "sidecar/manifests/workload/annotations.h"
#include "sidecar/support/base/error.h"
#include "sidecar/support/yaml/node.h"

namespace tenure::inject {

// Flags join the manifest's, and replace only those of the same name. Any other
// value replaces the manifest's. An error begins with a path within `pod`.
Result<void> Annotate(std::span<const workload::Annotation> annotations,
                      yaml::Node* pod);

// The flag that gives the workload this annotation, as one word for a shell.
std::string FlagFor(const workload::Annotation& annotation,
                    const Object& object, const Options& options);

}  // namespace tenure::inject

#endif  // TENURE_INJECT_ANNOTATE_H_
