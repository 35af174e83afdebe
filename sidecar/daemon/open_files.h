// How the process's file descriptors are shared, so that no crowd of readers
// leaves the renewals without one (S13).
//
// Thread safety: ShareOf is pure; the others before other threads start.
#ifndef TENURE_DAEMON_OPEN_FILES_H_
#define TENURE_DAEMON_OPEN_FILES_H_

#include <cstddef>
#include <cstdint>

#include "sidecar/support/base/error.h"

namespace tenure::daemon {

// The connections that the local server wants, unless a caller asks for `more`.
inline constexpr std::int64_t kMostLocal = 5 * 256;

// How many connections the local server may have, on all its listeners, of
// `limit` descriptors, `open` of which are taken. Error: kUnavailable where
// they are too few to hold a lease and to answer the probes.
Result<std::int64_t> ShareOf(std::int64_t limit, std::int64_t open,
                             std::size_t leases, std::int64_t more = 0);

// Raises the soft limit as far as it is needed and the hard one allows, then
// ShareOf what there is.
Result<std::int64_t> ShareOpenFiles(std::size_t leases, std::int64_t more = 0);

// Whether `wanted` more can be opened now. Error: kUnavailable.
Result<void> CheckFreeFiles(int wanted);

}  // namespace tenure::daemon

#endif  // TENURE_DAEMON_OPEN_FILES_H_
