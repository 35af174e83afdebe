// Timeouts that are so short that many pods fail after a holder's death. Each
// pod adds the time for which it saw the holder silent (S23), so the number of
// pods follows from the settings.
//
// Thread safety: pure functions.
#ifndef TENURE_WORKLOAD_SHORT_TIMEOUTS_H_
#define TENURE_WORKLOAD_SHORT_TIMEOUTS_H_

#include <optional>
#include <span>
#include <vector>

#include "sidecar/config/sidecar_setup.h"
#include "sidecar/manifests/workload/hazard.h"
#include "sidecar/manifests/workload/process.h"
#include "sidecar/support/yaml/node.h"

namespace tenure::workload {

// Returns nullopt if the manifest does not show them.
std::optional<AuthorityOptions> TimingsOf(const Process& sidecar);

// `pod` may have any shape.
std::vector<Hazard> FindShortTimeouts(std::span<const Process> processes,
                                      const yaml::Node& pod);

}  // namespace tenure::workload

#endif  // TENURE_WORKLOAD_SHORT_TIMEOUTS_H_
