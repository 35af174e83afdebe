#include "sidecar/core/authority/kernel/silence.h"

#include <algorithm>
#include <chrono>
#include <limits>

#include "sidecar/support/base/text.h"

namespace tenure {
namespace {

// Two such observations cover the default lease duration.
constexpr Duration kUsualObservation = std::chrono::seconds(8);
constexpr Duration kTimeToStoreSilence = std::chrono::seconds(2);

// A true millisecond, on the fastest clock that is allowed.
Duration LongestMillisecond(std::int32_t drift_ppm) {
  return std::chrono::milliseconds(1) + std::chrono::nanoseconds(drift_ppm);
}

}  // namespace

std::string SilenceText(const Silence& silence, std::int32_t drift_ppm) {
  return silence.state + " " +
         std::to_string(std::min<std::int64_t>(
             silence.length / LongestMillisecond(drift_ppm),
             std::numeric_limits<std::uint32_t>::max()));
}

std::optional<Silence> ReadSilence(std::string_view text,
                                   std::int32_t drift_ppm) {
  const std::string_view state = TakeUntil(&text, " ");
  const auto count = ReadNumber<std::uint32_t>(text);
  if (state.empty() || !count) return std::nullopt;
  return Silence{std::string(state), LongestMillisecond(drift_ppm) * *count};
}

Duration LeastObservation(Duration drain_timeout) {
  if (drain_timeout == Duration{0}) return kUsualObservation;  // no limit
  return std::clamp(drain_timeout - kTimeToStoreSilence, Duration{0},
                    kUsualObservation);
}

}  // namespace tenure
