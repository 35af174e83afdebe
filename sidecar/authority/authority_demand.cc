// How a standby asks for the lease and when a holder gives it up; see demand.h.
#include <algorithm>

#include "sidecar/authority/authority_state.h"

namespace tenure {
namespace {

// The longest period of a holder that leaves a gap between its slow renewals.
Duration LongestPeriod(Duration write) { return write / 2 * 3; }

// Such renewals leave little room for the write of another pod.
bool IsSlowWrite(Duration write, const LeaseTimes& times) {
  const Duration half = std::chrono::seconds(times.lease_duration_seconds) / 2;
  return write > half / 8;
}

bool MayRequest(const SetContention& contend, bool draining) {
  return !draining && (contend.allowed || contend.needs_slot);
}

}  // namespace

void LeaseAuthority::State::On(const Asked& input) {
  // If nothing in this pod has polled outside of registered work, a request
  // that does not state its origin comes from that work.
  const FromWork least =
      demand_.ever_polled() ? FromWork::kYes : FromWork::kUnstated;
  const bool from_work = work_.running() > 0 && input.from_work >= least;
  if (!from_work) demand_.OnPoll(input.last);
  if (!input.told_held) return;
  const auto promise = [&](const Instant& sent) {
    promised_.Add(input.last, sent, input.validity, from_work);
  };
  if (term_) promise(term_->sent.instant);
  if (release_) promise(release_->sent_before);
}

void LeaseAuthority::State::On(const Watched& input) {
  // A due release may be waiting for a request in flight. A slow pod always has
  // one, and would keep the lease for as long as its terms follow each other.
  if (term_ && pending_ && term_->clients.empty() &&
      StepAsideIn(now_.instant) == Duration{0}) {
    release_wish_ = std::max(release_wish_, ReleaseWish::kEndsNow);
  }
  demand_.OnWatch(input.open, now_.instant);
}

void LeaseAuthority::State::On(const Urgent&) {
  queue_.OnUrgentCaller(now_.instant);
}

void LeaseAuthority::State::On(const ExecLeft& input) {
  demand_.OnExecLeft(input.by, now_.instant);
  work_.Disconnect(input.by);
}

Activity LeaseAuthority::State::OwnActivity() const {
  if (work_.AnyConnected()) return Activity::kCommand;
  return demand_.watched() ? Activity::kWatch : Activity::kIdle;
}

// A person paused the lease or hands it over. Work that runs is not
// interrupted.
bool LeaseAuthority::State::EndedByHand() const {
  const LeaseRecord& record = seen_.record();
  return work_.running() == 0 && (!record.paused.empty() || HandedTo(record));
}

// After SIGTERM, a reader grace says that the application has to be gone.
bool LeaseAuthority::State::ClientsMustStop() const {
  const bool graceless = release_wish_ == ReleaseWish::kWhenReadersLeft &&
                         options_.reader_grace != Duration::max();
  return term_ &&
         (EndedByHand() || graceless || release_wish_ >= ReleaseWish::kEndsNow);
}

bool LeaseAuthority::State::IsRequested() const {
  return queue_.HasOtherPods() ||
         demand_.IsRequested(seen_.record(), schedule_.RoundTripLast());
}

bool LeaseAuthority::State::OwesTurn(const Instant& now) const {
  const Duration deadline = options_.times.renew_deadline;
  const Duration write = queue_.write_time();
  // The writes that record runs fill the gaps between slow renewals.
  return (TooSlowForRequests(write, deadline) ||
          (streak_.records_runs() && BlocksOthers())) &&
         streak_.Lasted(deadline, now);
}

// How long until the holder releases a lease that it does not need. It does so
// only if a standby has asked for the lease, or could not have asked.
Duration LeaseAuthority::State::StepAsideIn(const Instant& now) const {
  const bool owes_turn = OwesTurn(now);
  if (work_.running() > 0 || !(owes_turn || IsRequested())) {
    return Duration::max();
  }
  return std::max(demand_.GivesWayIn(seen_.record(), now, owes_turn),
                  promised_.OutlastsWorkBy(now));
}

Duration LeaseAuthority::State::ReleaseIn(const Instant& now) const {
  if (!term_->clients.empty() && release_wish_ != ReleaseWish::kNow) {
    return Duration::max();
  }
  switch (release_wish_) {
    case ReleaseWish::kNow:
    case ReleaseWish::kEndsNow:
      return Duration{0};
    case ReleaseWish::kWhenReadersLeft:
      return promised_.EndsIn(now);
    case ReleaseWish::kNo:
      break;
  }
  return EndedByHand() ? Duration{0} : StepAsideIn(now);
}

// The standby's next write while another pod holds the lease: a note that makes
// or withdraws a request or edits the queue (kWant), or a dry run that tests
// writes (kCheck).
NextRequest LeaseAuthority::State::NextNote(const Instant& now) const {
  const LeaseRecord& record = seen_.record();
  const Duration half =
      std::chrono::seconds(options_.times.lease_duration_seconds) / 2;
  const Duration edit_in = draining_ ? Duration::max() : QueueEditIn(now);
  if (IsReleased(record)) return {RequestKind::kWant, edit_in};
  // Send no note if the lease may soon be free: it could delay acquiring.
  if (!record.unreadable.empty() || record.holder.empty() ||
      seen_.FreeIn(now) < half) {
    return {};
  }
  const bool wants = RequestIsDue(now);
  // One attempt to withdraw the request, so that it does not outlive the pod.
  if (draining_) {
    return wants && want_after_.Remaining(now) == Duration{0} && NoteFits(now)
               ? NextRequest{RequestKind::kWant, Duration{0}}
               : NextRequest{};
  }
  const Duration request_in = std::max(
      want_after_.Remaining(now),
      OwnRequest(now).empty() ? demand_.WithdrawsIn(now) : Duration{0});
  const Duration want_in = wants ? std::min(request_in, edit_in) : edit_in;
  // A note makes the holder's next renewal conflict, which is risky if writes
  // are slow. So measure them first, unless a recent dry run did.
  const bool known =
      LongestElapsed(dry_run_.answered_at, now) < kCheckAgain * 2;
  // Writes were refused, or never tried: a dry run tells if they work now.
  const bool in_doubt =
      !writes_accepted_ || refusal_.of == Refusal::Of::kWrites;
  const Duration check_in = check_after_.Remaining(now);
  if (options_.check_writes && in_doubt && contend_.allowed) {
    return {RequestKind::kCheck, check_in};
  }
  if (want_in == Duration::max()) return {};
  if (!known) return {RequestKind::kCheck, std::max(check_in, want_in)};
  if (NoteFits(now)) return {RequestKind::kWant, want_in};
  if (!NoteIsSafe(now) || !MayKeepTryingToQueue(dry_run_.took)) return {};
  return {RequestKind::kWant, edit_in};
}

bool LeaseAuthority::State::Waits(const Instant& now) const {
  return MayRequest(contend_, draining_) && demand_.Declared(now);
}

bool LeaseAuthority::State::RequestIsDue(const Instant& now) const {
  const LeaseRecord& record = seen_.record();
  return demand_.Replaces(OwnRequest(now), record) && WrittenByHolder(record) &&
         record.resource_version != note_refused_on_;
}

Duration LeaseAuthority::State::QueueEditIn(const Instant& now) const {
  const LeaseRecord& record = seen_.record();
  const bool waits = Waits(now);
  const Duration edit_in = queue_.EditIn(waits, now);
  if (edit_in == Duration::max() ||
      (!read_due_ && record.resource_version == note_refused_on_)) {
    return Duration::max();
  }
  if (!IsReleased(record) &&
      (!WrittenByHolder(record) || !record.unreadable.empty() ||
       (draining_ && !NoteFits(now)))) {
    return Duration::max();
  }
  // A client that waits in a series of requests keeps its place between them.
  return waits ? edit_in : std::max(edit_in, demand_.WithdrawsIn(now));
}

// What this standby wants tenure.dev/wanted to say; "": no request.
std::string LeaseAuthority::State::OwnRequest(const Instant& now) const {
  if (!MayRequest(contend_, draining_)) return "";
  return demand_.RequestFor(seen_.record(), now);
}

// Whether this holder's writes justify an open turn. Under a short lease, the
// writes of an ordinary server are slow too, but cost far less than that turn.
bool LeaseAuthority::State::BlocksOthers() const {
  const Duration write = queue_.write_time();
  return TooSlowForRequests(write, options_.times.renew_deadline) ||
         (IsSlowWrite(write, options_.times) &&
          write > std::chrono::milliseconds(900));
}

bool LeaseAuthority::State::NotesAreSlow() const {
  return IsSlowWrite(dry_run_.took, options_.times);
}

// Whether the holder can afford a conflict. The Lease shows only the holder's
// duration; its renew deadline is usually two thirds of that. A holder that has
// been idle for as long has no work to lose, and releases instead of retrying.
bool LeaseAuthority::State::NoteIsSafe(const Instant& now) const {
  const Duration duration =
      std::chrono::seconds(seen_.record().duration_seconds.value_or(0));
  const Duration deadline =
      std::min(options_.times.renew_deadline, duration * 2 / 3);
  const bool idle = demand_.HolderIdleFor(seen_.record(), now) >= deadline;
  return idle ? dry_run_.took <= deadline / 2
              : !TooSlowForRequests(dry_run_.took, deadline);
}

bool LeaseAuthority::State::NoteFits(const Instant& now) const {
  if (!NoteIsSafe(now)) return false;
  // A slow note succeeds only if we send it before the holder's next renewal.
  return !NotesAreSlow() ||
         LongestElapsed(seen_.holder_alive_at(), now) < dry_run_.took / 8;
}

// How long the standby postpones its read, to be free for a slow note when the
// next renewal arrives. Slow renewals look overdue, and only one request can be
// in flight.
Duration LeaseAuthority::State::AwaitsRenewalFor(const Instant& now) const {
  if (!NotesAreSlow() || !NoteIsSafe(now) || !WrittenByHolder(seen_.record()) ||
      (!demand_.Replaces(OwnRequest(now), seen_.record()) &&
       QueueEditIn(now) == Duration::max())) {
    return Duration{0};
  }
  const Duration period =
      std::max(options_.times.renew_interval, LongestPeriod(dry_run_.took));
  return period + dry_run_.took / 8 -
         LongestElapsed(seen_.holder_alive_at(), now);
}

// Slow renewals run back to back, so no standby's note fits between them. A
// holder that does not need the lease therefore leaves a gap: it renews 1.25
// round trips after it sent the last renewal. Where a retry would not fit, it
// does so only after it has been idle for a renew deadline, and for longer.
Duration LeaseAuthority::State::NextRenewal() {
  const Duration usual = schedule_.NextRenewal();
  const Duration write = schedule_.RoundTripLast();
  const Duration deadline = options_.times.renew_deadline;
  if (demand_.Needed(now_.instant)) return usual;
  if (!TooSlowForRequests(write, deadline))
    return std::max(usual, write / 4 * 5);
  if (demand_.HolderIdleFor(seen_.record(), now_.instant) < deadline) {
    return usual;
  }
  return std::max(usual,
                  std::min(LongestPeriod(write), deadline - write / 4 * 5));
}

// One slow response shortens the tuned interval for minutes, and a distant
// pod's request would not fit into it. An idle holder has no work for it to
// protect.
Duration LeaseAuthority::State::RenewAfter(const Instant& now) const {
  const LeaseTimes& times = options_.times;
  if (demand_.Needed(now) || work_.running() > 0 ||
      promised_.EndsIn(now) > Duration{0} ||
      TooSlowForRequests(queue_.write_time(), times.renew_deadline)) {
    return term_->renew_after;
  }
  return std::max(term_->renew_after, times.renew_interval / 10 * 9);
}

void LeaseAuthority::State::FillNote(RequestKind kind, LeaseWrite* write) {
  write->note_only = true;
  write->dry_run = kind == RequestKind::kCheck;
  const Instant& now = now_.instant;
  if (write->dry_run) {
    write->wanted = options_.identity;
    check_after_ = Deadline{now, kCheckAgain};
    return;
  }
  if (RequestIsDue(now)) {
    write->wanted = OwnRequest(now);
    demand_.OnRequestSent(*write->wanted);
    want_after_ = Deadline{now, kCheckAgain};
  }
  if (QueueEditIn(now) != Duration::max()) {
    write->queue = queue_.StartEdit(watch_denied_, now);
  }
  if (NotesSilence(now)) write->silence = seen_.SilenceNote(now);
  if (draining_) last_note_ = {false, last_note_.tries_left - 1};
}

// If a note conflicted, reads the Lease so as to retry on the newer version.
void LeaseAuthority::State::RetryNote(const SentWrite& note, ErrorCode code) {
  if (code != ErrorCode::kConflict || note.kind == RequestKind::kCheck) return;
  const Duration took = LongestElapsed(note.sent.instant, now_.instant);
  queue_.OnConflict(took);
  const Deadline pause = queue_.KeepsConflicting() && !draining_
                             ? Deadline{now_.instant, took * 2}
                             : Deadline{};
  if (!NotesAreSlow()) want_after_ = pause;
  // A term's first edit usually loses to the note of a nearer pod. A slower
  // second one would lose to the next renewal too.
  const bool second_fits = dry_run_.took < options_.times.renew_interval / 2;
  if (!NotesAreSlow() || second_fits || IsReleased(seen_.record())) {
    queue_.RetryAfter(pause);
  }
  queue_.RetryInNextTerm();
  last_note_.due = last_note_.tries_left > 0;
  // A lagging replica may return the refused version again: do not retry on it.
  note_refused_on_ = note.based_on;
  if (watch_.watching() && note.based_on != seen_.resource_version()) return;
  read_due_ = true;
  read_after_ = Deadline{};
}

}  // namespace tenure
