// Writes reports of runs: attempts to a Lease, and the last results to a Tenure
// resource. Each call blocks for a few requests.
//
// Thread safety: the thread that owns the client.
#ifndef TENURE_KUBE_RUN_REPORTS_H_
#define TENURE_KUBE_RUN_REPORTS_H_

#include <string>
#include <vector>

#include "sidecar/base/error.h"
#include "sidecar/kube/api_client.h"
#include "sidecar/status/attempts.h"
#include "sidecar/status/run_times.h"

namespace tenure::kube {

// Adds `added`, the oldest first, to the Lease `name`. With a `group`, that is
// a Lease of its runs by key, which is created if it is missing.
//
// A write makes the holder's next renewal conflict. So a held Lease is written
// only if a dry run was fast, and only after no other pod has added an attempt
// for four times as long as it took: the repeated renewal fits in between.
//
// Errors: those of ResponseBody; kConflict and kUnavailable may pass.
Result<void> WriteAttempts(const std::string& name_space,
                           const std::string& name, const std::string& group,
                           const status::Attempts& added, ApiClient* api);

// Merges `added` into the status of the Tenure `name`, which is created if it
// is missing. Errors: the same; kNotFound means that the CRD is missing.
Result<void> WriteRunTimes(const std::string& name_space,
                           const std::string& name,
                           const std::vector<status::RunTimes>& added,
                           ApiClient* api);

}  // namespace tenure::kube

#endif  // TENURE_KUBE_RUN_REPORTS_H_
