// Describes who keeps a caller from a record, for replies and the log.
//
// Thread safety: one thread at a time.
#ifndef TENURE_GROUP_GRANTS_BLOCKER_H_
#define TENURE_GROUP_GRANTS_BLOCKER_H_

#include <optional>

#include "sidecar/core/group/grants/grants.h"

namespace tenure::group {

Blocker BlockerOf(const Entry& entry, const View& view, const Context& context);

// Nothing if the record for which `grant` waits is not known to be busy.
std::optional<Blocker> BlockerOf(const Grant& grant, const Grants& grants);

}  // namespace tenure::group

#endif  // TENURE_GROUP_GRANTS_BLOCKER_H_
