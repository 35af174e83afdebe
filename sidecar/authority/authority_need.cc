// How a standby asks for the lease and when a holder gives it up; see need.h.
#include <algorithm>

#include "sidecar/authority/authority_state.h"

namespace tenure {
namespace {

// How long a standby waits before it writes tenure.dev/wanted again.
constexpr Duration kWantAgain = std::chrono::minutes(1);
// The wait after a wish marked "seldom": short, so that the standby can remove
// "seldom" if its application keeps asking.
constexpr Duration kUnmarkAfter = std::chrono::seconds(2);

}  // namespace

void LeaseAuthority::State::On(const Asked& input) {
  need_.Ask(input.last);
  if (!input.told_held) return;
  if (term_) need_.Tell(input.last, term_->sent.instant);
  if (release_) need_.Tell(input.last, release_->sent_before);
}

bool LeaseAuthority::State::WantedByOther() const {
  return !seen_.record().wanted.empty();  // acquiring cleared our own wish
}

// A person paused the lease or hands it over. Work that runs is not
// interrupted.
bool LeaseAuthority::State::EndedByHand() const {
  const LeaseRecord& record = seen_.record();
  return work_.running() == 0 && (!record.paused.empty() || HandedTo(record));
}

// How long until the holder releases a lease that it does not need. It does so
// only if a standby has asked for the lease.
Duration LeaseAuthority::State::StepAsideIn(const Instant& now) const {
  if (!need_.Yields() || work_.running() > 0 || !WantedByOther()) {
    return Duration::max();
  }
  // A new holder's application may still be starting.
  const Duration began =
      options_.step_aside_after - ShortestElapsed(term_->began, now);
  const Duration again =
      IsSeldom(seen_.record().wanted) ? need_.AsksAgainIn(now) : Duration{0};
  return std::max({began, again, need_.EndsIn(now), need_.ReadersRelyFor(now),
                   Duration{0}});
}

Duration LeaseAuthority::State::ReleaseIn(const Instant& now) const {
  switch (release_wish_) {
    case ReleaseWish::kNow:
    case ReleaseWish::kEndsNow:
      return Duration{0};
    case ReleaseWish::kWhenReadersLeft:
      return need_.ReadersRelyFor(now);
    case ReleaseWish::kNo:
      break;
  }
  return EndedByHand() ? Duration{0} : StepAsideIn(now);
}

// The standby's next write while another pod holds the lease: a note that asks
// for the lease (kWant), or a dry run that tests writes (kCheck).
LeaseAuthority::State::NextRequest LeaseAuthority::State::NextNote(
    const Instant& now) const {
  const LeaseRecord& record = seen_.record();
  const Duration half =
      std::chrono::seconds(options_.times.lease_duration_seconds) / 2;
  // Send no note if the lease may soon be free: it could delay acquiring.
  if (!contend_ || !record.unreadable.empty() || record.holder.empty() ||
      seen_.FreeIn(now) < half) {
    return {};
  }
  // A wish loses its mark "seldom" once the application keeps asking.
  const bool unmark = need_.Waits() && IsSeldom(record.wanted);
  const bool wants = need_.EndsIn(now) > Duration{0} &&
                     WrittenByHolder(record) &&
                     (record.wanted.empty() || unmark) &&
                     record.resource_version != note_refused_on_;
  // A note makes the holder's next renewal conflict, which is risky if writes
  // are slow. So measure them first, unless a recent dry run did.
  const bool known = LongestElapsed(checked_at_, now) < kCheckAgain * 2;
  // Writes were refused, or never tried: a dry run tells if they work now.
  const bool in_doubt =
      !writes_accepted_ || refusal_.of == Refusal::Of::kWrites;
  if ((options_.check_writes && in_doubt) || (wants && !known)) {
    return {RequestKind::kCheck, check_after_.Remaining(now)};
  }
  if (!wants || !NoteFits(now)) return {};
  return {RequestKind::kWant, want_after_.Remaining(now)};
}

bool LeaseAuthority::State::NotesAreSlow() const {
  const Duration half =
      std::chrono::seconds(options_.times.lease_duration_seconds) / 2;
  return check_took_ > half / 8;
}

// Whether a note is safe to send now. The holder's next renewal will conflict
// (which may call the webhooks twice) and be retried, so four writes and a
// margin must fit into its renew deadline. The Lease shows only the holder's
// duration; the deadline is usually two thirds of that.
bool LeaseAuthority::State::NoteFits(const Instant& now) const {
  const Duration duration =
      std::chrono::seconds(seen_.record().duration_seconds.value_or(0));
  const Duration deadline =
      std::min(options_.times.renew_deadline, duration * 2 / 3);
  if (check_took_ > deadline / 5) return false;
  // A slow note succeeds only if we send it before the holder's next renewal.
  return !NotesAreSlow() ||
         LongestElapsed(seen_.holder_alive_at(), now) < check_took_ / 8;
}

// Slow renewals run back to back, so no standby's note fits between them. A
// holder that does not need the lease therefore leaves a gap: it renews 1.25
// round trips after it sent the last renewal.
Duration LeaseAuthority::State::NextRenewal() {
  const Duration usual = schedule_.NextRenewal();
  const Duration write = schedule_.RoundTripLast();
  if (need_.Needed(now_.instant) || write > options_.times.renew_deadline / 5) {
    return usual;
  }
  return std::max(usual, write / 4 * 5);
}

void LeaseAuthority::State::FillNote(RequestKind kind, LeaseWrite* write) {
  write->note_only = true;
  write->wanted = Wish(options_.identity, !need_.Waits());
  write->dry_run = kind == RequestKind::kCheck;
  if (write->dry_run) {
    check_after_ = Deadline{now_.instant, kCheckAgain};
  } else if (NotesAreSlow()) {
    want_after_ = Deadline{now_.instant, kCheckAgain};
  } else {
    want_after_ =
        Deadline{now_.instant, need_.Waits() ? kWantAgain : kUnmarkAfter};
  }
}

// If a note conflicted, reads the Lease so as to retry on the newer version.
void LeaseAuthority::State::RetryNote(RequestKind kind, ErrorCode code) {
  if (code != ErrorCode::kConflict || kind == RequestKind::kCheck) return;
  if (!NotesAreSlow()) want_after_ = Deadline{};
  // A lagging replica may return the refused version again: do not retry on it.
  note_refused_on_ = seen_.resource_version();
  read_due_ = true;
  read_after_ = Deadline{};
}

}  // namespace tenure
