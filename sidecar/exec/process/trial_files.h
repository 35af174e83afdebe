// The files through which `tenure exec` and its container's probes
// take part in trials. They lie beside the probe state.
//
// Thread safety: each file has one writer, and is replaced whole.
#ifndef TENURE_EXEC_PROCESS_TRIAL_FILES_H_
#define TENURE_EXEC_PROCESS_TRIAL_FILES_H_

#include <optional>
#include <string>
#include <utility>

#include "sidecar/base/instant.h"
#include "sidecar/exec/process/probe_state.h"

namespace tenure::exec {

// What the readiness probe may report.
enum class ReadinessGate {
  kClosed,
  kOwnCheck,  // ready only while the command runs and passes a check of its own
  kOpen,      // as without a trial
};

class TrialFiles {
 public:
  explicit TrialFiles(std::string probe_state)
      : path_(std::move(probe_state)) {}

  // For `tenure exec`.
  void SetGate(ReadinessGate gate);
  // These two are about the command that began at `started`. Whether its last
  // readiness probe has passed; nullopt before the first.
  std::optional<bool> IsHealthy(const Instant& started) const;
  // Whether so many liveness probes have failed that the kubelet stops it.
  bool FailedLiveness(const Instant& started) const;
  const std::string& probe_state() const { return path_; }

  // For the probe. The gate is closed until exec has set it.
  ReadinessGate Gate() const;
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
