// The files through which `tenure exec` and its container's probes
// take part in trials. They lie beside the probe state.
//
// Thread safety: each file is replaced whole.
#ifndef TENURE_EXEC_PROCESS_TRIAL_FILES_H_
#define TENURE_EXEC_PROCESS_TRIAL_FILES_H_

#include <optional>
#include <string>
#include <utility>

#include "sidecar/exec/process/command_trial.h"
#include "sidecar/exec/process/probe_state.h"
#include "sidecar/support/base/instant.h"

namespace tenure::exec {

class TrialFiles {
 public:
  explicit TrialFiles(std::string probe_state)
      : path_(std::move(probe_state)) {}

  // For `tenure exec`.
  void SetGate(ReadinessGate gate);
  // Of the command that began at `started`.
  CheckResults Results(const Instant& started) const;
  const std::string& probe_state() const { return path_; }

  // For the probe. The gate is closed until exec has set it.
  ReadinessGate Gate() const;
  // The second in which the startup check passed.
  StoredCount StartedUp(Duration started_at) const {
    return {path_ + ".startup", started_at};
  }
  StoredCount Health(Duration started_at) const {
    return {path_ + ".healthy", started_at};
  }
  // How many more liveness probes may fail in a row.
  StoredCount FailuresLeft(Duration started_at) const {
    return {path_ + ".liveness", started_at};
  }

 private:
  std::string path_;
  std::optional<ReadinessGate> written_;
};

}  // namespace tenure::exec

#endif  // TENURE_EXEC_PROCESS_TRIAL_FILES_H_
