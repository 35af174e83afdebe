#include "sidecar/daemon/server/reply_composer.h"

#include <exception>
#include <utility>

#include "sidecar/kubernetes/ports/group_port.h"

namespace tenure::server {

ReplyComposer::ReplyComposer(const LocalServerOptions& options,
                             SnapshotBoard* board, Now now, Metrics metrics)
    : options_(options),
      board_(board),
      now_(std::move(now)),
      metrics_(std::move(metrics)) {
  view_.name_space = options_.name_space;
  view_.embedded_port = options_.embedded_port;
  view_.readiness = options_.readiness;
  view_.lease_set = options_.lease_set;
}

void ReplyComposer::Follow(std::size_t lease, bool follows) {
  board_->Follow(lease, follows);
}

FromWork ReplyComposer::OriginOf(const Call& poll, std::size_t lease) const {
  if (poll.work_generation == 0) {
    return poll.json ? FromWork::kNo : FromWork::kUnstated;
  }
  const auto snapshot = board_->Read(lease);
  return snapshot->term && snapshot->term->generation == poll.work_generation
             ? FromWork::kYes
             : FromWork::kNo;
}

void ReplyComposer::FillView(const std::optional<std::size_t>& lease,
                             const Call* poll) {
  const bool application = poll != nullptr;
  view_.validity = application ? poll->validity : Duration::max();
  snapshots_.clear();
  need_is_news_ = false;
  leases_seen_.clear();
  const std::size_t first = lease.value_or(0);
  const std::size_t end = lease.has_value() ? first + 1 : leases().size();
  for (std::size_t i = first; i < end; ++i) {
    // S10: Ask records the request and reads the snapshot under one lock, so a
    // release cannot overlook a reader that was just told "held".
    snapshots_.push_back(
        application
            ? board_->Ask(i, now_().instant, poll->validity, OriginOf(*poll, i))
            : board_->Read(i));
    need_is_news_ |= application && !snapshots_.back()->in_need;
    leases_seen_.push_back({leases()[i], snapshots_.back().get(),
                            ComesAfter(i, *snapshots_.back())});
  }
  if (application && options_.lease_set == LeaseSetPolicy::kAny &&
      !snapshots_.back()->term) {
    // Any other slot would do as well. The driver knows which ones it contends
    // for.
    for (std::size_t i = 0; i < leases().size(); ++i) {
      if (i != first) board_->Ask(i, now_().instant, Duration{0});
    }
  }
  view_.leases = leases_seen_;
  // S1: the clock comes last, so that the answer is not older than it says.
  view_.now = now_();
}

// Leases are acquired in the order of the board. Returns the first earlier one
// that we still lack; "" if none, for slots, or if `lease` has a holder.
std::string_view ReplyComposer::ComesAfter(
    std::size_t lease, const AuthoritySnapshot& snapshot) const {
  if (options_.lease_set == LeaseSetPolicy::kAny || snapshot.term ||
      !snapshot.holder.empty()) {
    return {};
  }
  for (std::size_t i = 0; i < lease; ++i) {
    if (!board_->Read(i)->term) return leases()[i];
  }
  return {};
}

std::optional<std::size_t> ReplyComposer::Slot() {
  if (options_.lease_set != LeaseSetPolicy::kAny) return std::nullopt;
  FillView(std::nullopt);
  std::size_t best = 0;
  bool claimed = false;
  for (std::size_t i = 0; i < leases_seen_.size(); ++i) {
    const AuthoritySnapshot& snapshot = *leases_seen_[i].snapshot;
    const CertaintyAnswer answer = CertaintyAt(snapshot, view_.now);
    if (answer.certainty == Certainty::kHeld) return i;
    if (!claimed && answer.until_valid_until > Duration{0}) {
      best = i;
      claimed = true;
    }
  }
  return best;
}

bool ReplyComposer::AwaitsDecision(const Call& call) {
  if (options_.decision_timeout == Duration{0}) return false;
  const bool query = call.route == Route::kGeneration && call.application;
  if (!query && call.route != Route::kDecided) return false;
  FillView(std::nullopt);
  if (query) return !IsDecided(view_);
  return !decision_wait_.IsOver(view_,
                                LongestElapsed(started_, view_.now.instant));
}

void ReplyComposer::Compose(const Call& call, const ControlReply* said,
                            http::Reply* out) {
  view_.undecided = AwaitsDecision(call);
  FillView(call.lease, call.application ? &call : nullptr);
  try {
    if (call.route == Route::kMetrics) {
      out->body = metrics_(view_.now, call.open_metrics);
      out->type = call.open_metrics ? http::ContentType::kOpenMetrics
                                    : http::ContentType::kMetricsText;
    } else if (said != nullptr) {
      AnswerFromLoop(call, view_, *said, out);
    } else {
      const GroupPort* const group = options_.group_port;
      if (call.route == Route::kLive) {
        view_.last_beat = board_->LastBeat();
        if (group != nullptr && group->LastBeat().boot < view_.last_beat.boot) {
          view_.last_beat = group->LastBeat();
        }
        if (view_.last_beat == Instant{}) view_.last_beat = started_;
      }
      view_.displaced =
          call.route == Route::kReady && displaced_ ? displaced_() : "";
      if (call.route == Route::kReady && group != nullptr &&
          view_.displaced.empty()) {
        view_.displaced = group->NotReady(view_.now);
      }
      if (call.route == Route::kReady && options_.why_unready &&
          view_.displaced.empty()) {
        view_.displaced = options_.why_unready();
      }
      Answer(call, view_, out);
    }
  } catch (const std::exception& failure) {
    out->Clear();
    SetError(500, false, std::string("no answer: ") + failure.what(), out);
  }
}

EventNews ReplyComposer::ComposeEvent(std::size_t lease, std::string* out) {
  FillView(lease);
  AppendEvent(view_, out);
  return NewsOf(*snapshots_.front(), view_.now);
}

EventNews ReplyComposer::News(std::size_t lease) {
  FillView(lease);
  return NewsOf(*snapshots_.front(), view_.now);
}

Duration ReplyComposer::UntilLastChanges() const {
  return UntilChange(*view_.leases.front().snapshot, view_.now);
}

std::uint64_t ReplyComposer::ComposedState() const {
  std::uint64_t mark = 0;
  for (const LeaseView& lease : view_.leases) {
    const CertaintyAnswer answer = CertaintyAt(*lease.snapshot, view_.now);
    mark = mark * 1'000'003 +
           static_cast<std::uint64_t>(answer.generation) * 4 +
           static_cast<std::uint64_t>(answer.certainty);
  }
  return mark;
}

std::uint64_t ReplyComposer::CurrentState(
    const std::optional<std::size_t>& lease) {
  FillView(lease);
  return ComposedState();
}

}  // namespace tenure::server
