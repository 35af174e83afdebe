// The terms of a `tenure exec` and of those around it, read from the variables
// that they set.
//
// Thread safety: pure functions.
#ifndef TENURE_FENCE_HELD_TERMS_H_
#define TENURE_FENCE_HELD_TERMS_H_

#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "sidecar/config/load_settings.h"
#include "sidecar/exec/fence/term.h"
#include "sidecar/support/base/error.h"

namespace tenure::fence {

// Includes the other leases of --lease a,b.
std::vector<Term> HeldLeases(const config::Environment& environment);

// The shard and the locks, by their names in a fence.
std::vector<Term> HeldGrants(const config::Environment& environment);

// REQUIRES: the variables are those of one exec, with one lease or key.
std::string NameOfOnlyTerm(const config::Environment& environment);

// The term whose account the command gets. A lease comes before a key, so that
// installing a key does not stop a job that nests a fenced lease in it. It asks
// about no key then. `name_space` is that of the leases.
Result<std::optional<Term>> FindTermWithAccounts(
    const config::Environment& environment, const std::string& name_space,
    const std::function<Result<bool>(const Term&)>& has_accounts);

// For messages: "--lease billing", or "--group shop --lock billing".
std::string FenceFlagsOf(std::string_view name);

}  // namespace tenure::fence

#endif  // TENURE_FENCE_HELD_TERMS_H_
