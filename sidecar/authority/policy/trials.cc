#include "sidecar/authority/policy/trials.h"

#include <algorithm>
#include <chrono>
#include <utility>
#include <vector>

namespace tenure {
namespace {

// Other pods go first for this long. It also covers the time in which the pods
// of a revision that is being removed get their SIGTERM.
constexpr Duration kLowerPriority = std::chrono::seconds(5);

template <typename Item>
void PutFirst(Item item, std::vector<Item>* list) {
  list->insert(list->begin(), std::move(item));
  list->resize(std::min(list->size(), kMaxRevisions));
}

}  // namespace

void Trials::OnEffects(const Effects& effects) {
  if (!enabled()) return;
  if (effects.seen != Effects::Seen::kNothing) OnRecord();
  if (effects.change == Effects::Change::kAcquired) BeginTerm();
  if (!kernel_.holding()) {
    ended_ = false;
    stop_.clear();
  } else if (!stored_.request.empty()) {
    stop_ = "revision " + stored_.request + " has requested the lease";
  }
}

void Trials::OnRecord() {
  const bool was_listed = IsListedAsTried();
  stored_ = ReadRevisions(kernel_.record());
  if (was_listed && !IsListedAsTried())
    request_after_ = Deadline{kernel_.now().instant, kLowerPriority};
  proven_ |= std::ranges::count(stored_.proven, options_.revision) > 0;
  // A request is granted only once, even if the acquisition then fails.
  saw_trial_ |= IsChosen();
  if (kernel_.record().holder.empty()) return;
  holder_has_trials_ = stored_.leader.has_value();
  saw_trial_ |= LeadingState() != RevisionState::kUntried;
}

void Trials::BeginTerm() {
  began_ = kernel_.now().instant;
  std::erase_if(commands_,
                [](const auto& one) { return !one.second.connected; });
  for (auto& [by, command] : commands_) command = {};
}

void Trials::Judge() {
  if (!enabled() || !kernel_.holding()) return;
  const Instant& now = kernel_.now().instant;
  const auto healthy_for = [&](Duration time) {
    return !ended_ && !commands_.empty() &&
           std::ranges::all_of(commands_, [&](const auto& one) {
             const std::optional<Instant>& since = one.second.healthy_since;
             return since && ShortestElapsed(*since, now) >= time;
           });
  };
  proven_ |= healthy_for(
      std::chrono::seconds(kernel_.options().times.lease_duration_seconds));
  const bool in_time = ShortestElapsed(began_, now) < options_.timeout;
  state_ = StateOfTerm(ended_ || !(in_time || healthy_for(Duration{0})));
}

// A sidecar can take a free lease long before its pod's containers start.
RevisionState Trials::StateOfTerm(bool failed) const {
  if (proven_) return RevisionState::kProven;
  if (commands_.empty() && !ended_)
    return WasTried() ? RevisionState::kFailed : RevisionState::kUntried;
  return failed ? RevisionState::kFailed : RevisionState::kTrial;
}

void Trials::OnHealth(const std::string& by, bool healthy) {
  if (!enabled() ||
      (commands_.size() == kMaxCommands && !commands_.contains(by)))
    return;
  Command& command = commands_[by];
  command.connected = true;
  if (!healthy || !command.started) {
    command.healthy_since.reset();
  } else if (!command.healthy_since) {
    command.healthy_since = kernel_.now().instant;
  }
}

void Trials::OnStarted(const std::string& by) {
  const auto command = commands_.find(by);
  if (command == commands_.end()) return;
  if (!AnyStarted()) began_ = kernel_.now().instant;
  command->second.started = true;
}

void Trials::OnEnded(const std::string& by) {
  if (commands_.erase(by) == 0 || proven_ || !kernel_.holding()) return;
  ended_ = true;
  stop_ = "another command of this pod has ended in its trial";
}

// The end of a killed container's command is reported after its connection has
// closed, and still counts.
void Trials::OnLeft(const std::string& by) {
  const auto command = commands_.find(by);
  if (command == commands_.end()) return;
  command->second.connected = false;
  command->second.healthy_since.reset();
  if (!command->second.started) commands_.erase(command);
}

Duration Trials::EditIn(const Instant& now) const {
  if (draining_) {
    const auto own = [this](const auto& entry) { return IsOwnEntry(entry); };
    return std::ranges::any_of(stored_.tried, own) ? Duration{0}
                                                   : Duration::max();
  }
  const auto waits = [](const auto& one) { return one.second.connected; };
  if (std::ranges::none_of(commands_, waits) || !stored_.leader ||
      !stored_.request.empty() ||
      stored_.leader->revision == options_.revision) {
    return Duration::max();
  }
  const RevisionState holder = stored_.leader->state;
  const bool requests = proven_ ? holder == RevisionState::kFailed
                                : holder != RevisionState::kTrial &&
                                      !WasTried() && containers_ready_;
  return requests ? request_after_.Remaining(now) : Duration::max();
}

Duration Trials::AcquireDelay() const {
  const bool failed = !proven_ && WasTried();
  return (IsRequestedRelease() ? !IsChosen() : failed) ? kLowerPriority
                                                       : Duration{0};
}

bool Trials::IsChosen() const {
  return IsRequestedRelease() && stored_.request == options_.revision;
}

std::optional<std::string> Trials::ForWrite(RequestKind kind,
                                            std::int64_t generation) {
  if (!enabled() || generation == 0) return std::nullopt;
  StoredRevisions next = stored_;
  const std::string& revision = options_.revision;
  if (kind == RequestKind::kAcquire) {
    next.request.clear();
    state_ = StateOfTerm(/*failed=*/false);
  }
  published_ = state_;
  next.leader = {std::to_string(generation), revision, state_};
  if (proven_) {
    std::erase(next.proven, revision);
    PutFirst(revision, &next.proven);
  } else if (state_ != RevisionState::kUntried && !IsListedAsTried()) {
    PutFirst({revision, std::string(PodOf(kernel_.options().identity))},
             &next.tried);
  }
  std::erase_if(next.tried, [&](const StoredRevisions::Tried& entry) {
    return proven_ ? entry.revision == revision
                   : draining_ && IsOwnEntry(entry);
  });
  return RevisionsText(next);
}

std::string Trials::ForNote() const {
  StoredRevisions next = stored_;
  if (draining_) {
    std::erase_if(next.tried,
                  [this](const auto& entry) { return IsOwnEntry(entry); });
  } else {
    next.request = options_.revision;
  }
  return RevisionsText(next);
}

RevisionSnapshot Trials::Describe() const {
  if (!enabled()) return {};
  RevisionState state = kernel_.holding() ? state_ : LeadingState();
  if (proven_) {
    state = RevisionState::kProven;
  } else if (state == RevisionState::kUntried && WasTried()) {
    state = RevisionState::kFailed;
  }
  // A Service cannot wait for the proof.
  const bool serves =
      options_.has_service && kernel_.holding() && !stopping() && AnyStarted();
  return {.name = options_.revision,
          .state = RevisionStateName(state),
          .ready = proven_ || serves ||
                   (state == RevisionState::kUntried && !holder_has_trials_),
          .stop = stop_};
}

std::string Trials::FailureWarning() const {
  const std::string pod =
      enabled() ? FailedPod(kernel_.record(), options_.revision) : "";
  if (pod.empty()) return "";
  return "Revision " + options_.revision + " has failed its trial in pod " +
         pod +
         ": its command ended, or was not ready within --trial-timeout. Its "
         "standbys stay unready. Roll back, or delete that pod to try again";
}

// What the Lease says of our revision, if a pod of it holds the lease.
RevisionState Trials::LeadingState() const {
  const bool leads = !kernel_.record().holder.empty() && stored_.leader &&
                     stored_.leader->revision == options_.revision;
  return leads ? stored_.leader->state : RevisionState::kUntried;
}

bool Trials::IsListedAsTried() const {
  return std::ranges::count(stored_.tried, options_.revision,
                            &StoredRevisions::Tried::revision) > 0;
}

bool Trials::IsOwnEntry(const StoredRevisions::Tried& entry) const {
  return entry.pod == PodOf(kernel_.options().identity);
}

bool Trials::IsRequestedRelease() const {
  return kernel_.record().holder.empty() && !stored_.request.empty();
}

bool Trials::AnyStarted() const {
  return std::ranges::any_of(
      commands_, [](const auto& one) { return one.second.started; });
}

}  // namespace tenure
