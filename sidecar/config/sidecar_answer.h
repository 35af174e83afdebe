// One status document of a sidecar, asked for and aged (S1).
//
// Thread safety: any thread; waits for the answer.
#ifndef TENURE_CONFIG_SIDECAR_ANSWER_H_
#define TENURE_CONFIG_SIDECAR_ANSWER_H_

#include <string>

#include "sidecar/config/verb_flags.h"
#include "sidecar/core/status/status_summary.h"
#include "sidecar/support/base/error.h"
#include "sidecar/support/base/instant.h"
#include "sidecar/support/http/client.h"

namespace tenure::config {

struct SidecarAnswer {
  status::StatusSummary summary;
  Instant as_of;  // what remains was reckoned for then
};

// `target`: /v1/status or /v1/generation. Errors: kUnavailable if nobody
// answers, or no sidecar does; kInvalidArgument if it refuses the question.
Result<SidecarAnswer> AskSidecar(const http::Address& address,
                                 const std::string& target, Duration limit,
                                 const std::string& headers = "");

// The headers of a request for the generation. `shows_validity`: the output
// includes the remaining time; a bare number binds the sidecar only briefly.
std::string PollHeaders(const Environment& environment, bool shows_validity);

}  // namespace tenure::config

#endif  // TENURE_CONFIG_SIDECAR_ANSWER_H_
