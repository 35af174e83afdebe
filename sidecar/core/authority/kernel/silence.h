// Silence: for how long a holder has been seen not to renew. A sidecar that
// stops before it can prove a holder dead stores this as a note, and later
// sidecars count on from there (S23).
//
// A note says that one state of the holder had lasted for so long before the
// note was sent. Its reader adds only the time since it received the note, so
// the two intervals cannot overlap, and no clocks are compared. The stored
// length is a lower bound in true time: the writer takes off its allowance for
// drift, and the reader adds its own.
//
// Thread safety: values and pure functions.
#ifndef TENURE_AUTHORITY_KERNEL_SILENCE_H_
#define TENURE_AUTHORITY_KERNEL_SILENCE_H_

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "sidecar/support/base/instant.h"

namespace tenure {

struct Silence {
  std::string state;   // a hash of what has not changed
  Duration length{0};  // by this process's clock
};

// "STATE MILLISECONDS", rounded down.
std::string SilenceText(const Silence& silence, std::int32_t drift_ppm);
// Returns nullopt for any other text.
std::optional<Silence> ReadSilence(std::string_view text,
                                   std::int32_t drift_ppm);

// For how long, in all, a sidecar observes an overdue holder before it exits.
// Otherwise pods that only try for a lease would add next to nothing.
Duration LeastObservation(Duration drain_timeout);

}  // namespace tenure

#endif  // TENURE_AUTHORITY_KERNEL_SILENCE_H_
