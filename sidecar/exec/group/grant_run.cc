#include "sidecar/exec/group/grant_run.h"

#include <chrono>
#include <utility>

#include "sidecar/core/status/lease_status.h"
#include "sidecar/exec/process/guard.h"
#include "sidecar/support/base/exit_code.h"

namespace tenure::exec {
namespace {

// From one query to the next. The sidecar does not always delay its response.
constexpr Duration kBetweenQueries = std::chrono::milliseconds(100);

status::LeaseStatus AsReport(const GrantResponse& response) {
  status::LeaseStatus report;
  report.asked = response.asked;
  report.certainty = Certainty::kHeld;
  report.generation = response.grant.generation;
  report.to_renew_by = response.to_renew_by;
  report.to_valid_until = response.to_valid_until;
  return report;
}

}  // namespace

GrantRun::GrantRun(const ExecOptions& options, Supervisor* supervisor,
                   std::string noun, Grant grant, Command command,
                   std::function<void()> unlock)
    : options_(options),
      supervisor_(*supervisor),
      noun_(std::move(noun)),
      grant_(std::move(grant)),
      command_(std::move(command)),
      unlock_(std::move(unlock)),
      link_(options.control_socket) {
  command_.environment.emplace_back("TENURE_GENERATION",
                                    std::to_string(grant_.generation));
  command_.environment.emplace_back("TENURE_HOLDER", grant_.holder);
}

void GrantRun::Send() {
  const Instant now = Supervisor::Now();
  if (!next_query_ || !next_query_->Passed(now)) return;
  next_query_.reset();
  const Duration certain =
      supervisor_.running() ? supervisor_.guard().Certain(now) : Duration{0};
  link_.Query("/v1/grant", grant_.id, certain, now);
}

Duration GrantRun::NextDeadline(const Instant& now) const {
  return next_query_ ? next_query_->Remaining(now) : link_.NextDeadline(now);
}

void GrantRun::Receive() {
  const Instant now = Supervisor::Now();
  const std::optional<GrantResponse> response = link_.Receive(now);
  if (!response) return;
  next_query_ = Deadline{response->asked, kBetweenQueries};
  if (state_ == State::kConfirming) return Start(*response, now);
  Report(*response, now);
}

void GrantRun::Start(const GrantResponse& response, const Instant& now) {
  if (response.status != 200 || response.grant.draining ||
      response.grant.generation != grant_.generation ||
      response.renew_by().Passed(now)) {
    next_query_.reset();
    state_ = State::kNotConfirmed;
    return;
  }
  const status::LeaseStatus report = AsReport(response);
  supervisor_.Say(ShortenedMargin(options_.guarding, report));
  state_ = State::kRunning;
  const Result<void> started =
      supervisor_.Start(std::move(command_), report, unlock_);
  if (started) return;
  supervisor_.Say(started.error().message);
  End(kExitOwnFailure);
}

// Without a response, the deadline stays as it is.
void GrantRun::Report(const GrantResponse& response, const Instant& now) {
  if (response.status == 200) {
    supervisor_.OnReport(AsReport(response), now);
  } else if (response.status / 100 == 4) {
    next_query_.reset();
    supervisor_.guard().OnLoss(response.error, now);
  } else if (response.reason == "uncertain") {
    supervisor_.guard().OnDoubt(response.error, now);
  }
}

void GrantRun::OnCommandGone() { End(supervisor_.CommandExitCode(noun_)); }

void GrantRun::End(int code) {
  link_.Cancel();
  next_query_.reset();
  state_ = State::kEnded;
  exit_code_ = code;
}

}  // namespace tenure::exec
