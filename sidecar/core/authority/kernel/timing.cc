#include "sidecar/core/authority/kernel/timing.h"

#include <chrono>

#include "sidecar/core/authority/canary.h"

namespace tenure {
namespace {

using std::chrono::seconds;

constexpr std::int64_t kMillion = 1'000'000;

// Exact, and without overflow for any number of seconds in a record.
Duration Stretched(seconds value, std::int64_t ppm) {
  return std::chrono::microseconds(value.count() * (kMillion + ppm));
}

}  // namespace

Duration ValidFor(const LeaseTimes& times) {
  const seconds full(times.lease_duration_seconds);
  if (!times.foreign_contenders) return Stretched(full, -times.drift_ppm);
  const Duration cut = Stretched(full - seconds(1), -times.drift_ppm);
  return Duration(cut.count() / (kMillion + times.drift_ppm) * kMillion);
}

Duration TakeOverWait(std::int32_t seconds_good, std::int32_t drift_ppm) {
  if (CANARY(kIgnoresDrift)) return seconds(seconds_good);
  return Stretched(seconds(seconds_good), drift_ppm);
}

}  // namespace tenure
