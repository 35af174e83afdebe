// Classifies the status of a failed request to the API server. Whether a write
// to a lease was applied (S5) is a separate question: see kube/lease_answer.h.
//
// Thread safety: pure functions.
#ifndef TENURE_HTTP_STATUS_CODES_H_
#define TENURE_HTTP_STATUS_CODES_H_

#include <cstdint>

#include "sidecar/support/base/error.h"

namespace tenure::http {

// The server is overloaded or broken, and has not judged the request.
constexpr bool IsServerBusy(std::int64_t status) {
  return status == 429 || status >= 500;
}

// Whether the same request may succeed later, as after a token's rotation. A
// status below 200 stands for no response.
constexpr bool MayPass(std::int64_t status) {
  return IsServerBusy(status) || status < 200 || status == 401 || status == 408;
}

// For a command, which does not wait for new credentials.
constexpr ErrorCode CodeForStatus(std::int64_t status) {
  if (status == 403) return ErrorCode::kForbidden;
  if (status == 404) return ErrorCode::kNotFound;
  if (status == 409) return ErrorCode::kConflict;
  // 410: a list's continue token has expired.
  return IsServerBusy(status) || status == 410 ? ErrorCode::kUnavailable
                                               : ErrorCode::kRefused;
}

}  // namespace tenure::http

#endif  // TENURE_HTTP_STATUS_CODES_H_
