// Who holds a lease, and who is to be expected to, in the words that the local
// surface, `exec` and every verb use for it.
//
// Thread safety: pure functions.
#ifndef TENURE_STATUS_HOLDER_TEXT_H_
#define TENURE_STATUS_HOLDER_TEXT_H_

#include <cstdint>
#include <string>

#include "sidecar/core/status/lease_status.h"
#include "sidecar/support/base/instant.h"

namespace tenure::status {

// Returns "pod-a" for the holder "pod-a_UID_RANDOM". Returns the full identity
// if the holder is another process with the same pod name as `identity`.
std::string HolderName(const std::string& holder, const std::string& identity);
// "pod-a, generation 42"; without a generation that is not known.
std::string HolderAndGeneration(const std::string& holder,
                                const std::string& identity,
                                std::int64_t generation);

// "free after 16 s at the latest", of a lease whose holder died or has just
// gone.
std::string FreeAfter(Duration take_over);

// "no answer from the API server for 58 s"; empty while it answers.
std::string ServerSilence(const LeaseStatus& status);

// Of a standby: "held by pod-a, generation 42", "last seen held by ...".
std::string HolderText(const LeaseStatus& status);

// All that keeps this sidecar from the lease, in one line; may be empty.
std::string WhyNotHeld(const LeaseStatus& status);

}  // namespace tenure::status

#endif  // TENURE_STATUS_HOLDER_TEXT_H_
