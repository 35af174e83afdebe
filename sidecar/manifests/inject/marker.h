// The marker: a document of a kind that no API server knows. Helm refuses a
// chart that has it before it changes anything, unless injection removes it.
//
// Thread safety: pure functions.
#ifndef TENURE_INJECT_MARKER_H_
#define TENURE_INJECT_MARKER_H_

#include <span>

#include "sidecar/manifests/inject/objects.h"
#include "sidecar/manifests/inject/workload.h"

namespace tenure::inject {

inline constexpr char kMarkerDocument[] =
    "{apiVersion: tenure.dev/v1, kind: NeedsTenureInject, metadata: {name: "
    "pass-the-post-renderer}}";

bool IsMarker(const Workload& object);

// Takes the markers out of their documents, which invalidates every Object
// within a list. A document that was only a marker is written as nothing.
void RemoveMarkers(std::span<const Object* const> markers);

}  // namespace tenure::inject

#endif  // TENURE_INJECT_MARKER_H_
