// The times of the last success and the last failure of a lease or key, as the
// field status.runs of a Tenure resource has them.
//
// Thread safety: pure functions.
#ifndef TENURE_STATUS_RUN_TIMES_H_
#define TENURE_STATUS_RUN_TIMES_H_

#include <cstddef>
#include <optional>
#include <string>
#include <vector>

#include "sidecar/base/instant.h"
#include "sidecar/status/attempts.h"

namespace tenure::status {

inline constexpr std::size_t kMaxRunTimes = 128;  // as in the CRD

struct RunTimes {
  std::string key;  // empty: of a lease
  std::optional<WallTime> success;
  std::optional<WallTime> failure;

  friend bool operator==(const RunTimes&, const RunTimes&) = default;
};

// In whole seconds. Each key becomes a time series, so keys that name
// entities, such as "mail:123" beside "mail:124", are left out until they have
// two runs.
std::vector<RunTimes> RunTimesOf(const RecordedRuns& runs);

// Keeps the later of two times, unless it is kMostClockSkew ahead of `now`.
// Evicts the keys that have not run for longest,
// those of entities first.
void MergeRunTimes(const std::vector<RunTimes>& added, WallTime now,
                   std::vector<RunTimes>* all);

}  // namespace tenure::status

#endif  // TENURE_STATUS_RUN_TIMES_H_
