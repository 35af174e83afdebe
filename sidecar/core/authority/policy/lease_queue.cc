#include "sidecar/core/authority/policy/lease_queue.h"

#include <algorithm>
#include <chrono>
#include <string_view>
#include <utility>
#include <vector>

#include "sidecar/core/authority/input.h"
#include "sidecar/core/authority/policy/response.h"
#include "sidecar/core/authority/run_id.h"

namespace tenure {
namespace {

using std::chrono::microseconds;
using std::chrono::milliseconds;

constexpr Duration kLeastTurn = milliseconds(500);
// Longer than the interval at which a pod without a watch reads the Lease.
constexpr Duration kTurnToPoll = milliseconds(2000);
// An open turn lasts two writes and this: four round trips of a pod 50 ms away.
constexpr Duration kOpenTurnMargin = milliseconds(200);
// It is a prime, so that the open turn does not always fall to the same pod.
constexpr std::int32_t kOpenTurnEvery = 17;
// A slower write can miss the whole of a short term.
constexpr Duration kSlowWrite = milliseconds(100);
// After one such term, its holder lets the other pods go first anyway.
constexpr int kTermsOutOfTurn = 2;
constexpr Duration kUsualClockSkew = milliseconds(2000);

// By wall clocks, so it may decide the order of pods and nothing else.
Duration WallAge(const std::optional<WallTime>& then, WallTime now) {
  return std::min<microseconds>(
      std::chrono::abs(now.since_epoch - then.value_or(WallTime{}).since_epoch),
      std::chrono::days(1));
}

std::string_view FirstWaiting(const StoredQueue& queue) {
  const auto first = std::ranges::find_if(queue.entries, &QueueEntry::Waits);
  return first == queue.entries.end() ? std::string_view() : first->pod;
}

std::ptrdiff_t CountWaiting(const StoredQueue& queue) {
  return std::ranges::count_if(queue.entries, &QueueEntry::Waits);
}

bool HasRoom(const StoredQueue& queue) {
  return !queue.closed && std::cmp_less(CountWaiting(queue), kMaxQueuedPods);
}

}  // namespace

LeaseQueue::LeaseQueue(const AuthorityOptions& options)
    : identity_(options.identity),
      process_(ShortHash(identity_)),
      pod_(ShortHash(identity_.substr(0, identity_.rfind('_')))),
      lease_duration_(
          std::chrono::seconds(options.times.lease_duration_seconds)),
      earliest_renewal_(options.times.renew_interval / 10 * 9),
      jitter_(milliseconds(options.jitter_seed % 50)) {}

void LeaseQueue::OnRecord(const LeaseRecord& before, const LeaseRecord& after,
                          bool waiting, const Moment& now) {
  const bool changed = Changed(before, after);
  // No pod could use its turn during a pause.
  if (changed || before.paused != after.paused) {
    changed_at_ = now.instant;
    released_before_ = Duration{0};
  }
  if (!changed && before.queue == after.queue) return;
  const bool was_queued = Queued();
  const StoredQueue earlier = std::exchange(queue_, ReadQueue(after.queue));
  const bool new_term =
      before.generation && before.generation != after.generation;
  if (was_queued != Queued() || (changed && IsReleased(after)))
    retry_after_ = Deadline{};
  if (was_queued && !Queued()) joined_ = false;
  if (FirstWaiting(queue_).empty() ||
      FirstWaiting(earlier) != FirstWaiting(queue_)) {
    terms_out_of_turn_ = 0;
  } else if (new_term) {
    terms_out_of_turn_ = std::min(terms_out_of_turn_ + 1, kTermsOutOfTurn);
  }
  // An open turn may have room for only one write, so it starts again for the
  // pods that lost that race. Pods that leave and return do not prolong it.
  if (changed || CountWaiting(queue_) > most_waiting_) {
    most_waiting_ = CountWaiting(queue_);
    if (released_) changed_at_ = now.instant;
  }
  if (!changed) return;
  released_ = IsReleased(after);
  releaser_ =
      released_ ? ShortHash(after.write.substr(0, after.write.rfind(':'))) : "";
  editable_ = {now.instant,
               before.uid.empty() ? Duration{0} : earliest_renewal_};
  // Dead entries must not block a series of pods that each live only briefly.
  if (before.uid.empty())
    released_before_ =
        AtLeastZero(WallAge(after.renew_time, now.wall) - kUsualClockSkew);
  if (after.holder == identity_ && before.generation != after.generation)
    urgent_ = Deadline{};
  if (!waiting || after.holder == identity_) {
    passed_over_ = false;
  } else if (new_term && !before.write.starts_with(identity_ + ":")) {
    passed_over_ = true;
    if (was_queued && !Queued() && FirstWaiting(earlier) == process_)
      hears_late_ = true;
  }
}

void LeaseQueue::OnUrgentCaller(const Instant& now) {
  urgent_ = {now, kUrgentWithin};
}

bool LeaseQueue::Queued() const {
  return std::ranges::any_of(queue_.entries, [this](const QueueEntry& entry) {
    return entry.Waits() && entry.pod == process_;
  });
}

bool LeaseQueue::IsOwnPlace(const QueueEntry& entry) const {
  return entry.pod == process_ || entry.pod == pod_;
}

bool LeaseQueue::HasOtherPods() const {
  return CountWaiting(queue_) > (Queued() ? 1 : 0);
}

bool LeaseQueue::IsNext() const { return FirstWaiting(queue_) == process_; }

// REQUIRES: released_.
bool LeaseQueue::InOpenTurn(const Instant& now) const {
  return !queue_.entries.empty() && queue_.entries.front().pod == kAnyPod &&
         TurnsElapsed(now) < queue_.entries.front().turn;
}

// However many queued pods have died, they cost two turns. That keeps the order
// behind one dead pod, and live entries still go before a pod that is not
// queued.
Duration LeaseQueue::TurnsLimit() const {
  Duration open{0};
  Duration longest{0};
  for (const QueueEntry& entry : queue_.entries) {
    Duration& most = entry.pod == kAnyPod ? open : longest;
    most = std::max(most, entry.turn);
  }
  return open + std::min(longest * 2, lease_duration_) +
         (Queued() ? Duration{0} : kLeastTurn);
}

Duration LeaseQueue::TurnsElapsed(const Instant& now) const {
  // client-go ignores the queue and never removes a dead entry. Beside it, a
  // pod that keeps waiting for its turn would starve.
  if (terms_out_of_turn_ == kTermsOutOfTurn) return Duration::max();
  return released_before_ + ShortestElapsed(changed_at_, now);
}

Duration LeaseQueue::TurnIn(const Instant& now, Duration courtesy) const {
  if (!released_) return Duration{0};
  const bool urgent = !urgent_.Passed(now);
  Duration ahead{0};
  for (const QueueEntry& entry : queue_.entries) {
    if (entry.Waits() && entry.pod == process_) break;
    // A short open turn costs an urgent caller little, and keeps the order.
    if (!urgent || entry.Waits() || entry.turn < kLeastTurn)
      ahead += entry.turn;
  }
  // The pods ahead may be dead, or waiting for a long open turn.
  if (urgent) ahead = std::min(ahead, kLeastTurn);
  if (ahead == Duration{0}) return ahead;
  return AtLeastZero(std::min(ahead + courtesy, TurnsLimit()) -
                     TurnsElapsed(now));
}

Duration LeaseQueue::EditIn(bool waiting, const Instant& now) const {
  const auto own = [this](const QueueEntry& one) { return IsOwnPlace(one); };
  const bool joins = waiting && HasRoom(queue_) &&
                     (released_ ? InOpenTurn(now)
                                : passed_over_ || HasOtherPods() ||
                                      std::ranges::any_of(queue_.entries, own));
  if (Queued() ? waiting || !joined_ : !joins) return Duration::max();
  const Duration retry_in = retry_after_.Remaining(now);
  if (released_) return retry_in;
  if (editable_.Passed(now)) return Duration::max();
  return std::max(retry_in, jitter_ - LongestElapsed(changed_at_, now));
}

// REQUIRES: HasRoom(*queue).
void LeaseQueue::Join(Duration write_time, StoredQueue* queue) {
  joined_ = true;
  // A pod must hear of the release, finish a request, and send its own.
  const Duration turn =
      kLeastTurn + write_time * 3 + (hears_late_ ? kTurnToPoll : Duration{0});
  const QueueEntry own{process_, std::min(turn, kMaxQueueTurn)};
  std::vector<QueueEntry>& entries = queue->entries;
  const auto place = std::ranges::find_if(
      entries, [this](const QueueEntry& one) { return IsOwnPlace(one); });
  if (place != entries.end()) {
    *place = own;
    return;
  }
  const auto kept = std::ranges::find(entries, Duration{0}, &QueueEntry::turn);
  if (entries.size() >= kMaxQueuedPods && kept != entries.end())
    entries.erase(kept);
  // A pod that has joined with its release has just had its turn.
  entries.insert(std::ranges::find(entries, releaser_, &QueueEntry::pod), own);
}

std::string LeaseQueue::StartEdit(Duration write_time, bool polls,
                                  const Instant& now) {
  retry_after_ = Deadline{now, kCheckAgain};
  hears_late_ = hears_late_ || polls;
  StoredQueue queue = queue_;
  if (!Queued()) {
    Join(write_time, &queue);
  } else {
    // The next `exec --direct` of this pod is another process.
    for (QueueEntry& entry : queue.entries) {
      if (entry.pod == process_) entry = {pod_, Duration{0}};
    }
  }
  return QueueText(queue);
}

std::string LeaseQueue::ForAcquisition(const Instant& now) const {
  StoredQueue queue{{}, queue_.closed};
  bool missed_turn =
      released_ && !InOpenTurn(now) && TurnIn(now, Duration{0}) == Duration{0};
  for (const QueueEntry& entry : queue_.entries) {
    if (entry.pod == process_ && entry.Waits()) missed_turn = false;
    if (IsOwnPlace(entry) || entry.pod == kAnyPod) continue;
    queue.entries.push_back(
        {entry.pod, missed_turn ? Duration{0} : entry.turn});
  }
  return QueueText(queue);
}

std::string LeaseQueue::StartRelease(const Release& release) {
  StoredQueue queue = queue_;
  // After two stopped holders in a row, the entries are those of standbys.
  if (queue.closed && release.closes == true) queue.entries.clear();
  queue.closed = release.closes.value_or(queue.closed);
  if (queue.closed || !release.contended) return QueueText(queue);
  const bool blocked = release.blocked_others && !release.exits;
  if (blocked || release.transitions % kOpenTurnEvery == kOpenTurnEvery - 1) {
    queue.entries.insert(
        queue.entries.begin(),
        {std::string(kAnyPod),
         std::min(release.write_time * 2 + kOpenTurnMargin, kMaxQueueTurn)});
  }
  // As the only entry, this pod would go before the one that made the request.
  if (!release.exits && release.write_time >= kSlowWrite &&
      (blocked || HasOtherPods()) && HasRoom(queue))
    Join(release.write_time, &queue);
  return QueueText(queue);
}

}  // namespace tenure
