#include "sidecar/core/authority/policy/notes.h"

#include <algorithm>
#include <chrono>

#include "sidecar/core/authority/policy/watch_health.h"

namespace tenure {
namespace {

// A note is rounded down, and must still complete the proof.
constexpr Duration kNoteRounding = std::chrono::milliseconds(10);

}  // namespace

void Notes::OnEffects(const Effects& effects) {
  if (effects.seen != Effects::Seen::kRecord) return;
  const LeaseRecord& record = kernel_.record();
  if (!effects.before || effects.before->wanted != record.wanted ||
      effects.before->holder != record.holder ||
      effects.before->revisions != record.revisions) {
    // The jitter keeps the standbys from all writing their requests at once.
    const std::chrono::milliseconds apart(200 +
                                          kernel_.options().jitter_seed % 300);
    request_after_ = Deadline{kernel_.now().instant, apart};
    conflicted_for_ = Duration{0};
  } else if (effects.before->queue != record.queue) {
    conflicted_for_ = Duration{0};
  }
}

bool Notes::OnResponse(const Response& response) {
  const Instant& now = kernel_.now().instant;
  const bool dry_run = response.Is(RequestKind::kCheck);
  if (dry_run && response.WasAnswered()) {
    dry_run_answered_ = now;
    dry_run_took_ = response.took;
  }
  if (response.error == nullptr) return false;
  if (response.WasDenied()) dry_run_after_ = Deadline{now, kCheckAgain};
  if (response.Is(RequestKind::kRead) && turns_.draining())
    exit_note_due_ = false;
  if (!IsNote(response.request.kind)) return false;
  const Duration retry_after = pacer_.RetryAfter(*response.error);
  Deadline& again = dry_run ? dry_run_after_ : request_after_;
  again = Later(again, Deadline{now, retry_after}, now);
  if (retry_after > Duration{0})
    turns_.queue().RetryAfter({now, std::max(retry_after, kCheckAgain)});
  if (dry_run || !response.FailedWith(ErrorCode::kConflict)) return false;
  OnConflict(response.request);
  return true;
}

void Notes::OnConflict(const SentRequest& note) {
  const Duration took =
      LongestElapsed(note.sent.instant, kernel_.now().instant);
  conflicted_for_ += took;
  // The holder's writes may leave no gap for this pod.
  const Deadline pause = conflicted_for_ >= kCheckAgain && !turns_.draining()
                             ? Deadline{kernel_.now().instant, took * 2}
                             : Deadline{};
  if (!AreSlow()) request_after_ = pause;
  if (!AreSlow() || IsReleased(kernel_.record()))
    turns_.queue().RetryAfter(pause);
  exit_note_due_ = exit_tries_left_ > 0;
  // A lagging replica may return the refused version again: do not retry on it.
  conflicted_on_ = note.based_on;
}

NextRequest Notes::Next(const Instant& now, bool writes_in_doubt) const {
  const LeaseRecord& record = kernel_.record();
  const Duration half =
      std::chrono::seconds(pacer_.times().lease_duration_seconds) / 2;
  const Duration edit_in =
      turns_.draining() ? Duration::max() : QueueEditIn(now);
  if (IsReleased(record)) return {RequestKind::kWant, edit_in};
  // Send no note if the lease may soon be free: it could delay acquiring.
  if (!record.unreadable.empty() || record.holder.empty() ||
      kernel_.observation().FreeIn(now) < half) {
    return {};
  }
  const bool wants = RequestIsDue(now);
  // One attempt to withdraw the request, so that it does not outlive the pod.
  if (turns_.draining()) {
    return wants && request_after_.Remaining(now) == Duration{0} && Fits(now)
               ? NextRequest{RequestKind::kWant, Duration{0}}
               : NextRequest{};
  }
  const Duration request_in =
      std::max(request_after_.Remaining(now),
               turns_.OwnRequest(now).empty() ? turns_.demand().WithdrawsIn(now)
                                              : Duration{0});
  const Duration want_in =
      std::min({wants ? request_in : Duration::max(), edit_in,
                std::max(RevisionsEditIn(now), request_after_.Remaining(now))});
  // A note makes the holder's next renewal conflict, which is risky if writes
  // are slow. So measure them first, unless a recent dry run did.
  const bool known = LongestElapsed(dry_run_answered_, now) < kCheckAgain * 2;
  const Duration check_in = dry_run_after_.Remaining(now);
  if (kernel_.options().check_writes && writes_in_doubt && turns_.contends()) {
    return {RequestKind::kCheck, check_in};
  }
  if (want_in == Duration::max()) return {};
  if (!known) return {RequestKind::kCheck, std::max(check_in, want_in)};
  if (!HolderCanAfford(now)) return {};
  return {RequestKind::kWant, Fits(now) ? want_in : edit_in};
}

NextRequest Notes::NextBeforeExit(const Instant& now) const {
  const bool silence = SilenceIsDue(now);
  // The exit does not wait for an API server that fails or has asked for a
  // pause.
  const bool works =
      pacer_.server_error().empty() && pacer_.ReadIn(now) == Duration{0};
  if (!exit_note_due_ || !works ||
      (!silence &&
       std::min(QueueEditIn(now), RevisionsEditIn(now)) == Duration::max())) {
    return Next(now, /*writes_in_doubt=*/false);
  }
  if (kernel_.must_read()) return {RequestKind::kRead, Duration{0}};
  if (!silence || kernel_.record().holder.empty()) {
    return {RequestKind::kWant, Duration{0}};
  }
  const Duration stay =
      std::min(kernel_.options().least_observation -
                   kernel_.observation().ObservedFor(now),
               kernel_.observation().FreeIn(now, kNoteRounding));
  // The holder may only have a slow clock. Its next renewal ends the stay.
  const Duration read_in = WatchHealth::LookAgainIn(now, pacer_.record_heard());
  return read_in < stay ? NextRequest{RequestKind::kRead, read_in}
                        : NextRequest{RequestKind::kWant, AtLeastZero(stay)};
}

bool Notes::RequestIsDue(const Instant& now) const {
  const LeaseRecord& record = kernel_.record();
  return turns_.demand().Replaces(turns_.OwnRequest(now), record) &&
         WrittenByHolder(record) && record.resource_version != conflicted_on_;
}

Duration Notes::QueueEditIn(const Instant& now) const {
  const LeaseRecord& record = kernel_.record();
  const bool waits = turns_.Waits(now);
  const Duration edit_in = turns_.queue().EditIn(waits, now);
  if (edit_in == Duration::max() ||
      (!kernel_.must_read() && record.resource_version == conflicted_on_)) {
    return Duration::max();
  }
  if (!IsReleased(record) &&
      (!WrittenByHolder(record) || !record.unreadable.empty() ||
       (turns_.draining() && !Fits(now)))) {
    return Duration::max();
  }
  // A client that waits in a series of requests keeps its place between them.
  return waits ? edit_in : std::max(edit_in, turns_.demand().WithdrawsIn(now));
}

Duration Notes::RevisionsEditIn(const Instant& now) const {
  const LeaseRecord& record = kernel_.record();
  const bool refused =
      !kernel_.must_read() && record.resource_version == conflicted_on_;
  // Only a holder can be asked.
  return refused || (record.holder.empty() && !turns_.draining())
             ? Duration::max()
             : trials_.EditIn(now);
}

bool Notes::SilenceIsDue(const Instant& now) const {
  if (!turns_.draining() || turns_.demand().activity() == 0 ||
      kernel_.observation().ProvedByNote()) {
    return false;
  }
  // If a conflict could cost a live holder its term, that term must be over.
  const Duration duration =
      std::chrono::seconds(kernel_.observation().SecondsGood());
  return kernel_.observation().Overdue(
      {now, kernel_.now().wall},
      HolderCanAfford(now) ? duration / 2 : duration);
}

// Whether the holder can afford a conflict. The Lease shows only the holder's
// duration; its renew deadline is usually two thirds of that. A holder that has
// been idle for as long has no work to lose, and releases instead of retrying.
bool Notes::HolderCanAfford(const Instant& now) const {
  const Duration duration =
      std::chrono::seconds(kernel_.record().duration_seconds.value_or(0));
  const Duration deadline =
      std::min(pacer_.times().renew_deadline, duration * 2 / 3);
  const bool idle =
      turns_.demand().HolderIdleFor(kernel_.record(), now) >= deadline;
  return idle ? dry_run_took_ <= deadline / 2
              : !TooSlowForRequests(dry_run_took_, deadline);
}

bool Notes::Fits(const Instant& now) const {
  if (!HolderCanAfford(now)) return false;
  // A slow note succeeds only if we send it before the holder's next renewal.
  return !AreSlow() || LongestElapsed(kernel_.observation().holder_alive_at(),
                                      now) < dry_run_took_ / 8;
}

// Slow renewals look overdue, and only one request can be in flight.
Duration Notes::AwaitsRenewalFor(const Instant& now) const {
  if (!AreSlow() || !HolderCanAfford(now) ||
      !WrittenByHolder(kernel_.record()) ||
      (!turns_.demand().Replaces(turns_.OwnRequest(now), kernel_.record()) &&
       std::min(QueueEditIn(now), RevisionsEditIn(now)) == Duration::max())) {
    return Duration{0};
  }
  const Duration period =
      std::max(pacer_.times().renew_interval, LongestPeriod(dry_run_took_));
  return period + dry_run_took_ / 8 -
         LongestElapsed(kernel_.observation().holder_alive_at(), now);
}

Annotations Notes::Start(RequestKind kind, bool polls) {
  const Instant& now = kernel_.now().instant;
  Annotations annotations;
  if (kind == RequestKind::kCheck) {
    annotations.wanted = kernel_.options().identity;
    dry_run_after_ = Deadline{now, kCheckAgain};
    return annotations;
  }
  if (RequestIsDue(now)) {
    annotations.wanted = turns_.OwnRequest(now);
    turns_.demand().OnRequestSent(*annotations.wanted);
    request_after_ = Deadline{now, kCheckAgain};
  }
  if (Revisions(kind)) request_after_ = Deadline{now, kCheckAgain};
  if (QueueEditIn(now) != Duration::max())
    annotations.queue =
        turns_.queue().StartEdit(pacer_.write_time(), polls, now);
  annotations.note_silence = SilenceIsDue(now);
  if (turns_.draining()) {
    exit_note_due_ = false;
    --exit_tries_left_;
  }
  return annotations;
}

std::optional<std::string> Notes::Revisions(RequestKind kind) const {
  if (kind != RequestKind::kWant ||
      RevisionsEditIn(kernel_.now().instant) > Duration{0}) {
    return std::nullopt;
  }
  return trials_.ForNote();
}

Duration Notes::TimeoutFor(RequestKind kind) const {
  const Duration usual = pacer_.schedule().TryLimit();
  const Duration longest = pacer_.LongestWrite();
  if (kind == RequestKind::kWant) {
    const Duration took = std::min(dry_run_took_, longest);
    return std::max(usual, std::min(took / 2 * 3, longest));
  }
  return turns_.WaitsForHolder(kernel_.now().instant) ? std::max(usual, longest)
                                                      : pacer_.TimeoutFor(kind);
}

}  // namespace tenure
