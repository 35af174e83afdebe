// LeaseTrial: the part of one start of `tenure exec` in the trial of its pod's
// revision. It turns the sidecar's verdict and the checks' results into orders
// for the probe and the command. authority/policy/trials.h has the rules.
//
// Values in, values out: no clock, no I/O.
//
// Thread safety: one thread at a time.
#ifndef TENURE_EXEC_LEASE_LEASE_TRIAL_H_
#define TENURE_EXEC_LEASE_LEASE_TRIAL_H_

#include <optional>
#include <string>

#include "sidecar/core/authority/authority_snapshot.h"
#include "sidecar/exec/process/command_trial.h"
#include "sidecar/support/base/instant.h"

namespace tenure::exec {

class LeaseTrial {
 public:
  struct Orders {
    // Stop the command as the kubelet would, or give up waiting.
    bool stop = false;
    std::string line;  // for the log
  };

  explicit LeaseTrial(const CommandTrial& trial) : trial_(trial) {}

  // While the command runs, and once more when it is gone.
  void OnChecks(const CheckResults& results) { results_ = results; }
  // `running` is the command's age; nullopt while exec waits.
  Orders OnStatus(const RevisionSnapshot& revision, Duration lease_duration,
                  std::optional<Duration> running);
  // `crashed`: by its exit code. Returns whether it counts as a crash: a stop
  // does not, whatever the code, unless a failed probe has caused it.
  bool OnCommandGone(bool crashed, bool told_to_stop);

  // For the sidecar.
  bool IsHealthy() const { return results_ && trial_.IsReady(*results_); }
  Duration StartLimit() const {
    return trial_.StartLimit(results_.value_or(CheckResults{}));
  }
  // Whether it needs to hear of changes in health soon.
  bool IsUndecided() const { return has_trials_ && !(proven_ && IsHealthy()); }

  // For the probe; nullopt leaves it as an earlier start has set it.
  std::optional<ReadinessGate> gate() const { return gate_; }
  // Whether the command was told to stop for another pod or container.
  bool displaced() const { return stop_ == Stop::kDisplaced; }
  // A displaced command waits for the lease again, because the kubelet's
  // back-off would delay its return. After a hook, it needs a fresh container.
  bool WaitsAgain() const {
    return displaced() && !trial_.hook_changes_container;
  }

 private:
  enum class Stop { kNone, kDisplaced, kNotStartedUp, kGone };

  bool MissedStartup(Duration running);

  const CommandTrial& trial_;
  std::optional<CheckResults> results_;  // once the command has started
  std::optional<ReadinessGate> gate_;
  Stop stop_ = Stop::kNone;
  std::string said_;        // the last line about the revision
  bool proven_ = false;     // by the last status
  bool has_trials_ = true;  // the sidecar
  bool was_healthy_ = false;
  // Whether exec began while the sidecar was already asking for a restart.
  bool fresh_ = true;
};

}  // namespace tenure::exec

#endif  // TENURE_EXEC_LEASE_LEASE_TRIAL_H_
