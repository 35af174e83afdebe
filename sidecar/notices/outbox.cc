#include "sidecar/notices/outbox.h"

#include <algorithm>
#include <utility>

#include "sidecar/base/check.h"

namespace tenure::notices {
namespace {

constexpr int kMaxDoublings = 10;

bool IsEvent(const Letter& letter) { return letter.topic() == Topic::kEvents; }

// A letter replaces an older one of the same kind and lease, except for Events.
bool Replaces(const Letter& newer, const Letter& older) {
  return !IsEvent(newer) && newer.kind == older.kind &&
         newer.lease == older.lease;
}

}  // namespace

Topic Letter::topic() const {
  switch (kind) {
    case Kind::kReadTenure:
    case Kind::kStatus:
      return Topic::kTenure;
    case Kind::kRole:
      return Topic::kRole;
    case Kind::kPodEvent:
    case Kind::kLeaseEvent:
      break;
  }
  return Topic::kEvents;
}

void Outbox::Put(Letter letter) {
  Queue& queue = QueueOf(letter.topic());
  if (queue.ended) return;
  const auto older = std::ranges::find_if(
      queue.letters,
      [&letter](const Letter& waiting) { return Replaces(letter, waiting); });
  if (older != queue.letters.end()) {
    *older = std::move(letter);
    return;
  }
  queue.letters.push_back(std::move(letter));
  if (IsEvent(queue.letters.back()) && queue.letters.size() > kMostEvents) {
    queue.letters.pop_front();
  }
}

void Outbox::Withdraw(std::size_t lease) {
  std::erase_if(QueueOf(Topic::kTenure).letters, [lease](const Letter& letter) {
    return letter.kind == Letter::Kind::kStatus && letter.lease == lease;
  });
}

void Outbox::End(Topic topic) {
  Queue& queue = QueueOf(topic);
  queue.ended = true;
  queue.letters.clear();
}

Duration Outbox::DueIn(const Queue& queue, const Letter& letter,
                       const Instant& now) const {
  return std::max({pause_.Remaining(now), queue.pause.Remaining(now),
                   letter.not_before.Remaining(now)});
}

std::optional<Letter> Outbox::Take(const Instant& now) {
  if (under_way_) return std::nullopt;
  for (Queue& queue : queues_) {
    const auto due =
        std::ranges::find_if(queue.letters, [&](const Letter& letter) {
          return DueIn(queue, letter, now) == Duration{0};
        });
    if (due == queue.letters.end()) continue;
    under_way_ = std::move(*due);
    queue.letters.erase(due);
    if (under_way_->kind == Letter::Kind::kStatus &&
        missing_.erase(under_way_->lease) > 0) {
      under_way_->prepare = true;
    }
    return under_way_;
  }
  return std::nullopt;
}

Outbox::Verdict Outbox::Answered(int status, Duration retry_after,
                                 const Instant& now) {
  CHECK(under_way_);
  Letter letter = *std::exchange(under_way_, std::nullopt);
  // Do not retry an Event after a 409: an earlier attempt already created it.
  const bool answered = status >= 200 && status < 500 && status != 401 &&
                        status != 408 && status != 429 &&
                        (status != 409 || IsEvent(letter));
  if (!answered) {
    pause_ = Deadline{now, std::max(Delay(failures_++), retry_after)};
    PutBack(std::move(letter));
    return Verdict::kAgain;
  }
  failures_ = 0;
  // Send an Event even if its Lease is gone.
  if (letter.prepare && (status < 300 || IsEvent(letter))) {
    letter.prepare = false;
    PutBack(std::move(letter));
    return Verdict::kAgain;
  }
  if (status == 403 || status == 404) {
    return Refused(std::move(letter), status == 404, now);
  }
  if (status >= 300) return Verdict::kDropped;
  QueueOf(letter.topic()).refusals = 0;
  return Verdict::kDelivered;
}

Outbox::Verdict Outbox::Refused(Letter letter, bool absent,
                                const Instant& now) {
  Queue& queue = QueueOf(letter.topic());
  // Nobody has reported on this lease yet.
  if (letter.kind == Letter::Kind::kReadTenure) {
    if (absent) missing_.insert(letter.lease);
    return Verdict::kDropped;
  }
  const int refusals = ++queue.refusals;
  // Create a missing Tenure at once. If that also returns 404, the API server
  // does not know the resource type.
  const bool make =
      absent && letter.kind == Letter::Kind::kStatus && !letter.prepare;
  if (!make) queue.pause = Deadline{now, Delay(refusals - 1, kLongestRefusal)};
  letter.prepare = letter.prepare || make;
  PutBack(std::move(letter));
  return refusals == kFewRefusals ? Verdict::kRefused : Verdict::kAgain;
}

void Outbox::PutBack(Letter letter) {
  std::deque<Letter>& letters = QueueOf(letter.topic()).letters;
  const auto newer = std::ranges::find_if(
      letters,
      [&letter](const Letter& waiting) { return Replaces(waiting, letter); });
  if (newer != letters.end()) {
    newer->prepare = letter.prepare;
    return;
  }
  letters.push_front(std::move(letter));
}

// Doubled with each failure in a row, and between half of that and all of it:
// sidecars that failed together do not come back together.
Duration Outbox::Delay(int failures, Duration longest) {
  const Duration full =
      std::min(kFirstDelay * (1 << std::min(failures, kMaxDoublings)), longest);
  const auto half = static_cast<std::uint64_t>(full.count() / 2);
  return full / 2 + Duration(jitter_.Below(half + 1));
}

Duration Outbox::DueIn(const Instant& now) const {
  Duration due = Duration::max();
  for (const Queue& queue : queues_) {
    for (const Letter& letter : queue.letters) {
      due = std::min(due, DueIn(queue, letter, now));
    }
  }
  return due;
}

bool Outbox::Idle(const Instant& now) const {
  return !under_way_ && DueIn(now) > Duration{0};
}

}  // namespace tenure::notices
