// Trials: a revision of a workload proves itself by leading. It applies only
// with --trial-timeout.
//
// 1. A revision is proven once a holder's commands have stayed healthy for a
//    lease duration. Until then each of its terms is a trial, which fails if a
//    command ends, or is unhealthy after the timeout.
// 2. A standby requests the lease for an untried revision, unless a trial is
//    under way, and for a proven one from a holder that has failed. The holder
//    then stops its commands and releases. Nothing else displaces a command, so
//    revisions never take turns.
// 3. A trial is recorded when it begins, so a pod that dies in it has failed.
//    That pod removes the entry at its shutdown. Pods that saw the trial
//    remember it, so only a new pod tries again.
// 4. A failed revision leaves a free lease to others for a while, and so does
//    any revision other than one that has requested it.
// 5. A standby is ready if its revision is proven, or if that is untried and
//    the holder has no trials.
//
// Thread safety: one thread at a time.
#ifndef TENURE_AUTHORITY_POLICY_TRIALS_H_
#define TENURE_AUTHORITY_POLICY_TRIALS_H_

#include <cstddef>
#include <map>
#include <optional>
#include <string>

#include "sidecar/authority/authority_snapshot.h"
#include "sidecar/authority/kernel/lease_kernel.h"
#include "sidecar/authority/policy/revisions_text.h"
#include "sidecar/base/deadline.h"

namespace tenure {

class Trials {
 public:
  static constexpr std::size_t kMaxCommands = 64;

  explicit Trials(const LeaseKernel& kernel)
      : kernel_(kernel), options_(kernel.options().trial) {}

  void OnEffects(const Effects& effects);
  // Call it in each step, after the input.
  void Judge();

  // Events of the exec `by`. It takes part from its first report of health,
  // which it also sends while it waits.
  void OnHealth(const std::string& by, bool healthy);
  void OnStarted(const std::string& by);
  void OnEnded(const std::string& by);
  void OnLeft(const std::string& by);
  void OnContainersReady() { containers_ready_ = true; }
  void OnShutdown() { draining_ = true; }

  // For a holder: whether the term ends as soon as its commands have, and
  // whether the Lease does not show the state of the trial yet.
  bool stopping() const { return !stop_.empty(); }
  bool renewal_due() const { return state_ != published_; }
  // Whether a request may come that the holder should notice at once.
  bool ExpectsRequest() const { return state_ == RevisionState::kFailed; }

  // For a standby: how long until it makes a request, or removes its entry
  // before it exits; Duration::max() if it has no reason to.
  Duration EditIn(const Instant& now) const;
  // Rule 4, and whether the released lease is meant for this revision.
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
  struct Command {
    bool started = false;  // in this term
    bool connected = true;
    std::optional<Instant> healthy_since;
  };

  bool enabled() const { return !options_.revision.empty(); }
  void OnRecord();
  void BeginTerm();
  RevisionState StateOfTerm(bool failed) const;
  RevisionState LeadingState() const;
  bool IsListedAsTried() const;
  bool WasTried() const { return saw_trial_ || IsListedAsTried(); }
  bool IsOwnEntry(const StoredRevisions::Tried& entry) const;
  bool IsRequestedRelease() const;
  bool AnyStarted() const;

  const LeaseKernel& kernel_;
  const TrialOptions& options_;
  StoredRevisions stored_;
  std::map<std::string, Command> commands_;

  // What this process has seen of its revision.
  bool proven_ = false;
  bool saw_trial_ = false;
  bool holder_has_trials_ = true;  // the last one that we saw
  Deadline request_after_;
  // Until then, a Service could not reach this pod as the leader.
  bool containers_ready_ = !options_.has_service;

  // Of our last term.
  RevisionState state_ = RevisionState::kUntried;
  RevisionState published_ = RevisionState::kUntried;
  Instant began_;
  bool ended_ = false;  // a command has, before the proof
  std::string stop_;    // why the commands must stop
  bool draining_ = false;
};

}  // namespace tenure

#endif  // TENURE_AUTHORITY_POLICY_TRIALS_H_
