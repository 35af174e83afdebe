// What keeps a manifest harmless if it is deployed without injection.
//
// Thread safety: pure functions.
#ifndef TENURE_INJECT_GATE_H_
#define TENURE_INJECT_GATE_H_

#include <optional>
#include <string>

#include "sidecar/manifests/inject/objects.h"
#include "sidecar/manifests/workload/hazard.h"
#include "sidecar/manifests/workload/subject.h"

namespace tenure::inject {

// Whether the workload `input`, which has become `subject`, asks for Tenure
// without having it. One that flags annotate is a plain workload without them.
bool ReliesOnInjection(const Object& object, const Node& input,
                       const workload::Subject& subject);

// For a workload that relies on injection, in an input without the marker. The
// fields are paths within the pod.
std::optional<workload::Hazard> FindMissingGate(const Node& input,
                                                const Node& pod);
// The same, for a Service that injection would point at the holder.
workload::Hazard MissingSelector(const std::string& service);

// Whether Helm's labels are on the object. It then needs the marker, which
// protects its Services too.
bool HasHelmLabels(const Node& object);

}  // namespace tenure::inject

#endif  // TENURE_INJECT_GATE_H_
