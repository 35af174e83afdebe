// LeaseTrial: the part of `tenure exec` in the trial of its pod's revision. It
// passes the probe's results to the sidecar, and the sidecar's verdict to the
// probe and the command. authority/policy/trials.h has the rules.
//
// Thread safety: the supervisor's thread.
#ifndef TENURE_EXEC_LEASE_LEASE_TRIAL_H_
#define TENURE_EXEC_LEASE_LEASE_TRIAL_H_

#include <optional>
#include <string>

#include "sidecar/authority/authority_snapshot.h"
#include "sidecar/exec/process/options.h"
#include "sidecar/exec/process/supervisor.h"
#include "sidecar/exec/process/trial_files.h"

namespace tenure::exec {

class LeaseTrial {
 public:
  // REQUIRES: options.trial_grace and options.probe_state are set.
  LeaseTrial(const ExecOptions& options, Supervisor* supervisor);

  // For the next request for the status. nullopt: the command could not start,
  // so it must not displace another one.
  std::optional<bool> Health() const;
  void OnStatus(const RevisionSnapshot& revision);
  void OnCommandGone();

  // Whether the sidecar needs to hear of changes in health soon.
  bool undecided() const { return !proven_; }
  // Whether the command was told to stop for another pod or container.
  bool displaced() const { return displaced_; }

 private:
  const ExecOptions& options_;
  Supervisor& supervisor_;
  TrialFiles files_;
  std::string state_;  // the last one that was logged
  bool proven_ = false;
  bool displaced_ = false;
  bool gone_ = false;
};

}  // namespace tenure::exec

#endif  // TENURE_EXEC_LEASE_LEASE_TRIAL_H_
