#include "sidecar/core/authority/policy/term_verdict.h"

#include <algorithm>
#include <chrono>

namespace tenure {
namespace {

// This leaves an alert two minutes to fire within five.
constexpr Duration kUnreadyIsNews = std::chrono::minutes(3);
constexpr Duration kLongAttempt = std::chrono::minutes(2);

}  // namespace

void TermVerdict::OnHealth(const KeepRun& report, const Instant& now) {
  const std::string& by = report.run.by;
  if (!report.healthy ||
      (commands_.size() == kMaxCommands && !commands_.contains(by)))
    return;
  Command& command = commands_[by];
  had_commands_ = command.connected = true;
  command.start_limit = report.start_limit;
  if (!*report.healthy || !command.started) {
    command.ready_since.reset();
  } else if (!command.ready_since) {
    command.ready_since = now;
    command.was_ready = true;
  }
}

void TermVerdict::OnStarted(const std::string& by, const Instant& now) {
  const auto command = commands_.find(by);
  if (command == commands_.end()) return;
  if (!AnyStarted()) last_ready_ = started_ = now;
  term_.began = command->second.started = true;
}

// A command that was told to stop gets no verdict.
void TermVerdict::OnEnded(const FinishWork& job, const Instant& now) {
  const auto command = commands_.find(job.run.by);
  if (command == commands_.end()) return;
  const bool judged =
      command->second.started && state() != RevisionState::kUntried;
  const bool was_ready = command->second.ready_since.has_value();
  const bool all_were_ready = ReadyFor(now).has_value();
  commands_.erase(command);
  if (!judged || (job.code != 0 && !job.failed)) return;
  const bool proven = state() == RevisionState::kProven;
  if (!job.failed && (was_ready || proven)) {
    if (all_were_ready && commands_.empty()) Prove();
    return;
  }
  // The kubelet may restart a container before an old pod has asked.
  term_.broken |=
      state() == RevisionState::kTrial || (!proven && !commands_.empty());
  Fail(ShortestElapsed(started_, now) > kLongAttempt);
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

void TermVerdict::Judge(bool proven, const Instant& now) {
  const std::optional<Duration> ready_for = ReadyFor(now);
  if (!AnyStarted() || ready_for) {
    term_.unready = term_.timed_out = false;
    last_ready_ = now;
    if (AnyStarted() && *ready_for >= proof_) Prove();
    return;
  }
  const Duration unready_for = ShortestElapsed(last_ready_, now);
  Duration start_limit{0};
  for (const auto& [by, command] : commands_)
    start_limit = std::max(start_limit, command.start_limit);
  term_.timed_out = !proven && unready_for >= timeout_ &&
                    ShortestElapsed(started_, now) - start_limit >= timeout_;
  term_.unready = term_.timed_out || unready_for >= kUnreadyIsNews;
  if (term_.timed_out) Fail(/*late=*/true);
}

void TermVerdict::Reset() {
  term_ = {};
  std::erase_if(commands_,
                [](const auto& one) { return !one.second.connected; });
  for (auto& [by, command] : commands_) {
    command.started = command.was_ready = false;
    command.ready_since.reset();
  }
}

void TermVerdict::Describe(StoredRevisions::Leader* leader) const {
  leader->healthy = term_.healthy;
  leader->unready = term_.unready;
  leader->timed_out = term_.timed_out;
}

void TermVerdict::Prove() {
  if (term_.broken) return;
  term_.state = RevisionState::kProven;
  term_.healthy = true;
}

// A term that began as failed has displaced nobody, and is no attempt.
void TermVerdict::Fail(bool late) {
  term_.spent |= late && state() != RevisionState::kFailed;
  term_.state = RevisionState::kFailed;
}

std::optional<Duration> TermVerdict::ReadyFor(const Instant& now) const {
  Duration shortest = Duration::max();
  for (const auto& [by, command] : commands_) {
    if (!command.ready_since) return std::nullopt;
    shortest = std::min(shortest, ShortestElapsed(*command.ready_since, now));
  }
  return shortest;
}

bool TermVerdict::AnyWaitsOrRuns() const {
  return std::ranges::any_of(
      commands_, [](const auto& one) { return one.second.connected; });
}

bool TermVerdict::AnyStarted() const {
  return std::ranges::any_of(
      commands_, [](const auto& one) { return one.second.started; });
}

bool TermVerdict::Serves() const {
  if (commands_.empty()) return !had_commands_;
  return std::ranges::all_of(
      commands_, [](const auto& one) { return one.second.was_ready; });
}

}  // namespace tenure
