#include "sidecar/config/sidecar_answer.h"

#include <cstdint>
#include <string>
#include <utility>

#include "sidecar/core/authority/authority_snapshot.h"
#include "sidecar/core/status/error_json.h"
#include "sidecar/core/status/lease_status.h"
#include "sidecar/core/status/status_summary.h"
#include "sidecar/support/base/duration_text.h"
#include "sidecar/support/base/error.h"
#include "sidecar/support/base/instant.h"
#include "sidecar/support/base/text.h"
#include "sidecar/support/http/client.h"
#include "sidecar/support/os/clock.h"

namespace tenure::config {
namespace {

// Why `got` is no status document: the question was wrong, or the server is no
// sidecar.
std::unexpected<Error> Refused(const http::Answer& got) {
  const std::string said = status::ReadError(got.body);
  const bool ours = got.status == 400 || got.status == 404;
  return Fail(ours ? ErrorCode::kInvalidArgument : ErrorCode::kUnavailable,
              "the sidecar answered " + std::to_string(got.status) + ": " +
                  OneLine(said, said.size()));
}

}  // namespace

Result<SidecarAnswer> AskSidecar(const http::Address& address,
                                 const std::string& target, Duration limit,
                                 const std::string& headers) {
  // S1: the remaining time counts from before the question.
  const Moment asked = os::ReadClocks();
  const Result<http::Answer> got =
      http::Ask(address, {.target = target, .field = headers}, limit);
  if (!got) return std::unexpected(got.error());
  const Moment now = os::ReadClocks();
  const Duration elapsed = PauseWasHidden(asked, now)
                               ? Duration::max()
                               : LongestElapsed(asked.instant, now.instant);
  Result<status::StatusSummary> summary = status::Summarize(got->body, elapsed);
  if (!summary) return Refused(*got);
  return SidecarAnswer{*std::move(summary), now.instant};
}

std::string PollHeaders(const Environment& environment, bool shows_validity) {
  const auto work =
      ReadNumber<std::int64_t>(Variable(environment, "TENURE_GENERATION"));
  std::string headers = "Tenure-Work: " + std::to_string(work.value_or(0));
  if (shows_validity) return headers;
  return headers + "\r\nTenure-Validity-Ms: " +
         std::to_string(WholeMs(status::kPlainValidity));
}

}  // namespace tenure::config
