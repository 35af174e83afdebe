// LeaseTrial: the part of `tenure exec` in the trial of its pod's revision. It
// passes the probe's results to the sidecar, and the sidecar's verdict to the
// probe and the command. authority/policy/trials.h has the rules.
//
// Thread safety: the supervisor's thread.
#ifndef TENURE_EXEC_LEASE_LEASE_TRIAL_H_
#define TENURE_EXEC_LEASE_LEASE_TRIAL_H_

#include <optional>
#include <string>

#include "sidecar/exec/process/options.h"
#include "sidecar/exec/process/supervisor.h"
#include "sidecar/exec/process/trial_files.h"
#include "sidecar/status/lease_status.h"

namespace tenure::exec {

class LeaseTrial {
 public:
  // REQUIRES: options.trial is set.
  LeaseTrial(const ExecOptions& options, Supervisor* supervisor);

  // For the next request, also the one that reports the command's end. nullopt:
  // the command could not start, so it must not displace another one.
  std::optional<bool> Health() const;
  void OnStatus(const status::LeaseStatus& status);
  // `crashed`: by its exit code. Returns whether it counts as a crash: a stop
  // does not, whatever the code, unless a failed liveness check has caused it.
  bool OnCommandGone(bool crashed);

  // Whether the sidecar needs to hear of changes in health soon.
  bool IsUndecided() const;
  // Whether the command was told to stop for another pod or container.
  bool displaced() const { return displaced_; }

 private:
  bool IsHealthy() const;

  const ExecOptions& options_;
  Supervisor& supervisor_;
  TrialFiles files_;
  std::string said_;        // the last line about the revision
  bool proven_ = false;     // by the last status
  bool has_trials_ = true;  // the sidecar
  bool displaced_ = false;
  bool gone_ = false;
};

}  // namespace tenure::exec

#endif  // TENURE_EXEC_LEASE_LEASE_TRIAL_H_
