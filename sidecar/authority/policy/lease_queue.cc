#include "sidecar/authority/policy/lease_queue.h"

#include <algorithm>
#include <cstdint>
#include <optional>
#include <utility>

#include "sidecar/authority/input.h"
#include "sidecar/authority/policy/response.h"
#include "sidecar/authority/run_id.h"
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
constexpr Duration kBetweenOpenTurns = std::chrono::seconds(30);
constexpr std::string_view kShortTermsLine = "short-terms=";
// A pod with faster writes finds a gap between other pods' writes.
constexpr Duration kSlowWrite = milliseconds(100);
// Such a pod can hardly join again, so it keeps its place from its first term.
constexpr Duration kVerySlowWrite = milliseconds(500);
// A longer term leaves several gaps between renewals.
constexpr Duration kShortTerm = milliseconds(8000);
constexpr Duration kBreakBetweenTerms = milliseconds(4000);
// After one such term, its holder lets the other pods go first anyway.
constexpr int kTermsOutOfTurn = 2;
constexpr Duration kReturnWithin = std::chrono::minutes(5);
constexpr Duration kUsualClockSkew = milliseconds(2000);

// A pod must hear of the release, finish a request, and send its own.
Duration TurnFor(Duration write) { return kLeastTurn + write * 3; }

// By wall clocks, so it may decide the order of pods and nothing else.
Duration WallAge(const std::optional<WallTime>& then, WallTime now) {
  return std::min<microseconds>(
      std::chrono::abs(now.since_epoch - then.value_or(WallTime{}).since_epoch),
      std::chrono::days(1));
}

Duration ReadShortTerms(std::string_view text) {
  const std::size_t start = text.find(kShortTermsLine);
  if (start == std::string_view::npos) return Duration{0};
  text.remove_prefix(start + kShortTermsLine.size());
  return milliseconds(
      ReadNumber<std::uint32_t>(Trimmed(TakeUntil(&text, "\n"))).value_or(0));
}

