// These functions give the request for a report about the holder, and describe
// it for the log. Each such request is idempotent, so it is safe to repeat
// after a lost response: a status and a label replace the previous one, and an
// Event keeps its name.
//
// Thread safety: the functions are pure.
// REQUIRES: no report is about runs.
#ifndef TENURE_REPORT_HOLDER_REQUESTS_H_
#define TENURE_REPORT_HOLDER_REQUESTS_H_

#include <string>

#include "sidecar/daemon/report/documents.h"
#include "sidecar/daemon/report/report.h"
#include "sidecar/kubernetes/kube/api_session.h"

namespace tenure::report {

// `lease_uid` is for an Event on the Lease, and may be empty.
kube::ApiRequest HolderRequest(const Report& report, const Source& source,
                               const std::string& lease_uid);

// Returns "Events", "Tenure resource", "label on the pod" or the like.
const char* LogName(const Report& report);

// Explains a lasting 403 or 404, for which the API server gave `message`.
std::string ExplainRefusal(const Report& report, const Source& source,
                           int status, const std::string& message);

}  // namespace tenure::report

#endif  // TENURE_REPORT_HOLDER_REQUESTS_H_
