#include "sidecar/daemon/report/pending_attempts.h"

#include <algorithm>

namespace tenure::report {

using EventKind = status::RunEvent::Kind;
using AttemptState = status::Attempt::State;

void PendingAttempts::On(const status::RunEvent& event, const Moment& now) {
  const auto own = entries_.extract(event.caller);
  if (event.kind == EventKind::kEnded) return;
  std::string cause = own ? own.mapped().due.attempt.cause : "";
  // Each request for a grant has a new id, so a repeated one is known by its
  // run.
  std::erase_if(entries_, [&](const auto& other) {
    const auto& [lease, attempt] = other.second.due;
    const bool repeated = !other.second.waits &&
                          attempt.state == AttemptState::kGaveUp &&
                          attempt.id == event.id && attempt.key == event.key &&
                          lease == event.lease;
    if (repeated) cause = attempt.cause;
    return repeated;
  });
  if (entries_.size() >= kMaxPending) return;
  if (!event.cause.empty()) cause = event.cause;
  const bool started = event.kind == EventKind::kStarted;
  entries_[event.caller] = {
      {event.lease,
       {event.key, event.id,
        started ? AttemptState::kStarted : AttemptState::kGaveUp, now.wall,
        pod_, started ? "" : cause}},
      event.kind == EventKind::kWaits,
      {now.instant, kDelay}};
}

void PendingAttempts::EndAll(const Moment& now) {
  for (auto& [caller, entry] : entries_) {
    if (std::exchange(entry.waits, false)) entry.due.attempt.time = now.wall;
    entry.delay = {};
  }
}

Duration PendingAttempts::DueIn(const Instant& now) const {
  Duration due = Duration::max();
  for (const auto& [caller, entry] : entries_) {
    if (!entry.waits) due = std::min(due, entry.delay.Remaining(now));
  }
  return due;
}

std::vector<PendingAttempts::Due> PendingAttempts::Take(const Instant& now) {
  std::vector<Due> taken;
  std::erase_if(entries_, [&](const auto& one) {
    if (one.second.waits || !one.second.delay.Passed(now)) return false;
    taken.push_back(one.second.due);
    return true;
  });
  std::ranges::sort(taken, {}, [](const Due& one) { return one.attempt.time; });
  return taken;
}

}  // namespace tenure::report