std::string AnnotationText(const std::vector<QueueEntry>& entries,
                           Duration short_terms) {
  std::string text = QueueText(entries);
  if (short_terms < milliseconds(1)) return text;
  if (!text.empty()) text += '\n';
  return text.append(kShortTermsLine) +
         std::to_string(short_terms / milliseconds(1));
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
  if (before.holder != after.holder || before.wanted != after.wanted ||
      before.queue != after.queue) {
    conflicted_for_ = Duration{0};
  }
  // No pod could use its turn during a pause.
  if (before.paused != after.paused) {
    changed_at_ = now.instant;
    released_before_ = Duration{0};
  }
  if (!changed && before.queue == after.queue) return;
  const bool was_queued = Queued();
  const std::vector<QueueEntry> earlier =
      std::exchange(entries_, ReadQueue(after.queue));
  std::erase_if(were_ahead_,
                [this](const QueueEntry& one) { return !Has(one.pod); });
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
  short_terms_ = ReadShortTerms(after.queue);
  if (before.generation != after.generation && after.holder == identity_) {
    term_began_ = now.instant;
    may_return_ = urgent_ = Deadline{};
    if (std::exchange(has_held_, true)) keeps_place_ = true;
  }
  // A slow holder's open turn may have room for only one write, so it starts
  // again for the pods that lost the race. Pods that leave and join again must
  // not prolong it without end.
  if (changed) most_entries_ = 0;
  if (entries_.size() > most_entries_) {
    most_entries_ = entries_.size();
    if (HasOpenTurn() &&
        (entries_.front().turn > kOpenTurn || Has(releaser_))) {
      changed_at_ = now.instant;
    }
  }
  if (!changed) return;
  released_ = IsReleased(after);
  releaser_ =
      released_ ? ShortHash(after.write.substr(0, after.write.rfind(':'))) : "";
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

bool LeaseQueue::KeepsConflicting() const {
  return conflicted_for_ >= kCheckAgain;
}

void LeaseQueue::OnUrgentCaller(const Instant& now) {
  urgent_ = {now, kUrgentWithin};
}

void LeaseQueue::OnWriteAnswered(Duration took) {
  write_time_ = std::min(std::exchange(last_write_, took), took);
}

bool LeaseQueue::Has(const std::string& pod) const {
  return std::ranges::count(entries_, pod, &QueueEntry::pod) > 0;
}

bool LeaseQueue::HasOpenTurn() const {
  return released_ && !entries_.empty() && entries_.front().pod == kAnyPod;
}

QueueEntry LeaseQueue::OwnEntry() const {
  const Duration turn =
      TurnFor(write_time_) + extra_turn_ + (polls_ ? kTurnToPoll : Duration{0});
  return {pod_, std::min(turn, kMaxQueueTurn)};
}

bool LeaseQueue::HasOtherPods() const {
  return std::ranges::any_of(entries_, [this](const QueueEntry& entry) {
    return entry.pod != pod_ && entry.pod != kAnyPod;
  });
}

bool LeaseQueue::IsNext() const {
  const auto next = std::ranges::find_if(
      entries_, [](const QueueEntry& entry) { return entry.pod != kAnyPod; });
  return next != entries_.end() && next->pod == pod_;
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
  // An open turn alone can last as long as a short lease.
  // Otherwise two turns keep the order behind one dead pod.
  return (HasOpenTurn()
              ? open + std::min(longest, lease_duration_)
              : std::min(std::min(open, longest) + longest, lease_duration_)) +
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
  const bool urgent = !urgent_.Passed(now);
  Duration ahead{0};
  for (const QueueEntry& entry : entries_) {
    if (entry.pod == pod_) break;
    if (!urgent || entry.pod != kAnyPod) ahead += entry.turn;
  }
  // The pods ahead may be dead, or waiting for the open turn.
  if (urgent) ahead = std::min(ahead, kLeastTurn);
  if (ahead == Duration{0}) return ahead;
  return AtLeastZero(std::min(ahead + courtesy, TurnsLimit()) -
                     TurnsElapsed(now));
}

Duration LeaseQueue::EditIn(bool waiting, const Instant& now) const {
  // A near pod leaves an open turn to the slow ones, unless the pod that has
  // released the lease would then get it back first.
  const bool has_reason =
      released_ ? write_time_ >= kSlowWrite || Has(releaser_) : HasOtherPods();
  const bool joins = waiting &&
                     (passed_over_ || has_reason || !may_return_.Passed(now)) &&
                     entries_.size() < kMaxQueuedPods;
  if (Queued() ? waiting || !joined_ : !joins) return Duration::max();
  const Duration retry_in = retry_after_.Remaining(now);
  if (released_) {
    // Any pod may leave, or its turn would be wasted.
    const bool allowed =
        Queued() ||
        (HasOpenTurn() && TurnsElapsed(now) < entries_.front().turn);
    return allowed ? retry_in : Duration::max();
  }
  if (editable_.Passed(now)) return Duration::max();
  return std::max(retry_in, jitter_ - LongestElapsed(changed_at_, now));
}

std::string LeaseQueue::StartEdit(bool polls, const Instant& now) {
  retry_after_ = Deadline{now, kCheckAgain};
  edit_term_ended_ = retry_in_next_term_ = false;
  std::vector<QueueEntry> entries = entries_;
  const auto own = [this](const QueueEntry& one) { return one.pod == pod_; };
  if (Queued()) {
    were_ahead_.assign(entries.begin(), std::ranges::find_if(entries, own));
    may_return_ = {now, kReturnWithin};
    std::erase_if(entries, own);
  } else {
    joined_ = true;
    polls_ = polls;
    keeps_place_ = keeps_place_ || released_;
    const auto stays_ahead = [&](const QueueEntry& one) {
      if (one.pod == releaser_) return false;
      return one.pod == kAnyPod || may_return_.Passed(now) ||
             std::ranges::count(were_ahead_, one.pod, &QueueEntry::pod) > 0;
    };
    entries.insert(std::ranges::find_if_not(entries, stays_ahead), OwnEntry());
  }
  return AnnotationText(entries, short_terms_);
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
  // The handover counts too, so that slow ones do not postpone the open turn.
  const Duration gap = released_before_ + ShortestElapsed(changed_at_, now);
  const bool in_a_row = short_terms_ > Duration{0} && gap < kBreakBetweenTerms;
  return AnnotationText(
      kept, in_a_row ? short_terms_ + gap + write_time_ * 2 : Duration{0});
}

std::string LeaseQueue::StartRelease(bool blocked_others, bool exits,
                                     const Instant& now) {
  std::vector<QueueEntry> entries = entries_;
  const Duration term = LongestElapsed(term_began_, now);
  Duration short_terms =
      term < kShortTerm || blocked_others ? short_terms_ + term : Duration{0};
  // Others can join during the term of a near pod, so one distant pod need not
  // cost an open turn each time.
  const bool all_slow =
      blocked_others && std::ranges::all_of(entries, [](const QueueEntry& one) {
        return one.turn >= TurnFor(kSlowWrite);
      });
  if ((all_slow && !exits) || short_terms >= kBetweenOpenTurns) {
    const Duration turn = std::clamp(write_time_ * 2, kOpenTurn, kMaxQueueTurn);
    entries.insert(entries.begin(), {std::string(kAnyPod), turn});
    short_terms = Duration{0};
  }
  // As the only entry, it would go before the pod that has made the request.
  if (!exits &&
      write_time_ >=
          (keeps_place_ || blocked_others ? kSlowWrite : kVerySlowWrite) &&
      !entries.empty() && entries.size() < kMaxQueuedPods) {
    joined_ = true;
    entries.push_back(OwnEntry());
  }
  return AnnotationText(entries, short_terms);
}

}  // namespace tenure
