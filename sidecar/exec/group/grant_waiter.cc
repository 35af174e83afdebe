#include "sidecar/exec/group/grant_waiter.h"

#include <algorithm>
#include <chrono>
#include <utility>

#include "sidecar/exec/process/run_outcome.h"
#include "sidecar/support/base/duration_text.h"
#include "sidecar/support/base/exit_code.h"
#include "sidecar/support/base/rfc3339.h"

namespace tenure::exec {
namespace {

using std::chrono::milliseconds;
using std::chrono::seconds;

constexpr Duration kConnectAgain = milliseconds(50);
constexpr Duration kRequestAgain = milliseconds(500);
// The sidecar ends a wait itself. Closing the connection at the same moment
// could abandon a grant that is on its way.
constexpr Duration kLateResponse = seconds(1);
// With a timeout of 0: for the sidecar to start and to ask the API server.
constexpr Duration kTimeForATry = seconds(5);
// The sidecar undoes its steps when a wait ends, so on a slow API server only a
// longer wait succeeds. Its end brings the current cause, so it has a limit.
constexpr Duration kFirstUncertainWait = seconds(10);
constexpr Duration kLongestUncertainWait = seconds(160);
// For a renewal to reach our sidecar, and for a lapsed record to be deleted.
constexpr Duration kPropagation = seconds(2);
// The sidecar counts a query when it responds, up to this long after the caller
// has sent it, and perhaps died.
constexpr Duration kLateQuery = seconds(2);
constexpr Duration kHolderCheck = seconds(1);

// A sidecar also renews for an application that has died, until its grant
// ends. Only a renewal this long after our start shows a living application.
std::optional<Duration> ProofTime(const GrantResponse& busy) {
  if (busy.watched) return kPropagation;
  if (!busy.lapse) return std::nullopt;
  return kLateQuery + *busy.lapse + kPropagation;
}

// Until a check of the holder has a verdict, also if its whole pod is dead.
Duration LongestCheck(const GrantResponse& busy) {
  if (!busy.lapse) return kTimeForATry;
  return kLateQuery + *busy.lapse + kPropagation + kTimeForATry;
}

}  // namespace

GrantWaiter::GrantWaiter(WaiterOptions options, std::string subject,
                         const Instant& now)
    : options_(std::move(options)),
      subject_(std::move(subject)),
      clock_(now, options_.timeout),
      requested_(now),
      try_for_(kTimeForATry),
      uncertain_wait_(kFirstUncertainWait),
      failing_since_(now) {}

std::optional<Duration> GrantWaiter::TakeRequest(const Instant& now) {
  if (!next_request_ || !next_request_->Passed(now) || Decide(now)) {
    return std::nullopt;
  }
  const Duration wait = NextWait(now);
  if (Uncertain()) {
    uncertain_wait_ = std::min(uncertain_wait_ * 2, kLongestUncertainWait);
  }
  next_request_.reset();
  requested_ = now;
  waited_ = wait > Duration{0};
  return wait;
}

Duration GrantWaiter::NextWait(const Instant& now) const {
  const Duration rest = Timeout() ? Timeout()->Remaining(now) : Duration::max();
  if (Uncertain() && !OnlyTries()) return std::min(rest, uncertain_wait_);
  // A try comes first, because only its response names the obstacle.
  if (!Busy() || ChecksHold()) return Duration{0};
  if (!options_.skip_if_held) return rest;
  const Deadline proof{clock_.start(),
                       last_->caller_silent
                           ? Duration{0}
                           : ProofTime(*last_).value_or(Duration{0})};
  return std::min(rest, std::max(proof.Remaining(now), kHolderCheck));
}

void GrantWaiter::OnRefusal(const GrantResponse& response, const Instant& now) {
  const int failure_before = FailureCode();
  last_ = response;
  if (FailureCode() != failure_before) failing_since_ = now;
  next_request_ = Deadline{
      response.asked, response.status == 0 ? kConnectAgain : kRequestAgain};
  if (ChecksHold()) {
    next_request_->after = kHolderCheck;
  } else if (Busy() && !waited_) {
    next_request_ = Deadline{};
  }
  if (response.proof) {
    try_for_ =
        LongestElapsed(clock_.start(), now) + *response.proof + kTimeForATry;
  }
  if (response.responded && !said_obstacle_) {
    clock_.ReportAgain();
  }
  if (response.status == 404 && response.reason.empty()) {
    End({kExitUsage,
         "this socket offers no locks or shards: it is not a control socket"});
  } else if (response.reason == "done") {
    const RunOutcome done = AlreadyDone(options_.once, options_.once_doubt);
    End({done.exit_code, done.message});
  } else if (response.status / 100 == 4 && response.status != 409) {
    End({kExitUsage, "the sidecar refused the request: " + response.error});
  } else if (Busy() && options_.skip_if_held &&
             ((Kept() && !ChecksHold()) || ShowsLivingHolder(response))) {
    End(Skipped());
  }
}

// A record that we gave back is kept too, although nothing has run.
bool GrantWaiter::Kept() const { return Busy() && last_->kept && !gave_back_; }

// Whether to keep trying until the holder's work ends, lapses or is seen to
// live. Not up to the end of the hold, or a duplicate would run.
bool GrantWaiter::ChecksHold() const {
  return options_.skip_if_held && Kept() && last_->provisional > kTimeForATry;
}

NotRun GrantWaiter::Skipped() const {
  return {kExitOk,
          "skipped; nothing was run: " + subject_ + " is " + Obstacle()};
}

bool GrantWaiter::ShowsLivingHolder(const GrantResponse& busy) const {
  if (busy.kept && gave_back_) return false;
  const Duration waited = ShortestElapsed(clock_.start(), busy.asked);
  if (busy.caller_silent) return *busy.caller_silent + kLateQuery < waited;
  const std::optional<Duration> proof = ProofTime(busy);
  return proof && busy.holder_silent && *busy.holder_silent + *proof < waited;
}

void GrantWaiter::OnGivenBack(const Instant& now) {
  gave_back_ = true;
  GrantResponse lost;
  lost.asked = now;
  lost.status = 409;
  lost.error = "it was lost before the command could start";
  OnRefusal(lost, now);
}

void GrantWaiter::End(NotRun end) {
  if (!end_) end_ = std::move(end);
}

void GrantWaiter::OnSignal(int signal) {
  End({kExitSignal + signal, "stopped by signal " + std::to_string(signal) +
                                 " while waiting for " + subject_});
}

std::optional<Deadline> GrantWaiter::Timeout() const {
  if (!options_.timeout) return std::nullopt;
  Duration limit = *options_.timeout;
  if (OnlyTries() && !Busy()) {
    limit = try_for_;
  } else if (OnlyTries() && options_.skip_if_held) {
    limit = std::max(try_for_, LongestCheck(*last_));
  }
  return Deadline{clock_.start(), limit};
}

// When to give up, with or without a timeout; none: never.
std::optional<Deadline> GrantWaiter::Patience() const {
  if (std::optional<Deadline> timeout = Timeout()) {
    // Only the end of a try tells whether a proof is under way.
    if (OnlyTries() && !next_request_) {
      timeout->after =
          std::max(timeout->after,
                   LongestElapsed(clock_.start(), requested_) + kTimeForATry);
    }
    // Even the shortest timeout allows one try.
    if (!next_request_ || !last_) timeout->after += kLateResponse;
    return timeout;
  }
  if (FailureCode() == 0) return std::nullopt;
  return Deadline{failing_since_, options_.patience};
}

// The exit code for an obstacle that is not waited out without limit; else 0.
int GrantWaiter::FailureCode() const {
  if (!last_) return 0;
  // Our own sidecar is still starting.
  if (last_->status == 0) return options_.own_sidecar ? 0 : kExitUnreachable;
  return last_->reason == "forbidden" && !options_.outwaits_denial
             ? kExitForbidden
             : 0;
}

std::optional<NotRun> GrantWaiter::Decide(const Instant& now) const {
  if (end_) return end_;
  const std::optional<Deadline> patience = Patience();
  if (patience && patience->Passed(now)) return GiveUp();
  return std::nullopt;
}

NotRun GrantWaiter::GiveUp() const {
  if (FailureCode() != 0) return {FailureCode(), last_->error};
  if (ChecksHold()) return Skipped();
  const Duration timeout = options_.timeout.value_or(Duration{0});
  std::string text = timeout == Duration{0}
                         ? subject_ + " is not available: "
                         : "timed out after " + TimeText(timeout) +
                               " waiting for " + subject_ + ": ";
  text += Obstacle();
  if (Busy() && options_.skip_if_held && !last_->caller_silent &&
      timeout < LongestCheck(*last_)) {
    text +=
        "; the holder was not shown to be alive in this time, so the command "
        "was not skipped: use a longer --timeout";
  } else if (last_ && last_->proof) {
    text += "; to take over from a dead holder, use a longer --timeout, or 0";
  }
  return {options_.not_obtained, text};
}

std::string GrantWaiter::Obstacle() const {
  if (!last_) return "the sidecar has not answered yet";
  if (last_->status == 0 && options_.own_sidecar) {
    return "its own sidecar was still starting";
  }
  if (Busy() && last_->kept) {
    const std::optional<WallTime>& end = last_->kept_until;
    return "kept by --hold-at-least" +
           (end ? " until " + FormatSecondsTime(*end) : "");
  }
  if (Busy() && !last_->holder.empty()) return "held by " + last_->holder;
  return last_->error;
}

std::optional<std::string> GrantWaiter::TakeLine(const Instant& now) {
  if (!clock_.next_line().Passed(now)) return std::nullopt;
  said_obstacle_ = last_ && last_->responded;
  return clock_.TakeLine(now, subject_ + ": " + Obstacle());
}

Duration GrantWaiter::NextDeadline(const Instant& now) const {
  if (end_) return Duration{0};
  Duration next = clock_.next_line().Remaining(now);
  for (const std::optional<Deadline>& deadline : {next_request_, Patience()}) {
    if (deadline) next = std::min(next, deadline->Remaining(now));
  }
  return next;
}

}  // namespace tenure::exec
