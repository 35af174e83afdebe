// The two durations that keep holders apart. If each clock's rate is within rho
// of true time, ValidFor lasts at most D of true time, and TakeOverWait at
// least D.
//
// Thread safety: pure functions.
#ifndef TENURE_AUTHORITY_KERNEL_TIMING_H_
#define TENURE_AUTHORITY_KERNEL_TIMING_H_

#include <cstdint>

#include "sidecar/core/authority/authority_options.h"
#include "sidecar/support/base/instant.h"

namespace tenure {

// How long a term lasts after its last acknowledged write was sent: D(1-rho).
// Beside client-go, which cuts times to whole seconds and allows for no drift,
// it is (D-1s)(1-rho)/(1+rho).
Duration ValidFor(const LeaseTimes& times);

// How long a Lease with a duration of `seconds` must stay unchanged before a
// contender may take it: seconds x (1+rho) (S9).
Duration TakeOverWait(std::int32_t seconds, std::int32_t drift_ppm);

}  // namespace tenure

#endif  // TENURE_AUTHORITY_KERNEL_TIMING_H_
