// Keeps a Lease of runs small, because every run rewrites it and etcd keeps
// each version for minutes.
//
// A success first has a row, then only a digest, and is finally forgotten. One
// rule picks the success for each of the two steps:
//
//   1. The newest are spared.
//   2. Of the others, the oldest goes that is not the last success of its job.
//      A job is a key and a prefix of ids.
//   3. If there is none, the oldest of the most frequent prefix of keys goes.
//
// The order is that of recording, so no clock takes part. Failures and lost
// attempts have room of their own, and never displace a success.
//
// Thread safety: pure functions.
#ifndef TENURE_GROUP_RUNS_RUN_EVICTION_H_
#define TENURE_GROUP_RUNS_RUN_EVICTION_H_

#include <cstddef>
#include <vector>

#include "sidecar/core/group/key_runs.h"
#include "sidecar/support/base/instant.h"

namespace tenure::group {

inline constexpr std::size_t kMaxDigests = 650;
// Encoded bytes. Rows of successes get the part that the digests leave.
inline constexpr std::size_t kSuccessBytes = std::size_t{17} * 1024;
inline constexpr std::size_t kFailureBytes = 1024;  // and any unused room
inline constexpr std::size_t kLostBytes = 1024;

// Returns the ends of the successes that it has forgotten. The newest success,
// failure and lost attempt keep their rows, whatever their size.
std::vector<WallTime> Evict(RunRecords* records);

}  // namespace tenure::group

#endif  // TENURE_GROUP_RUNS_RUN_EVICTION_H_
