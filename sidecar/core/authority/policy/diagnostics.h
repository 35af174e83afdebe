// Diagnostics: what operators are told. It turns the kernel's effects into
// transitions, and keeps the refusal and the warnings that the status shows.
//
// Thread safety: one thread at a time.
#ifndef TENURE_AUTHORITY_POLICY_DIAGNOSTICS_H_
#define TENURE_AUTHORITY_POLICY_DIAGNOSTICS_H_

#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "sidecar/core/authority/authority_snapshot.h"
#include "sidecar/core/authority/kernel/lease_kernel.h"
#include "sidecar/core/authority/policy/pacer.h"
#include "sidecar/core/authority/policy/response.h"

namespace tenure {

class Diagnostics {
 public:
  // Each refusal also makes `pacer` delay the next acquisition.
  Diagnostics(const LeaseKernel& kernel, Pacer* pacer)
      : kernel_(kernel), pacer_(*pacer) {}

  // Call the first before the kernel gets a response, and the second after it.
  // `after_outage`: the standby's notes test whether writes work again.
  void OnResponse(const Response& response, bool after_outage);
  void OnOutcome(const RequestDone& done, const Response& response,
                 const Effects& effects);
  // `runs_kept` is the result of RunRecorder::OnEffects.
  void OnEffects(const Effects& effects, std::optional<bool> runs_kept);
  void OnObstacle(const Obstacle& obstacle) {
    Refuse(obstacle, Cause::kRecord);
  }
  void OnWatchOpened() { watch_denial_.reset(); }
  void OnWatchDenied(const std::string& message);
  // An empty message ends the warning. Only a new message is reported.
  void SetWarning(WarningReason reason, const std::string& message);
  // Reports a change between certain and uncertain. Call it after each step.
  void ReportCertainty();
  void Emit(Transition::Kind kind, const char* reason = "",
            std::string message = "");
  std::vector<Transition> TakeTransitions() {
    return std::exchange(transitions_, {});
  }

  bool ReadsAreDenied() const { return refusal_.cause == Cause::kReads; }
  bool WritesInDoubt() const {
    return !writes_accepted_ || refusal_.cause == Cause::kWrites;
  }
  // Fills in the refusal, the warnings, the errors and the measurements.
  void Describe(AuthoritySnapshot* snapshot) const;

 private:
  // A refusal lasts until the record changes, or until such a request is
  // accepted.
  enum class Cause { kRecord, kReads, kWrites };
  struct Refusal {
    Obstacle obstacle;
    Cause cause = Cause::kRecord;
  };

  void OnRecord(const Effects& effects);
  void OnChange(const Effects& effects);
  void SuspectWrites(const Response& response);
  void Refuse(const Obstacle& obstacle, Cause cause);
  void EndRefusal(Cause cause);

  const LeaseKernel& kernel_;
  Pacer& pacer_;
  std::vector<Transition> transitions_;
  std::int64_t generation_ = 0;  // of the term, until its end has been reported
  std::optional<WallTime> last_renewal_;
  Refusal refusal_;
  std::string reported_refusal_;
  std::vector<Warning> warnings_;
  std::optional<std::string> watch_denial_;
  bool reported_uncertain_ = true;
  // One failed request is common, and its retry usually succeeds. So only the
  // error of a further one since the last renewal is published.
  bool request_failed_ = false;
  std::string renewal_error_;
  bool writes_accepted_ = false;  // One has passed, and none was denied since.
  bool write_failed_ = false;     // The last one failed, but not by a timeout.
  bool settling_failed_ =
      false;  // The read after an unanswered acquisition did.
};

}  // namespace tenure

#endif  // TENURE_AUTHORITY_POLICY_DIAGNOSTICS_H_
