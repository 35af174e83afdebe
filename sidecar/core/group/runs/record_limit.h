// For how long a pod tries to record a run that has succeeded, under a lease or
// under a key.
#ifndef TENURE_GROUP_RUNS_RECORD_LIMIT_H_
#define TENURE_GROUP_RUNS_RECORD_LIMIT_H_

#include <algorithm>
#include <chrono>

#include "sidecar/support/base/instant.h"

namespace tenure::group {

// One lease duration is for the rest of the term, and four are for an outage
// and the next acquisition. A short lease does not make outages shorter.
constexpr Duration RecordLimit(Duration lease_duration) {
  return std::max<Duration>(5 * lease_duration, std::chrono::seconds(30));
}

}  // namespace tenure::group

#endif  // TENURE_GROUP_RUNS_RECORD_LIMIT_H_
