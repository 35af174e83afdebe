// Several leases for one command: an exec for each, one inside the other, from
// the first in sorted order to the last. Whoever wants the same leases takes
// them in the same order, so nobody holds what another waits for while waiting
// for what that one holds. Losing any of them ends the command: each exec kills
// all that is below it.
//
// Thread safety: pure functions.
#ifndef TENURE_STEPS_NESTED_EXEC_H_
#define TENURE_STEPS_NESTED_EXEC_H_

#include <cstddef>
#include <string>
#include <vector>

#include "sidecar/config/flag_parser.h"

namespace tenure::steps {

// What the exec of the lease before `leases` runs: `program` with the same
// flags for `leases`, then `command`. With `flag` "lock", they are locks.
std::vector<std::string> NestedCommand(const std::string& program,
                                       const config::ParsedFlags& flags,
                                       const std::vector<std::string>& leases,
                                       const std::vector<std::string>& command,
                                       const std::string& flag = "lease");

// Which of those words gives its timeout; 0: none.
std::size_t TimeoutWord(const std::vector<std::string>& nested);

}  // namespace tenure::steps

#endif  // TENURE_STEPS_NESTED_EXEC_H_
