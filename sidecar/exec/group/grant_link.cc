#include "sidecar/exec/group/grant_link.h"

#include <algorithm>
#include <chrono>
#include <cstddef>

#include "sidecar/support/base/check.h"
#include "sidecar/support/base/duration_text.h"
#include "sidecar/support/base/text.h"
#include "sidecar/support/os/container_init.h"

namespace tenure::exec {
namespace {

using std::chrono::seconds;

// Beyond the time that the sidecar may wait.
constexpr Duration kResponseLimit = seconds(5);
// Even for a try, the sidecar waits this long for the API server.
constexpr Duration kLongestTry = seconds(5);
// The sidecar responds to the unlock of a completed run within this time.
constexpr Duration kRecordWithin = seconds(30);
constexpr int kMostBrokenReports = 3;
constexpr Duration kShortestQuery = std::chrono::milliseconds(20);
constexpr Duration kLongestQuery = seconds(1);
constexpr std::size_t kLongestError = 1000;

// Rounded up, so that a wait for the rest of a timeout uses it up.
std::string WaitParameter(Duration wait) {
  if (wait == Duration::max()) return "&wait=forever";
  const auto ms = std::chrono::ceil<std::chrono::milliseconds>(wait);
  return "&wait=" + std::to_string(ms.count()) + "ms";
}

http::Question WithCode(const std::string& route, const std::string& grant,
                        int code) {
  return {route + "?grant=" + PercentEncoded(grant) +
              "&code=" + std::to_string(code),
          "POST"};
}

}  // namespace

GrantLink::GrantLink(const std::string& control_socket)
    : client_({control_socket, 0, "--control-socket"}) {}

void GrantLink::Acquire(const std::string& target, std::optional<Duration> wait,
                        const Instant& now, const std::string& header) {
  const Duration limit = !wait || *wait == Duration::max()
                             ? Duration::max()
                             : std::max(*wait, kLongestTry) + kResponseLimit;
  // With it, the sidecar ends the grant as soon as our container is gone.
  const os::Descriptor init = os::OpenContainerInit();
  Send({.target = wait ? target + WaitParameter(*wait) : target,
        .method = "POST",
        .field = header},
       limit, now, init.get());
}

void GrantLink::Query(const std::string& route, const std::string& grant,
                      Duration certain, const Instant& now) {
  const Duration wait =
      certain == Duration{0}
          ? certain
          : std::clamp(certain / 4, kShortestQuery, kLongestQuery);
  Send({route + "?grant=" + PercentEncoded(grant) + WaitParameter(wait)},
       wait + kResponseLimit, now);
}

void GrantLink::Unlock(const std::string& grant, int code, const Instant& now) {
  Send(WithCode("/v1/unlock", grant, code), kResponseLimit, now);
}

void GrantLink::ReportSuccess(const std::string& grant, const Instant& now) {
  success_ = WithCode("/v1/unlock", grant, 0);
  broken_reports_ = 0;
  Send(*success_, kRecordWithin + kResponseLimit, now);
}

void GrantLink::EndAttempt(const std::string& grant, const AttemptEnd& end,
                           const Instant& now) {
  if (end.code == 0 && !end.withdrawn) return ReportSuccess(grant, now);
  http::Question unlock = WithCode("/v1/unlock", grant, end.code);
  if (!end.error.empty()) {
    unlock.target +=
        "&error=" + PercentEncoded(OneLine(end.error, kLongestError));
    unlock.field = "Tenure-Error: text";
  }
  if (end.withdrawn) unlock.target += "&withdraw=1";
  Send(unlock, kRecordWithin + kResponseLimit, now);
}

void GrantLink::ReportResult(const ShardResult& result, const Instant& now) {
  http::Question report = WithCode("/v1/result", result.grant, result.code);
  if (result.trial) {
    report.target.append("&trial=").append(WorkerTrialName(*result.trial));
  }
  Send(report, kResponseLimit, now);
}

void GrantLink::Send(const http::Question& question, Duration limit,
                     const Instant& now, int descriptor) {
  CHECK(!busy());
  const Result<void> sent = client_.Send(question, descriptor);
  send_error_ = sent ? "" : sent.error().message;
  limit_ = Deadline{now, sent ? limit : Duration{0}};
}

std::optional<GrantResponse> GrantLink::Receive(const Instant& now) {
  if (!busy()) return std::nullopt;
  const bool timed_out = send_error_.empty() && limit_->Passed(now);
  std::optional<GrantResponse> response = ReceiveOne(now);
  if (!response || !success_) return response;
  const bool broken = !response->responded && !timed_out;
  if (response->recording ||
      (broken && ++broken_reports_ < kMostBrokenReports)) {
    Send(*success_, kRecordWithin + kResponseLimit, now);
    return std::nullopt;
  }
  success_.reset();
  return response;
}

std::optional<GrantResponse> GrantLink::ReceiveOne(const Instant& now) {
  GrantResponse failure;
  failure.asked = limit_->from;
  if (!send_error_.empty()) {
    failure.error = send_error_;
  } else if (const auto answer = client_.Receive(); answer && *answer) {
    limit_.reset();
    GrantResponse response =
        ReadGrantResponse((*answer)->status, (*answer)->body, failure.asked,
                          LongestElapsed(failure.asked, now));
    response.responded = true;
    return response;
  } else if (answer) {
    failure.error = answer->error().message;
  } else if (limit_->Passed(now)) {
    failure.error = "the sidecar did not answer within " +
                    TimeText(limit_->after) + "; it may be stopped";
  } else {
    return std::nullopt;
  }
  client_.Close();
  limit_.reset();
  return failure;
}

void GrantLink::Cancel() {
  success_.reset();
  client_.Close();
  limit_.reset();
}

Duration GrantLink::NextDeadline(const Instant& now) const {
  if (!busy() || limit_->after == Duration::max()) return Duration::max();
  return limit_->Remaining(now);
}

}  // namespace tenure::exec
