// Instants of a machine that has slept for three hours since it started.
#ifndef TENURE_TESTS_UNIT_GATE_BOOT_INSTANT_H_
#define TENURE_TESTS_UNIT_GATE_BOOT_INSTANT_H_

#include <chrono>

#include "sidecar/support/base/instant.h"

namespace tenure::exec {

inline Instant At(Duration elapsed) {
  return Instant{std::chrono::hours(3) + elapsed, elapsed};
}

}  // namespace tenure::exec

#endif  // TENURE_TESTS_UNIT_GATE_BOOT_INSTANT_H_
