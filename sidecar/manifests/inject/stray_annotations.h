// Refuses Tenure's annotations where they have no effect, because their
// workload would run unguarded.
//
// Thread safety: pure functions.
#ifndef TENURE_INJECT_STRAY_ANNOTATIONS_H_
#define TENURE_INJECT_STRAY_ANNOTATIONS_H_

#include <set>
#include <span>
#include <string>
#include <utility>

#include "sidecar/manifests/inject/workload.h"
#include "sidecar/manifests/workload/annotations.h"
#include "sidecar/support/base/error.h"
#include "sidecar/support/yaml/node.h"

namespace tenure::inject {

// Refuses keys that resemble an annotation, except in the annotations of
// `pod`. An exact copy of one of those is allowed, since charts often put the
// same annotations on a workload and its pods. If a flag has replaced it, any
// copy is allowed. `pod` may be null. `remedy` ends the message.
Result<void> CheckNoStrayAnnotation(
    const Node& object, const Node* pod, const std::string& remedy,
    std::span<const workload::Annotation> from_flags = {});

// Keys with their values.
using AnnotationSet = std::set<std::pair<std::string, std::string>>;

// For an object without a known pod template. A built-in kind, which then has
// no pods, may have copies of `on_pods`, as Kustomize's commonAnnotations make.
Result<void> CheckOtherKind(const Workload& workload, const Node& object,
                            const AnnotationSet& on_pods);

}  // namespace tenure::inject

#endif  // TENURE_INJECT_STRAY_ANNOTATIONS_H_
