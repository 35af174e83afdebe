// GrantWaiter: decides when to request a lock or a worker grant, how long each
// request may wait, and when to skip the command or give up.
//
// Values in, values out: no clock, no I/O.
//
// Thread safety: one thread at a time.
// Invariants: a command is skipped only for a holder that was alive after the
// wait began, or for a hold that has not expired. A hold whose work may have
// been killed counts only when there is no more time to find that out.
#ifndef TENURE_EXEC_GROUP_GRANT_WAITER_H_
#define TENURE_EXEC_GROUP_GRANT_WAITER_H_

#include <optional>
#include <string>

#include "sidecar/exec/group/grant_response.h"
#include "sidecar/exec/process/wait_clock.h"
#include "sidecar/exec/process/wait_options.h"
#include "sidecar/support/base/deadline.h"
#include "sidecar/support/base/instant.h"

namespace tenure::exec {

class GrantWaiter {
 public:
  // `subject` is for messages: "lock export:123".
  GrantWaiter(WaiterOptions options, std::string subject, const Instant& now);

  // The `wait` of a request that is due; Duration::max() for no limit. After
  // that, nothing until OnRefusal or OnGivenBack.
  std::optional<Duration> TakeRequest(const Instant& now);
  // Any outcome other than a grant.
  void OnRefusal(const GrantResponse& response, const Instant& now);
  // The grant was lost before the command could start.
  void OnGivenBack(const Instant& now);
  // Ends the wait for a reason of the caller's; the first one counts.
  void End(NotRun end);
  void OnSignal(int signal);

  std::optional<NotRun> Decide(const Instant& now) const;
  // What is waited for: after a second, then once a minute, and as soon as the
  // sidecar first names the obstacle.
  std::optional<std::string> TakeLine(const Instant& now);
  Duration NextDeadline(const Instant& now) const;
  // As Waiter::TimeLeft.
  Duration TimeLeft(const Instant& now) const { return clock_.TimeLeft(now); }

 private:
  bool Busy() const { return last_ && last_->reason == "busy"; }
  bool Uncertain() const { return last_ && last_->reason == "uncertain"; }
  bool OnlyTries() const { return options_.timeout == Duration{0}; }
  Duration NextWait(const Instant& now) const;
  bool Kept() const;
  bool ChecksHold() const;
  bool ShowsLivingHolder(const GrantResponse& busy) const;
  NotRun Skipped() const;
  std::optional<Deadline> Timeout() const;
  std::optional<Deadline> Patience() const;
  int FailureCode() const;
  std::string Obstacle() const;
  NotRun GiveUp() const;

  const WaiterOptions options_;
  const std::string subject_;
  WaitClock clock_;
  std::optional<Deadline> next_request_ = Deadline{};  // none: one is under way
  Instant requested_;  // when the last one was sent
  std::optional<GrantResponse> last_;
  Duration try_for_;         // with a timeout of 0, from the start
  Duration uncertain_wait_;  // of a request after an uncertain response
  Instant failing_since_;    // with the same FailureCode
  bool waited_ = false;      // the last request was more than a try
  bool gave_back_ = false;
  std::optional<NotRun> end_;
  bool said_obstacle_ = false;
};

}  // namespace tenure::exec

#endif  // TENURE_EXEC_GROUP_GRANT_WAITER_H_
