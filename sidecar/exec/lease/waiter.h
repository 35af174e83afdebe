// Waiter decides when `tenure exec` stops waiting for the lease, and explains
// the wait. It applies --timeout and --skip-if-held, and detects a nested exec
// that would wait for itself. When work may start is up to work::Attempt.
//
// It reads no clock and does no I/O.
//
// Thread safety: one thread at a time.
#ifndef TENURE_EXEC_LEASE_WAITER_H_
#define TENURE_EXEC_LEASE_WAITER_H_

#include <optional>
#include <string>

#include "sidecar/core/status/lease_status.h"
#include "sidecar/core/work/lease_view.h"
#include "sidecar/exec/process/wait_clock.h"
#include "sidecar/exec/process/wait_options.h"
#include "sidecar/support/base/instant.h"

namespace tenure::exec {

class Waiter {
 public:
  Waiter(const WaiterOptions& options, const Instant& now);

  void OnReport(const status::LeaseStatus& report);
  // No connection, or none that answers; `why` is one line.
  void OnUnreachable(const std::string& why, const Instant& now);
  // The sidecar refuses the question itself (4xx): no answer will come.
  void OnRefused(const std::string& why);
  // POST /v1/work was refused, because the state had changed.
  void OnWorkRefused(const std::string& why);
  // A stop signal ends the wait.
  void OnSignal(int signal) { signal_ = signal; }

  // Whether the command is a part of the work of an enclosing exec.
  bool nested() const { return nested_; }
  // Whether it waits for another start of the same run to be over.
  bool UnderWay() const;
  std::optional<NotRun> Decide(const Instant& now) const;
  // What is waited for, for a person: after a second, then once a minute, and
  // once as soon as the sidecar cannot take the lease.
  std::optional<std::string> TakeLine(const Instant& now);
  Duration NextDeadline(const Instant& now) const;
  // The remaining timeout, for a nested exec. Duration::max() if the timeout is
  // 0 or unset: the nested exec then keeps the same setting.
  Duration TimeLeft(const Instant& now) const { return clock_.TimeLeft(now); }

 private:
  work::LeaseView Lease() const;
  void JudgeNesting(const status::LeaseStatus& report);
  bool OutOfTime(const Instant& now) const;
  bool OutOfPatience(const Instant& since, const Instant& now) const;
  NotRun NotObtained() const;
  bool NoServer() const;
  bool Taken() const;
  std::optional<NotRun> Skip() const;
  bool WorksHere() const;
  bool WorksElsewhere() const;
  std::string Situation() const;
  std::string Obstacle() const;

  const WaiterOptions options_;
  WaitClock clock_;
  Instant reached_;                   // the last sign of a sidecar
  std::optional<Instant> forbidden_;  // since when
  Instant holder_seen_;  // since when holder and generation are the same
  bool said_refusal_ = false;
  std::optional<status::LeaseStatus> report_;
  std::optional<NotRun> judged_;  // of a run that is not to begin
  bool nested_ = false;
  std::string unreachable_;  // why; empty: it is not
  std::string refused_;
  std::string work_refused_;
  int signal_ = 0;
};

}  // namespace tenure::exec

#endif  // TENURE_EXEC_LEASE_WAITER_H_
