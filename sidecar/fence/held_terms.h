// The terms of a `tenure exec` and of those around it, read from the variables
// that they set.
//
// Thread safety: pure functions.
#ifndef TENURE_FENCE_HELD_TERMS_H_
#define TENURE_FENCE_HELD_TERMS_H_

#include <vector>

#include "sidecar/config/load_settings.h"
#include "sidecar/fence/term.h"

namespace tenure::fence {

// Includes the other leases of --lease a,b.
std::vector<Term> HeldLeases(const config::Environment& environment);

// The shard and the locks, by their names in the PostgreSQL fence.
std::vector<Term> HeldGrants(const config::Environment& environment);

}  // namespace tenure::fence

#endif  // TENURE_FENCE_HELD_TERMS_H_
