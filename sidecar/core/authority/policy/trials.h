// Trials: a revision of a workload proves itself by leading.
//
// 1. A holder is proven once its commands have stayed ready for the proof. It
//    fails if one crashes or, without a proof, stays unready for the timeout.
// 2. A standby requests the lease for an untried revision, for a proven one
//    from a failed one, and for a retry. Nothing else displaces a command.
// 3. A pod without work takes no lease, and a failed revision takes it last.
// 4. A standby is ready if its revision is proven. A new revision loses its
//    proof if it fails and an old one takes over, so the rollout stalls.
// 5. The lease belongs to one workload. A copy counts as failed.
//
// Thread safety: one thread at a time.
#ifndef TENURE_AUTHORITY_POLICY_TRIALS_H_
#define TENURE_AUTHORITY_POLICY_TRIALS_H_

#include <optional>
#include <string>

#include "sidecar/core/authority/authority_snapshot.h"
#include "sidecar/core/authority/kernel/lease_kernel.h"
#include "sidecar/core/authority/policy/retry_schedule.h"
#include "sidecar/core/authority/policy/revision_memory.h"
#include "sidecar/core/authority/policy/revisions_text.h"
#include "sidecar/core/authority/policy/term_verdict.h"
#include "sidecar/support/base/deadline.h"

namespace tenure {

class Trials {
 public:
  explicit Trials(const LeaseKernel& kernel);

  void OnEffects(const Effects& effects);
  // Call it in each step, after the input.
  void Judge();
  void OnEnded(const FinishWork& job);
  void OnContainersReady() { containers_ready_ = true; }
  void OnShutdown() { draining_ = true; }
  TermVerdict& term() { return term_; }
  const TermVerdict& term() const { return term_; }

  bool enabled() const { return !options_.revision.empty(); }

  // For a holder: whether the term ends as soon as its commands have, and
  // whether the Lease does not show the verdict yet.
  bool stopping() const { return !StopReason().empty(); }
  bool renewal_due() const;
  // Whether a request may come that the holder should notice at once.
  bool ExpectsRequest() const {
    return term_.state() == RevisionState::kFailed;
  }

  // For a standby: how long until it makes a request, or edits its entry;
  // Duration::max() if it has no reason to.
  Duration EditIn(const Instant& now) const;
  // Rule 3, and whether another revision has released the lease for this pod.
  bool GoesLast() const;
  Duration AcquireDelay() const;
  bool IsChosen() const;

  // The annotation for a write of the holder, and for a note. nullopt keeps it.
  std::optional<std::string> ForWrite(RequestKind kind,
                                      std::int64_t generation);
  std::string ForNote() const;

  RevisionSnapshot Describe() const;
  // Empty unless this pod's revision has failed.
  std::string FailureWarning() const;

 private:
  void OnRecord();
  RevisionState FirstState() const;
  RevisionState State() const;
  std::string StopReason() const;
  Duration RequestIn(const Instant& now) const;
  bool IsCopy() const { return stored_.IsCopy(workload_); }
  bool IsNew(const std::string& revision) const;
  void RemoveEntry(StoredRevisions* revisions) const;
  bool IsRequestedRelease() const;

  const LeaseKernel& kernel_;
  const TrialOptions& options_;
  const std::string pod_;
  const std::string workload_;
  StoredRevisions stored_;
  RevisionMemory memory_;
  RetrySchedule retries_;
  TermVerdict term_;

  bool holder_has_trials_ = true;  // the last one that we saw
  // Rule 4 calls this revision new, until then.
  std::string last_on_trial_;
  Deadline new_until_;
  // Rule 5: when a holder of another workload has replaced the owner.
  Deadline owns_from_;

  // Until then, a Service could not reach this pod as the leader.
  bool containers_ready_ = !options_.has_service;
  // Of our last write as the holder.
  RevisionState published_ = RevisionState::kUntried;
  bool draining_ = false;
};

}  // namespace tenure

#endif  // TENURE_AUTHORITY_POLICY_TRIALS_H_
