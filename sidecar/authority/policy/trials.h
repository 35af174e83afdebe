// Trials: a revision of a workload proves itself by leading. The times are in
// trial_times.h.
//
// 1. A holder is proven once its commands have stayed ready for the proof, or
//    have succeeded. It fails if one crashes, or is unready after the timeout.
// 2. A standby requests the lease for an untried revision, unless a trial is
//    under way; from a failed revision, unless its own has failed too; and from
//    a holder that has run out of its timeout. Nothing else displaces a
//    command.
// 3. A pod without work takes no lease, and a failed revision takes it last.
// 4. The Lease names one proven revision, and the last pod on trial. Each pod
//    remembers what it has seen of its own revision, so old pods stay ready,
//    and a new pod always tries again.
// 5. A new revision loses its proof if it fails and another proven one takes
//    over. Its pods turn unready, so minReadySeconds stalls the rollout.
// 6. If the next holder has trouble too, the cause was probably shared. The
//    failed pods then try again, but only once.
// 7. A standby is ready if its revision is proven, or if that is untried and
//    the holder has no trials.
//
// Thread safety: one thread at a time.
#ifndef TENURE_AUTHORITY_POLICY_TRIALS_H_
#define TENURE_AUTHORITY_POLICY_TRIALS_H_

#include <optional>
#include <string>

#include "sidecar/authority/authority_snapshot.h"
#include "sidecar/authority/kernel/lease_kernel.h"
#include "sidecar/authority/policy/revision_memory.h"
#include "sidecar/authority/policy/revisions_text.h"
#include "sidecar/authority/policy/term_verdict.h"
#include "sidecar/base/deadline.h"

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

  bool enabled() const { return !options_.revision.empty(); }

  // For a holder: whether the term ends as soon as its commands have, and
  // whether the Lease does not show the verdict yet.
  bool stopping() const { return !StopReason().empty(); }
  bool renewal_due() const;
  // Whether a request may come that the holder should notice at once.
  bool ExpectsRequest() const {
    return term_.state() == RevisionState::kFailed;
  }

  // For a standby: how long until it makes a request, or removes its entry
  // before it exits; Duration::max() if it has no reason to.
  Duration EditIn(const Instant& now) const;
  // Rule 3, and whether another revision has released the lease for this one.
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
  Duration UnreadyRequestDelay() const;
  bool RevokesProof() const;
  void RemoveEntry(StoredRevisions* revisions) const;
  bool IsRequestedRelease() const;

  const LeaseKernel& kernel_;
  const TrialOptions& options_;
  const std::string pod_;
  StoredRevisions stored_;
  RevisionMemory memory_;
  TermVerdict term_;

  // The last holder that we saw.
  std::string holder_pod_;
  bool holder_has_trials_ = true;
  std::optional<Instant> overdue_since_;
  // Which of the unready holders in a row was our revision's last; 0: none.
  int own_unready_ = 0;
  // Rule 5 applies to this revision, and until then.
  std::string last_on_trial_;
  Deadline revocable_;

  // Until then, a Service could not reach this pod as the leader.
  bool containers_ready_ = !options_.has_service;
  // Of our last write as the holder.
  RevisionState published_ = RevisionState::kUntried;
  bool published_overdue_ = false;
  bool draining_ = false;
};

}  // namespace tenure

#endif  // TENURE_AUTHORITY_POLICY_TRIALS_H_
