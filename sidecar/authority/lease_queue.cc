#include "sidecar/authority/lease_queue.h"

#include <algorithm>
#include <cstdint>
#include <utility>

#include "sidecar/authority/run_id.h"
#include "sidecar/authority/term.h"
#include "sidecar/base/text.h"

namespace tenure {
namespace {

using std::chrono::microseconds;
using std::chrono::milliseconds;

constexpr std::string_view kAnyPod = "*";
constexpr std::size_t kLongestPodHash = 32;
constexpr Duration kLeastTurn = milliseconds(500);
// Longer than the interval at which a pod without a watch reads the Lease.
constexpr Duration kTurnToPoll = milliseconds(2000);
constexpr Duration kOpenTurn = milliseconds(3000);
// The length tells other pods that a slow holder has left the open turn.
constexpr Duration kLeastSlowTurn = milliseconds(3200);
// A prime, so that it does not always fall to the same one of a few pods.
constexpr std::int32_t kTermsPerOpenTurn = 17;
// The turn of a pod with a round trip of 100 ms.
constexpr Duration kSlowPodsTurn = milliseconds(800);
constexpr int kUnusedOpenTurns = 2;
constexpr Duration kRareOpenTurnInterval = std::chrono::minutes(1);
// A longer term leaves a gap between two renewals.
constexpr Duration kShortTerm = milliseconds(4000);
// After one such term, its holder lets the other pods go first anyway.
constexpr int kTermsOutOfTurn = 2;
constexpr Duration kUsualClockSkew = milliseconds(2000);

// By wall clocks, so it may decide the order of pods and nothing else.
Duration WallAge(const std::optional<WallTime>& then, WallTime now) {
  return std::min<microseconds>(
      std::chrono::abs(now.since_epoch - then.value_or(WallTime{}).since_epoch),
      std::chrono::days(1));
}

}  // namespace

std::string QueueText(const std::vector<QueueEntry>& entries) {
  std::string text;
  for (const QueueEntry& entry : entries) {
    if (!text.empty()) text += '\n';
    text += entry.pod + " " + std::to_string(entry.turn / milliseconds(1));
  }
  return text;
}

std::vector<QueueEntry> ReadQueue(std::string_view text) {
  std::vector<QueueEntry> entries;
  // A full queue still has room for an open turn.
  while (!text.empty() && entries.size() <= kMaxQueuedPods) {
    std::string_view line = TakeUntil(&text, "\n");
    const std::string_view pod = TakeUntil(&line, " ");
    const auto turn = ReadNumber<std::uint32_t>(Trimmed(line));
    if (!turn || pod.empty() || pod.size() > kLongestPodHash) continue;
    entries.push_back({std::string(pod),
                       std::min<Duration>(milliseconds(*turn), kMaxQueueTurn)});
  }
  return entries;
}

bool MayKeepTryingToQueue(Duration write) { return write * 2 <= kOpenTurn; }

LeaseQueue::LeaseQueue(const AuthorityOptions& options)
    : identity_(options.identity),
      pod_(ShortHash(options.identity)),
      lease_duration_(
          std::chrono::seconds(options.times.lease_duration_seconds)),
      earliest_renewal_(options.times.renew_interval / 10 * 9),
      jitter_(milliseconds(options.jitter_seed % 50)) {}

void LeaseQueue::OnRecord(const LeaseRecord& before, const LeaseRecord& after,
                          bool waiting, const Moment& now) {
  const bool changed = Changed(before, after);
  // No pod could use its turn during a pause.
  if (before.paused != after.paused) {
    changed_at_ = now.instant;
    released_before_ = Duration{0};
  }
  if (!changed && before.queue == after.queue) return;
  const bool was_queued = Queued();
  const std::vector<QueueEntry> earlier =
      std::exchange(entries_, ReadQueue(after.queue));
  if (was_queued != Queued()) retry_after_ = Deadline{};
  if (was_queued && !Queued()) joined_ = false;
  const bool new_term =
      before.generation && before.generation != after.generation;
  if (new_term || (IsReleased(after) && !released_)) {
    edit_term_ended_ = true;
    if (std::exchange(retry_in_next_term_, false)) retry_after_ = Deadline{};
  }
  if (earlier.empty() || entries_.empty() ||
      earlier.front().pod != entries_.front().pod) {
    terms_out_of_turn_ = 0;
  } else if (new_term) {
    terms_out_of_turn_ = std::min(terms_out_of_turn_ + 1, kTermsOutOfTurn);
  }
  for (const QueueEntry& entry : entries_) {
    if (entry.pod != kAnyPod) {
      if (entry.turn >= kSlowPodsTurn) unused_open_turns_ = 0;
    } else if (changed) {
      unused_open_turns_ = std::min(unused_open_turns_ + 1, kUnusedOpenTurns);
      rare_open_turn_ = {now.instant, kRareOpenTurnInterval};
    }
  }
  // On a slow server, an open turn is every pod's only chance to join, and has
  // room for one write. So it starts again for the pods that lost the race.
  const bool slow_turn = !entries_.empty() && entries_.front().pod == kAnyPod &&
                         entries_.front().turn >= kLeastSlowTurn;
  // Pods that leave and join again must not prolong it without end.
  if (changed) most_entries_ = 0;
  if (entries_.size() > most_entries_) {
    most_entries_ = entries_.size();
    if (slow_turn) changed_at_ = now.instant;
  }
  if (!changed) return;
  released_ = IsReleased(after);
  changed_at_ = now.instant;
  editable_ = {now.instant,
               before.uid.empty() ? Duration{0} : earliest_renewal_};
  // Dead entries must not block a series of pods that each live only briefly.
  released_before_ =
      before.uid.empty()
          ? AtLeastZero(WallAge(after.renew_time, now.wall) - kUsualClockSkew)
          : Duration{0};
  if (!waiting || after.holder == identity_) {
    passed_over_ = false;
  } else if (slow_turn) {
    passed_over_ = !after.write.starts_with(identity_ + ":");
  } else if (new_term && !before.write.starts_with(identity_ + ":")) {
    passed_over_ = true;
    if (was_queued && !Queued()) {
      extra_turn_ = std::min(extra_turn_ + kTurnToPoll, kMaxQueueTurn);
    }
  }
}

void LeaseQueue::RetryInNextTerm() {
  retry_in_next_term_ = !edit_term_ended_;
  if (edit_term_ended_) retry_after_ = Deadline{};
}

bool LeaseQueue::Queued() const {
  return std::ranges::count(entries_, pod_, &QueueEntry::pod) > 0;
}

bool LeaseQueue::HasOtherPods() const {
  return std::ranges::any_of(entries_, [this](const QueueEntry& entry) {
    return entry.pod != pod_ && entry.pod != kAnyPod;
  });
}

// However many queued pods have died, a caller that only tries gets the lease.
// Queued pods that are alive still go before it.
Duration LeaseQueue::TurnsLimit() const {
  Duration open = kOpenTurn;
  Duration longest{0};
  for (const QueueEntry& entry : entries_) {
    Duration& most = entry.pod == kAnyPod ? open : longest;
    most = std::max(most, entry.turn);
  }
  return std::min(open + longest, lease_duration_) +
         (Queued() ? Duration{0} : kLeastTurn);
}

Duration LeaseQueue::TurnsElapsed(const Instant& now) const {
  const Duration elapsed = released_before_ + ShortestElapsed(changed_at_, now);
  // Earlier releases ignore the queue and never remove a dead entry. Beside
  // them, a pod that keeps waiting for its turn would starve.
  const bool over =
      elapsed >= TurnsLimit() || terms_out_of_turn_ == kTermsOutOfTurn;
  return over ? Duration::max() : elapsed;
}

Duration LeaseQueue::TurnIn(const Instant& now, Duration courtesy) const {
  if (!released_) return Duration{0};
  Duration ahead{0};
  for (const QueueEntry& entry : entries_) {
    if (entry.pod == pod_) break;
    ahead += entry.turn;
  }
  if (ahead == Duration{0}) return ahead;
  return AtLeastZero(std::min(ahead + courtesy, TurnsLimit()) -
                     TurnsElapsed(now));
}

Duration LeaseQueue::EditIn(bool waiting, const Instant& now) const {
  // An open turn is for the pods that could not join in time.
  const bool joins = waiting &&
                     (passed_over_ || (HasOtherPods() && !released_)) &&
                     entries_.size() < kMaxQueuedPods;
  if (Queued() ? waiting || !joined_ : !joins) return Duration::max();
  const Duration retry_in = retry_after_.Remaining(now);
  if (released_) {
    // Any pod may leave, or its turn would be wasted.
    const bool allowed =
        Queued() || (!entries_.empty() && entries_.front().pod == kAnyPod &&
                     TurnsElapsed(now) < entries_.front().turn);
    return allowed ? retry_in : Duration::max();
  }
  if (editable_.Passed(now)) return Duration::max();
  return std::max(retry_in, jitter_ - LongestElapsed(changed_at_, now));
}

std::string LeaseQueue::StartEdit(Duration round_trip, bool polls,
                                  const Instant& now) {
  retry_after_ = Deadline{now, kCheckAgain};
  edit_term_ended_ = retry_in_next_term_ = false;
  std::vector<QueueEntry> entries = entries_;
  const auto own = [this](const QueueEntry& one) { return one.pod == pod_; };
  if (std::erase_if(entries, own) == 0) {
    joined_ = true;
    // The pod must hear of the release, finish a request, and send its own.
    const Duration turn = kLeastTurn + round_trip * 3 + extra_turn_ +
                          (polls ? kTurnToPoll : Duration{0});
    entries.push_back({pod_, std::min(turn, kMaxQueueTurn)});
  }
  return QueueText(entries);
}

std::string LeaseQueue::ForAcquisition(const Instant& now) const {
  std::vector<QueueEntry> kept;
  Duration turn_end{0};
  bool ahead = released_;
  for (const QueueEntry& entry : entries_) {
    turn_end += entry.turn;
    if (entry.pod == pod_) {
      ahead = false;
    } else if (entry.pod != kAnyPod &&
               (!ahead || TurnsElapsed(now) < turn_end)) {
      kept.push_back(entry);
    }
  }
  return QueueText(kept);
}

std::string LeaseQueue::ForBusyRelease(
    const LeaseRecord& record, const Moment& now,
    std::optional<Duration> slow_write) const {
  std::vector<QueueEntry> entries = entries_;
  const bool due = record.transitions.value_or(0) % kTermsPerOpenTurn ==
                       kTermsPerOpenTurn - 1 &&
                   WallAge(record.acquire_time, now.wall) < kShortTerm &&
                   (unused_open_turns_ < kUnusedOpenTurns ||
                    rare_open_turn_.Passed(now.instant));
  if (due || slow_write) {
    const Duration turn =
        slow_write ? std::clamp(*slow_write * 2, kLeastSlowTurn, kMaxQueueTurn)
                   : kOpenTurn;
    entries.insert(entries.begin(), {std::string(kAnyPod), turn});
  }
  return QueueText(entries);
}

}  // namespace tenure
