#include "sidecar/authority/policy/trials.h"

#include <algorithm>
#include <chrono>
#include <vector>

#include "sidecar/authority/policy/trial_times.h"

namespace tenure {
namespace {

// Other pods go first for this long. It also covers the time in which the pods
// of a revision that is being removed get their SIGTERM.
constexpr Duration kLowerPriority = std::chrono::seconds(5);
// The default progress deadline of a Deployment, which bounds minReadySeconds.
constexpr Duration kProofIsRevocable = std::chrono::minutes(10);

}  // namespace

Trials::Trials(const LeaseKernel& kernel)
    : kernel_(kernel),
      options_(kernel.options().trial),
      pod_(PodOf(kernel.options().identity)),
      memory_(options_.revision, pod_),
      term_(ProofTime(std::chrono::seconds(
                kernel.options().times.lease_duration_seconds)),
            options_.timeout) {}

void Trials::OnEffects(const Effects& effects) {
  if (!enabled()) return;
  if (effects.seen != Effects::Seen::kNothing) OnRecord();
  if (effects.change == Effects::Change::kAcquired) term_.Reset();
}

void Trials::OnRecord() {
  const Instant& now = kernel_.now().instant;
  const LeaseRecord& record = kernel_.record();
  stored_ = ReadRevisions(record);
  memory_.OnRecord(stored_);
  if (!HolderIsUnready(record)) {
    overdue_since_.reset();
  } else if (!overdue_since_) {
    overdue_since_ = now;
    if (stored_.Leads(options_.revision, RevisionState::kFailed))
      own_unready_ = stored_.unready->number;
  }
  if (!stored_.unready) own_unready_ = 0;
  if (record.holder.empty()) return;
  holder_pod_ = PodOf(record.holder);
  holder_has_trials_ = stored_.leader.has_value();
  if (stored_.leader && stored_.leader->state == RevisionState::kTrial) {
    last_on_trial_ = stored_.leader->revision;
    revocable_ = Deadline{now, kProofIsRevocable};
  }
}

void Trials::Judge() {
  if (!enabled() || !kernel_.holding()) return;
  const Instant& now = kernel_.now().instant;
  if (term_.state() == RevisionState::kUntried) {
    const RevisionState first = FirstState();
    if (first == RevisionState::kUntried) return;
    // A revision that may be bad must not keep a proven one waiting for long.
    const bool doubles = memory_.proven() || stored_.proven.empty();
    term_.Begin(first, doubles && first != RevisionState::kTrial, stored_, now);
  }
  if (!stopping()) term_.Judge(now);
  if (term_.state() == RevisionState::kProven) memory_.OnProof();
}

// The end of a command that was stopped for a lost term says nothing.
void Trials::OnEnded(const FinishWork& job) {
  if (kernel_.InTerm(job.generation)) {
    term_.OnEnded(job, kernel_.now().instant);
  } else {
    term_.Forget(job.run.by);
  }
}

// The pod may hold the lease for an init container, long before its commands.
RevisionState Trials::FirstState() const {
  if (memory_.proven()) {
    return memory_.failed_last() ? RevisionState::kFailed
                                 : RevisionState::kProven;
  }
  // Any pod of the revision may take the lease that one has requested, and a
  // trial goes on after an outage or an eviction.
  if (IsChosen() || stored_.Leads(options_.revision, RevisionState::kTrial))
    return RevisionState::kTrial;
  if (!memory_.untried()) return RevisionState::kFailed;
  return term_.AnyWaitsOrRuns() ? RevisionState::kTrial
                                : RevisionState::kUntried;
}

bool Trials::renewal_due() const {
  return term_.state() != published_ || term_.overdue() != published_overdue_;
}

std::string Trials::StopReason() const {
  if (!kernel_.holding()) return "";
  if (term_.broken()) return "another command of this pod has failed";
  if (stored_.request.empty()) return "";
  return stored_.request == options_.revision
             ? "it has stayed unready, and a standby has requested the lease"
             : "revision " + stored_.request + " has requested the lease";
}

Duration Trials::EditIn(const Instant& now) const {
  if (draining_) {
    return stored_.TriedIn(options_.revision) == pod_ ? Duration{0}
                                                      : Duration::max();
  }
  if (!term_.AnyWaitsOrRuns() || !stored_.leader || !stored_.request.empty())
    return Duration::max();
  const RevisionState holder = stored_.leader->state;
  const bool same = stored_.leader->revision == options_.revision;
  if (memory_.untried()) {
    return !same && holder != RevisionState::kTrial && containers_ready_
               ? Duration{0}
               : Duration::max();
  }
  if (!same && holder == RevisionState::kFailed && !memory_.failed_last())
    return Duration{0};
  // A slow first installation is not interrupted.
  if (!overdue_since_ || (same && !memory_.proven())) return Duration::max();
  return Deadline{*overdue_since_, UnreadyRequestDelay()}.Remaining(now);
}

// At first the fault may lie in the holder's pod. After that, if a failed
// revision is listed, they take turns: the more recently one was unready, the
// later it asks. All of them ask later than a revision that has not failed.
Duration Trials::UnreadyRequestDelay() const {
  const int unready = stored_.unready->number;
  if (unready == 1 || stored_.tried.empty())
    return memory_.proven() ? Duration{0} : kLowerPriority;
  return kLowerPriority / (1 + std::clamp(unready - own_unready_, 0, 4));
}

bool Trials::GoesLast() const {
  return memory_.blamed() && !stored_.proven.empty();
}

Duration Trials::AcquireDelay() const {
  const bool waits =
      IsRequestedRelease() ? stored_.request != options_.revision : GoesLast();
  return waits ? kLowerPriority : Duration{0};
}

bool Trials::IsChosen() const {
  return IsRequestedRelease() && stored_.request == options_.revision &&
         stored_.leader->revision != options_.revision;
}

std::optional<std::string> Trials::ForWrite(RequestKind kind,
                                            std::int64_t generation) {
  if (!enabled() || generation == 0) return std::nullopt;
  const bool acquires = kind == RequestKind::kAcquire;
  const std::string& revision = options_.revision;
  const std::string term = std::to_string(generation);
  StoredRevisions next = stored_;
  published_ = acquires ? FirstState() : term_.state();
  published_overdue_ = !acquires && term_.overdue();
  next.leader = {term, revision, published_};
  if (acquires) {
    next.request.clear();
    if (RevokesProof()) next.tried = {{stored_.leader->revision, holder_pod_}};
  } else if (published_ != RevisionState::kUntried) {
    term_.Describe(term, &next);
  }
  if (memory_.proven()) {
    next.proven = {revision};
  } else if (published_ != RevisionState::kUntried) {
    next.tried = {{revision, pod_}};
  }
  if (memory_.proven() || draining_) RemoveEntry(&next);
  return RevisionsText(next);
}

bool Trials::RevokesProof() const {
  return memory_.proven() && last_on_trial_ != options_.revision &&
         stored_.Leads(last_on_trial_, RevisionState::kFailed) &&
         std::ranges::count(stored_.proven, last_on_trial_) > 0 &&
         !revocable_.Passed(kernel_.now().instant);
}

std::string Trials::ForNote() const {
  StoredRevisions next = stored_;
  if (draining_) {
    RemoveEntry(&next);
  } else {
    next.request = options_.revision;
  }
  return RevisionsText(next);
}

void Trials::RemoveEntry(StoredRevisions* revisions) const {
  std::erase_if(revisions->tried, [this](const auto& entry) {
    return entry.revision == options_.revision;
  });
}

RevisionState Trials::State() const {
  if (memory_.proven()) return RevisionState::kProven;
  if (kernel_.holding()) return term_.state();
  if (!kernel_.record().holder.empty() &&
      stored_.Leads(options_.revision, RevisionState::kTrial)) {
    return RevisionState::kTrial;
  }
  return memory_.untried() ? RevisionState::kUntried : RevisionState::kFailed;
}

RevisionSnapshot Trials::Describe() const {
  if (!enabled()) return {};
  // A Service cannot wait for the proof.
  const bool serves = options_.has_service && kernel_.holding() &&
                      !stopping() && term_.AnyStarted();
  return {.name = options_.revision,
          .state = RevisionStateName(State()),
          .ready = memory_.proven() || serves ||
                   (memory_.untried() && !holder_has_trials_),
          .stop = StopReason(),
          .unready = kernel_.holding() && term_.overdue()};
}

std::string Trials::FailureWarning() const {
  if (!enabled() || State() != RevisionState::kFailed) return "";
  return "Revision " + options_.revision +
         " has failed its trial: its command ended, or was not ready in the "
         "time that its startup probe or --trial-timeout allows. Roll back or "
         "deploy a fix, then delete the pods of that revision that remain. To "
         "try it again, only delete them";
}

bool Trials::IsRequestedRelease() const {
  return kernel_.record().holder.empty() && !stored_.request.empty();
}

}  // namespace tenure
