#include "sidecar/authority/policy/term_verdict.h"

#include <algorithm>
#include <chrono>

#include "sidecar/authority/policy/trial_times.h"

namespace tenure {

using std::chrono::seconds;

void TermVerdict::OnHealth(const KeepRun& report, const Instant& now) {
  const std::string& by = report.run.by;
  if (!report.healthy ||
      (commands_.size() == kMaxCommands && !commands_.contains(by)))
    return;
  Command& command = commands_[by];
  command.connected = true;
  command.start_limit = report.start_limit;
  if (!*report.healthy || !command.started) {
    command.ready_since.reset();
  } else if (!command.ready_since) {
    command.ready_since = now;
  }
}

void TermVerdict::OnStarted(const std::string& by, const Instant& now) {
  const auto command = commands_.find(by);
  if (command == commands_.end()) return;
  if (!AnyStarted()) term_.clock = started_ = now;
  command->second.started = true;
}

// A command that was told to stop gets no verdict.
void TermVerdict::OnEnded(const FinishWork& job, const Instant& now) {
  const auto command = commands_.find(job.run.by);
  if (command == commands_.end()) return;
  const bool judged =
      command->second.started && state() != RevisionState::kUntried;
  const bool was_ready = command->second.ready_since.has_value();
  const std::optional<Duration> all_ready_for = ReadyFor(now);
  commands_.erase(command);
  if (!judged || (job.code != 0 && !job.failed)) return;
  const bool proven = state() == RevisionState::kProven;
  if (!job.failed && (was_ready || proven)) {
    if (all_ready_for && commands_.empty()) Prove(*all_ready_for, now);
    return;
  }
  term_.broken |= !proven && !commands_.empty();
  term_.state = RevisionState::kFailed;
  for (auto& [by, other] : commands_) other.ready_since.reset();
}

// The end of a killed container's command is reported after its connection has
// closed, and still counts.
void TermVerdict::OnLeft(const std::string& by) {
  const auto command = commands_.find(by);
  if (command == commands_.end()) return;
  command->second.connected = false;
  command->second.ready_since.reset();
  if (!command->second.started) commands_.erase(command);
}

void TermVerdict::Begin(RevisionState state, bool doubles,
                        const StoredRevisions& stored, const Instant& now) {
  term_.state = state;
  term_.unready_before = stored.unready ? stored.unready->number : 0;
  term_.doubles = doubles;
  term_.usual_start = seconds(stored.healthy ? stored.healthy->number : 0);
  term_.clock = now;
}

void TermVerdict::Judge(const Instant& now) {
  if (commands_.empty()) return;
  const std::optional<Duration> ready_for = ReadyFor(now);
  if (!ready_for) {
    term_.overdue |= ShortestElapsed(term_.clock, now) >= Timeout();
    if (term_.overdue) term_.state = RevisionState::kFailed;
    return;
  }
  term_.overdue = false;
  term_.unready_before = 0;
  if (*ready_for >= proof_) Prove(*ready_for, now);
  if (state() == RevisionState::kProven) term_.clock = now;
}

void TermVerdict::Reset() {
  term_ = {};
  std::erase_if(commands_,
                [](const auto& one) { return !one.second.connected; });
  for (auto& [by, command] : commands_) {
    command.started = false;
    command.ready_since.reset();
  }
}

void TermVerdict::Describe(const std::string& generation,
                           StoredRevisions* stored) const {
  if (term_.overdue) {
    stored->unready = {generation, term_.unready_before + 1};
  } else if (term_.unready_before == 0) {
    stored->unready.reset();
  }
  if (!term_.start) return;
  stored->healthy = {generation, static_cast<int>(*term_.start / seconds(1))};
}

void TermVerdict::Prove(Duration ready_for, const Instant& now) {
  if (term_.broken) return;
  term_.state = RevisionState::kProven;
  if (!term_.start)
    term_.start = AtLeastZero(ShortestElapsed(started_, now) - ready_for);
}

std::optional<Duration> TermVerdict::ReadyFor(const Instant& now) const {
  Duration shortest = Duration::max();
  for (const auto& [by, command] : commands_) {
    if (!command.ready_since) return std::nullopt;
    shortest = std::min(shortest, ShortestElapsed(*command.ready_since, now));
  }
  return shortest;
}

Duration TermVerdict::Timeout() const {
  Duration timeout = timeout_;
  if (timeout == Duration{0}) {
    for (const auto& [by, command] : commands_)
      timeout = std::max(timeout, command.start_limit);
    // Nothing states the time, so a program that starts slowly gets more.
    if (timeout == Duration{0} || timeout == kDefaultTrialTimeout)
      timeout = std::max<Duration>(kDefaultTrialTimeout, term_.usual_start * 2);
  }
  return DoubledTimeout(timeout, term_.doubles ? term_.unready_before : 0);
}

bool TermVerdict::AnyWaitsOrRuns() const {
  return std::ranges::any_of(
      commands_, [](const auto& one) { return one.second.connected; });
}

bool TermVerdict::AnyStarted() const {
  return std::ranges::any_of(
      commands_, [](const auto& one) { return one.second.started; });
}

}  // namespace tenure
