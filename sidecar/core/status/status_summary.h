// StatusSummary: what a sidecar answered, for people and for exit codes.
//
// Thread safety: values and pure functions.
#ifndef TENURE_STATUS_STATUS_SUMMARY_H_
#define TENURE_STATUS_STATUS_SUMMARY_H_

#include <string>
#include <string_view>

#include "sidecar/core/status/lease_status.h"
#include "sidecar/support/base/error.h"
#include "sidecar/support/base/instant.h"

namespace tenure::status {

struct StatusSummary {
  StatusAnswer answer;  // as it is now
  std::string text;     // one line for each lease
  int exit_code = 0;    // the highest of the leases'; of slots, held if one is

  std::string Json() const;  // with its newline
  // The one lease it is about. Errors: kInvalidArgument if there are several.
  Result<LeaseStatus> OneLease() const;
};

// `json` as GET /v1/status gives it. S1: `since_asked` is taken off what
// remains, and a lease of which nothing remains is uncertain.
// Errors: kInvalidArgument.
Result<StatusSummary> Summarize(std::string_view json, Duration since_asked);

}  // namespace tenure::status

#endif  // TENURE_STATUS_STATUS_SUMMARY_H_
