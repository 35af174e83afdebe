// DriveRunWrite sends the requests of an AttemptsWrite, and begins it again
// after a conflict.
//
// It uses one connection of Tenure's own instead of a RestCall for each
// request. A pod that exits has no time for four TLS handshakes, the dry run
// must measure a write and not a handshake, and a Lease can exceed a RestCall's
// body limit.
//
// Thread safety: call it on the report thread, where it also calls `done`.
#ifndef TENURE_REPORT_RUN_WRITE_DRIVER_H_
#define TENURE_REPORT_RUN_WRITE_DRIVER_H_

#include <functional>
#include <optional>
#include <string>

#include "sidecar/daemon/report/attempts_write.h"
#include "sidecar/kubernetes/access/api_access.h"
#include "sidecar/kubernetes/kube/http_outcome.h"
#include "sidecar/support/base/error.h"
#include "sidecar/support/base/instant.h"

namespace tenure::report {

using RunWriteDone = std::function<void(const Result<void>&)>;

// Returns the code of a failure that may pass. The
// session has already retried as often as Retry-After allows.
std::optional<ErrorCode> TemporaryCode(const kube::HttpOutcome& outcome);

// `timeout` applies to each request. `access` must outlive the call of `done`.
void DriveRunWrite(AttemptsWrite write, access::AccessSource* access,
                   std::string user_agent, Duration timeout, RunWriteDone done);

}  // namespace tenure::report

#endif  // TENURE_REPORT_RUN_WRITE_DRIVER_H_
