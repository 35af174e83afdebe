// RunRecorder: the finished runs that the Lease does not show yet. Every
// renewal and the release carry them, until the Lease shows them or the term is
// lost.
//
// Thread safety: one thread at a time.
#ifndef TENURE_AUTHORITY_POLICY_RUN_RECORDER_H_
#define TENURE_AUTHORITY_POLICY_RUN_RECORDER_H_

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "sidecar/core/authority/kernel/lease_kernel.h"
#include "sidecar/core/authority/run_id.h"

namespace tenure {

// Unrecorded runs add up while the API server is unavailable.
inline constexpr std::size_t kMostNewRuns = 256;

class RunRecorder {
 public:
  explicit RunRecorder(const LeaseKernel& kernel) : kernel_(kernel) {}

  // Adds a result. A success asks for a renewal at once. REQUIRES: a term.
  void Record(const std::string& id, int code);
  // The annotation for a holder's write; nullopt leaves it unchanged.
  std::optional<RunLog> Annotation() const;
  void OnSent(const Request& request);
  // Returns whether the server kept the runs, if a renewal with runs has
  // succeeded.
  std::optional<bool> OnEffects(const Effects& effects);

  // Whether the run has succeeded, even if the Lease does not show that yet.
  bool IsDone(const std::string& id) const;
  const RunLog& Recorded() const {
    return newer_ ? *newer_ : kernel_.record().runs;
  }
  bool renewal_due() const { return renewal_due_; }

 private:
  struct Write {
    std::uint64_t request = 0;
    RunLog log;
    std::vector<FinishedRun> added;
  };

  bool OnWritten(const Write& write);

  const LeaseKernel& kernel_;
  std::vector<FinishedRun> unrecorded_;
  bool renewal_due_ = false;
  std::vector<Write> writes_;  // those that may still be acknowledged
  // The recorded runs, from when a read has returned an older Lease until the
  // next renewal. Only that tells a lagging replica from a restore.
  std::optional<RunLog> newer_;
};

}  // namespace tenure

#endif  // TENURE_AUTHORITY_POLICY_RUN_RECORDER_H_
