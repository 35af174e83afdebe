// A container's original probes, as its wrapped probes describe them in words
// such as --startup=period=10.
//
// Thread safety: pure functions.
#ifndef TENURE_WORKLOAD_WRAPPED_CHECKS_H_
#define TENURE_WORKLOAD_WRAPPED_CHECKS_H_

#include <cstdint>
#include <string>
#include <vector>

#include "sidecar/support/yaml/node.h"

namespace tenure::workload {

// The words for the startup and the readiness probe; none if it had neither.
std::vector<std::string> ReadinessWords(const yaml::Node& container);

// Both are in seconds, and 0 without such a probe.
std::int64_t LivenessDelay(const yaml::Node& container);
std::int64_t StartupAllowance(const yaml::Node& container);

}  // namespace tenure::workload

#endif  // TENURE_WORKLOAD_WRAPPED_CHECKS_H_
