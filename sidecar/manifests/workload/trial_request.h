// Whether a pod's standbys are ready, and which of its containers have trials.
//
// Thread safety: pure functions.
#ifndef TENURE_WORKLOAD_TRIAL_REQUEST_H_
#define TENURE_WORKLOAD_TRIAL_REQUEST_H_

#include <string_view>

#include "sidecar/manifests/workload/request.h"
#include "sidecar/support/base/error.h"

namespace tenure::workload {

// Sets standby_ready, trial and on_trial, by the same rules as the charts. An
// injected pod gets the same answer as its original.
// REQUIRES: the request has its processes.
Result<void> ReadRollout(const Node& pod, std::string_view kind,
                         PodRequest* request);

}  // namespace tenure::workload

#endif  // TENURE_WORKLOAD_TRIAL_REQUEST_H_
