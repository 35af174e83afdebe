#include "sidecar/core/authority/policy/trials.h"

#include <algorithm>
#include <chrono>
#include <vector>

#include "sidecar/core/authority/policy/trial_times.h"

namespace tenure {
namespace {

// Other pods go first for this long. It also covers the time in which the pods
// of a revision that is being removed get their SIGTERM.
constexpr Duration kLowerPriority = std::chrono::seconds(5);

Duration ProofOf(const LeaseKernel& kernel) {
  return ProofTime(
      std::chrono::seconds(kernel.options().times.lease_duration_seconds));
}

}  // namespace

Trials::Trials(const LeaseKernel& kernel)
    : kernel_(kernel),
      options_(kernel.options().trial),
      pod_(PodOf(kernel.options().identity)),
      workload_(WorkloadOf(pod_, options_.revision)),
      memory_(options_.revision, pod_),
      retries_(options_.revision, ProofOf(kernel), options_.timeout),
      term_(ProofOf(kernel), options_.timeout == Duration{0}
                                 ? kDefaultTrialTimeout
                                 : options_.timeout) {}

void Trials::OnEffects(const Effects& effects) {
  if (!enabled()) return;
  if (effects.seen != Effects::Seen::kNothing) OnRecord();
  if (effects.change != Effects::Change::kAcquired) return;
  term_.Reset();
  owns_from_ = Deadline{kernel_.now().instant, kDefaultTrialTimeout};
}

void Trials::OnRecord() {
  const Instant& now = kernel_.now().instant;
  stored_ = ReadRevisions(kernel_.record());
  memory_.OnRecord(stored_);
  retries_.OnRecord(stored_, now);
  if (kernel_.record().holder.empty()) return;
  holder_has_trials_ = stored_.leader.has_value();
  if (stored_.leader && stored_.leader->state == RevisionState::kTrial) {
    last_on_trial_ = stored_.leader->revision;
    new_until_ = Deadline{now, kDefaultTrialTimeout};
  }
}

void Trials::Judge() {
  if (!enabled() || !kernel_.holding()) return;
  if (term_.state() == RevisionState::kUntried) {
    const RevisionState first = FirstState();
    if (first == RevisionState::kUntried) return;
    term_.Begin(first);
  }
  if (!stopping()) term_.Judge(memory_.proven(), kernel_.now().instant);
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
  if (IsCopy()) return RevisionState::kFailed;
  if (memory_.proven()) {
    return memory_.failed_last() ? RevisionState::kFailed
                                 : RevisionState::kProven;
  }
  // A trial goes on after an outage or an eviction.
  if (IsChosen() || stored_.Leads(options_.revision, RevisionState::kTrial))
    return RevisionState::kTrial;
  if (!memory_.untried()) return RevisionState::kFailed;
  return term_.AnyWaitsOrRuns() ? RevisionState::kTrial
                                : RevisionState::kUntried;
}

bool Trials::renewal_due() const { return term_.state() != published_; }

std::string Trials::StopReason() const {
  if (!kernel_.holding()) return "";
  if (term_.broken()) return "another command of this pod has failed";
  if (stored_.request.empty()) return "";
  return "revision " + stored_.request + " has requested the lease";
}

Duration Trials::EditIn(const Instant& now) const {
  if (draining_) {
    return stored_.TriedIn(options_.revision) == pod_ ? Duration{0}
                                                      : Duration::max();
  }
  if (!term_.AnyWaitsOrRuns() || !stored_.leader || !stored_.request.empty() ||
      stored_.leader->revision == options_.revision) {
    return Duration::max();
  }
  // A copy only enters itself as failed, so that people hear of it.
  if (IsCopy()) return stored_.tried.empty() ? Duration{0} : Duration::max();
  return RequestIn(now);
}

// REQUIRES: another revision leads, or has led last.
Duration Trials::RequestIn(const Instant& now) const {
  const StoredRevisions::Leader& leader = *stored_.leader;
  if (leader.workload() != workload_)
    return IsCopy() ? Duration::max() : Duration{0};
  if (memory_.untried())
    return containers_ready_ ? Duration{0} : Duration::max();
  if (!memory_.proven())
    return retries_.DueIn(leader, IsNew(leader.revision), now);
  // A revision that has failed too may not cut the other's start short.
  return leader.state == RevisionState::kFailed &&
                 (!memory_.failed_last() || leader.timed_out)
             ? Duration{0}
             : Duration::max();
}

bool Trials::IsNew(const std::string& revision) const {
  return revision == last_on_trial_ &&
         !new_until_.Passed(kernel_.now().instant);
}

bool Trials::GoesLast() const {
  return IsCopy() || (memory_.failed() && !stored_.proven.empty());
}

Duration Trials::AcquireDelay() const {
  const bool waits = IsRequestedRelease() ? !IsChosen() : GoesLast();
  return waits ? kLowerPriority : Duration{0};
}

// A failed pod leaves the attempt of a new one to it, or would use up a retry.
bool Trials::IsChosen() const {
  return IsRequestedRelease() && stored_.request == options_.revision &&
         (!memory_.failed() || RequestIn(kernel_.now().instant) == Duration{0});
}

std::optional<std::string> Trials::ForWrite(RequestKind kind,
                                            std::int64_t generation) {
  if (!enabled() || generation == 0) return std::nullopt;
  const bool acquires = kind == RequestKind::kAcquire;
  const std::string& revision = options_.revision;
  StoredRevisions next = stored_;
  published_ = acquires ? FirstState() : term_.state();
  next.leader = {std::to_string(generation), revision, published_};
  next.owner = stored_.Owner();
  if (next.owner == workload_ ||
      (!acquires && owns_from_.Passed(kernel_.now().instant))) {
    next.owner.clear();
  }
  if (acquires) {
    next.request.clear();
    if (published_ == RevisionState::kTrial)
      retries_.OnTrial(memory_.failed() && IsChosen(), &next);
    if (const auto& last = stored_.leader;
        memory_.proven() && last && last->revision != revision &&
        last->state == RevisionState::kFailed && IsNew(last->revision) &&
        std::ranges::count(stored_.proven, last->revision) > 0) {
      next.tried = {{last->revision, last->pod}};  // rule 4
    }
  } else {
    term_.Describe(&*next.leader);
    if (term_.spent() && IsNew(revision)) retries_.OnLastAttempt(&next);
  }
  if (memory_.proven()) {
    next.proven = {revision};
  } else if (!acquires && term_.began()) {
    next.tried = {{revision, pod_}};
  }
  if (memory_.proven() || draining_) RemoveEntry(&next);
  return RevisionsText(next);
}

std::string Trials::ForNote() const {
  StoredRevisions next = stored_;
  if (draining_) {
    RemoveEntry(&next);
  } else if (IsCopy()) {
    next.tried = {{options_.revision, pod_}};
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
  if (IsCopy()) return RevisionState::kFailed;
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
  const RevisionState state = State();
  const bool holds = kernel_.holding();
  // A Service cannot wait for the proof, nor a rollout for a trial that a
  // holder without trials would never grant.
  const bool ready =
      state == RevisionState::kProven ||
      (options_.has_service && holds && !stopping() && term_.AnyStarted()) ||
      (memory_.untried() && !holder_has_trials_);
  const bool restart = state == RevisionState::kFailed && !holds &&
                       stored_.leader &&
                       retries_.LastIsWithin(RequestIn(kernel_.now().instant));
  return {.name = options_.revision,
          .state = RevisionStateName(state),
          .ready = ready,
          .stop = StopReason(),
          .unready = holds && term_.unready(),
          .restart = restart};
}

std::string Trials::FailureWarning() const {
  if (!enabled() || State() != RevisionState::kFailed) return "";
  if (IsCopy()) {
    return "This pod does not work, because its lease belongs to the "
           "workload " +
           stored_.Owner() + ". " + kAdviceForCopy;
  }
  return "Revision " + options_.revision +
         " has failed its trial: its command ended, or was not ready in "
         "time. " +
         kAdviceForFailure;
}

bool Trials::IsRequestedRelease() const {
  return kernel_.record().holder.empty() && !stored_.request.empty();
}

}  // namespace tenure
