// Who needs the lease, and when a term is given up; need.h has the reasons.
#include <algorithm>

#include "sidecar/authority/authority_state.h"

namespace tenure {
namespace {

// A wish that stands on the Lease is not written again.
constexpr Duration kWantAgain = std::chrono::minutes(1);
// How soon a wish that is marked "seldom" may be written again without the
// mark.
constexpr Duration kUnmarkAfter = std::chrono::seconds(2);

}  // namespace

void LeaseAuthority::State::On(const Asked& input) {
  need_.Ask(input.last);
  if (!input.told_held) return;
  if (term_) need_.Tell(input.last, term_->sent.instant);
  if (release_) need_.Tell(input.last, release_->sent_before);
}

bool LeaseAuthority::State::WantedByOther() const {
  return !seen_.record().wanted.empty();  // a holder removed its own wish
}

// A person paused the lease or hands it over. Work that runs is not
// interrupted.
bool LeaseAuthority::State::EndedByHand() const {
  const LeaseRecord& record = seen_.record();
  return work_.running() == 0 && (!record.paused.empty() || HandedTo(record));
}

// Only for somebody who asked, so a lease that nobody else wants is not given
// away in vain.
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

// What a standby writes on a Lease that a living Tenure holder has: that its
// application needs it, or nothing, to learn whether writes are accepted.
LeaseAuthority::State::NextRequest LeaseAuthority::State::NextNote(
    const Instant& now) const {
  const LeaseRecord& record = seen_.record();
  const Duration half =
      std::chrono::seconds(options_.times.lease_duration_seconds) / 2;
  // Nothing else may be in the way of a lease that is about to be free.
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
  // A note costs a holder whose writes are slow one of its tries: a dry run
  // tells how slow they are now.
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

// The renewal after a note meets a conflict, for which the API server may ask
// its webhooks twice, and is sent again. So four writes have to fit into the
// holder's renew deadline, with time to spare. The Lease has only the holder's
// duration; the deadline is usually two thirds of that.
bool LeaseAuthority::State::NoteFits(const Instant& now) const {
  const Duration duration =
      std::chrono::seconds(seen_.record().duration_seconds.value_or(0));
  const Duration deadline =
      std::min(options_.times.renew_deadline, duration * 2 / 3);
  if (check_took_ > deadline / 5) return false;
  // A slow note is stored only if it sets out before the next renewal does.
  return !NotesAreSlow() ||
         LongestElapsed(seen_.holder_alive_at(), now) < check_took_ / 8;
}

// Where writes are slow, each renewal follows the last at once, and no note
// comes between them. A holder that does not need the lease leaves a gap of a
// quarter of a write: the interval counts from sending.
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

// A note that met a renewal is written on the version after that.
void LeaseAuthority::State::RetryNote(RequestKind kind, ErrorCode code) {
  if (code != ErrorCode::kConflict || kind == RequestKind::kCheck) return;
  if (!NotesAreSlow()) want_after_ = Deadline{};
  // Where a replica lags, the read shows the version that was refused.
  note_refused_on_ = seen_.resource_version();
  read_due_ = true;
  read_after_ = Deadline{};
}

}  // namespace tenure
