// Computes the times of a lease from the preset, the ride-out and the times
// that were set one by one. Used by sidecar_setup.cc.
//
// Thread safety: pure functions.
#ifndef TENURE_CONFIG_LEASE_TIMES_H_
#define TENURE_CONFIG_LEASE_TIMES_H_

#include <expected>
#include <map>
#include <string>

#include "sidecar/config/settings.h"
#include "sidecar/core/authority/authority_options.h"

namespace tenure::config {

// The settings it reads.
inline constexpr const char* kTimeFlags[] = {"preset",
                                             "ride-out",
                                             "stop-budget",
                                             "lease-duration",
                                             "renew-deadline",
                                             "renew-interval",
                                             "min-renew-interval",
                                             "drift-allowance",
                                             "foreign-contenders"};

// Whether renew deadline and interval keep the part of the lease duration that
// they have in the preset: it was given, and they were not. They keep the
// preset's values if only those fit the other settings.
bool OthersFollowLeaseDuration(const Settings& settings);

// `origins`: where each setting that was given came from, by flag. Impossible
// sets are refused with the arithmetic and those places.
std::expected<LeaseTimes, Problems> ChooseTimes(
    const Settings& settings,
    const std::map<std::string, std::string>& origins);

}  // namespace tenure::config

#endif  // TENURE_CONFIG_LEASE_TIMES_H_
