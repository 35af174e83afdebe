// The only calls of the operating system's clocks, and the core's random bits.
// Thread safety: any thread.
#ifndef TENURE_OS_CLOCK_H_
#define TENURE_OS_CLOCK_H_

#include "sidecar/support/base/instant.h"

namespace tenure::os {

// CLOCK_BOOTTIME, CLOCK_MONOTONIC_RAW and CLOCK_REALTIME, read one after the
// other: a pause between them makes a holder count more time, never less.
Moment ReadClocks();

// 128 bits from getrandom(2).
Entropy ReadEntropy();

}  // namespace tenure::os

#endif  // TENURE_OS_CLOCK_H_
