// What is seen of the Lease outside the answers to our own writes: it may end
// authority and wake a contender, never grant authority (S3).
#include <algorithm>

#include "sidecar/authority/authority_state.h"
#include "sidecar/authority/canary.h"
#include "sidecar/authority/generation.h"

namespace tenure {
namespace {

// A denied watch is asked for again after this.
constexpr Duration kWatchAgain = std::chrono::minutes(1);

// The age of a changed renewTime by our wall clock; 0 if unchanged. Only a
// hint, because anyone who edits the Lease can write any time.
Duration AgeOf(const LeaseRecord& record, const LeaseRecord& before,
               const WallTime& now) {
  constexpr std::chrono::microseconds kMost = std::chrono::hours(24);
  if (!record.renew_time || record.renew_time == before.renew_time) {
    return Duration{0};
  }
  return std::clamp(now.since_epoch - record.renew_time->since_epoch, -kMost,
                    kMost);
}

// How much sooner than `interval` the holder renewed (if answers are slow).
Duration RenewedSooner(const LeaseRecord& record, const LeaseRecord& before,
                       Duration interval) {
  if (!record.renew_time || !before.renew_time ||
      record.holder != before.holder) {
    return Duration{0};
  }
  const Duration apart = std::clamp<Duration>(
      std::chrono::microseconds(record.renew_time->since_epoch -
                                before.renew_time->since_epoch),
      Duration{0}, interval);
  return interval - apart;
}

}  // namespace

void LeaseAuthority::State::Observe(const LeaseRecord& record, bool watched) {
  // An unreadable answer does not end our term or release. Our next write will
  // show whether we still hold the lease.
  if ((term_ || release_) && !record.unreadable.empty()) {
    write_after_ = Deadline{now_.instant, schedule_.Interval()};
    Refuse("unreadable", UnreadableMessage(record));
    return;
  }
  if (term_ && !term_->newer_runs && Overtaken(record)) {
    term_->newer_runs = seen_.record().runs;
  }
  const std::string holder = seen_.record().holder;
  const bool first = seen_.presence() != Observation::Presence::kPresent;
  const bool request_changed = seen_.record().wanted != record.wanted;
  demand_.OnRecord(seen_.record(), record, now_.instant);
  const bool between_requests = demand_.WithdrawsIn(now_.instant) > Duration{0};
  queue_.OnRecord(seen_.record(), record,
                  Waits(now_.instant) || between_requests, now_);
  const Duration interval = options_.times.renew_interval;
  const Duration age = AgeOf(record, seen_.record(), now_.wall);
  const Duration sooner = RenewedSooner(record, seen_.record(), interval);
  if (holder != record.holder) watch_.HolderChanged();
  const bool pause_changed = seen_.record().paused != record.paused;
  const bool changed = seen_.See(record, now_.instant);
  if (changed && watched) {
    watch_.ToldChange(now_.instant, age, sooner);
  } else if (changed) {
    watch_.FoundChange(now_.instant, age, interval);
  }
  if ((changed || pause_changed) && refusal_.of == Refusal::Of::kRecord) {
    refusal_ = Refusal{};
  }
  if (first || request_changed || holder != record.holder) {
    // Add jitter, so that the standbys do not all write their wish at once.
    const std::chrono::milliseconds apart(200 + options_.jitter_seed % 300);
    want_after_ = Deadline{now_.instant, apart};
  }
  if (!term_ && (first || holder != record.holder) &&
      record.holder != options_.identity) {
    Emit(Transition::Kind::kHolderObserved);
  }
  WarnOfLongWait();
  WarnOfForeignElector();
  WarnOfWish();
}

// Warns the operator that a pause or hand-over is waiting for work to end.
void LeaseAuthority::State::WarnOfWish() {
  const LeaseRecord& record = seen_.record();
  const auto to = HandedTo(record);
  if (!term_ || work_.running() == 0 || (record.paused.empty() && !to)) {
    EndWarning(WarningReason::kEndsAfterWork);
    return;
  }
  const std::string wish =
      record.paused.empty()
          ? "handed over" + (to->empty() ? "" : " to " + std::string(*to))
          : "paused: " + record.paused;
  Warn(WarningReason::kEndsAfterWork,
       "The lease is to be " + wish +
           ". That waits for the work that runs here under `tenure exec`; if "
           "it never ends by itself, delete this pod");
}

// The warning stays after the foreign holder is gone, because such programs
// come back. So its text is in the past tense.
void LeaseAuthority::State::WarnOfForeignElector() {
  const std::string& holder = seen_.record().holder;
  if (!seen_.ForeignElectorHolds() || holder == options_.identity) return;
  if (options_.times.foreign_contenders) {
    // client-go before 0.27, and the electors of other languages.
    const std::int32_t ours = options_.times.lease_duration_seconds;
    const std::int32_t theirs = seen_.record().duration_seconds.value_or(ours);
    if (theirs >= ours) return;
    const std::string duration = std::to_string(theirs) + "s";
    Warn(
        WarningReason::kForeignElector,
        holder + " took this Lease with a lease duration of " + duration +
            ". Many such programs wait that long for any holder, so they could "
            "take the lease while a Tenure sidecar holds it: set "
            "--lease-duration=" +
            duration + " on every sidecar, or a longer one there");
    return;
  }
  Warn(WarningReason::kForeignElector,
       holder +
           " took this Lease and is not a Tenure sidecar. Such programs "
           "measure the lease differently, so two could hold at once: set "
           "--foreign-contenders on every sidecar, or use a Lease of its own");
}

// Warns if the generation is above the resource version. If the Lease were
// deleted then, the next holder could get a lower generation.
void LeaseAuthority::State::WarnOfLowVersion() {
  const std::int64_t version =
      GenerationOfVersion(seen_.resource_version()).value_or(kMaxGeneration);
  if (term_->generation <= version + 1) {
    EndWarning(WarningReason::kGenerationAboveVersion);
    return;
  }
  Warn(
      WarningReason::kGenerationAboveVersion,
      "The generation " + std::to_string(term_->generation) +
          " is above the resource version of the Lease (was the cluster or its "
          "datastore moved or restored?). Do not delete this Lease before you "
          "set --min-generation=" +
          std::to_string(term_->generation) +
          " on every sidecar: a new one would begin below it, and the store "
          "would refuse every write");
}

// S9: warns while we wait out an unusually long duration, even if the record no
// longer shows that duration.
void LeaseAuthority::State::WarnOfLongWait() {
  const Duration longest = std::max<Duration>(
      options_.max_foreign_duration,
      std::chrono::seconds(options_.times.lease_duration_seconds));
  const std::int32_t seconds = seen_.SecondsGood();
  if (term_ || release_ || std::chrono::seconds(seconds) <= longest ||
      seen_.record().holder == options_.identity ||
      seen_.FreeIn(now_.instant) == Duration{0}) {
    EndWarning(WarningReason::kLongDuration);
    return;
  }
  Warn(
      WarningReason::kLongDuration,
      "This Lease recorded a duration of " + std::to_string(seconds) +
          "s, above the expected maximum. Its holder may count on it, so it is "
          "waited for. If you know that this holder is dead, free the Lease by "
          "hand: remove its annotation " +
          std::string(kWriteAnnotation) +
          ", set holderIdentity to \"\" and leaseDurationSeconds to 1");
}

void LeaseAuthority::State::ObserveAbsent() {
  read_due_ = false;
  acquire_unknown_ = false;
  unsettled_.clear();
  if (seen_.SeeAbsent(now_.instant)) {
    if (refusal_.of == Refusal::Of::kRecord) refusal_ = Refusal{};
    if (!term_ && !release_) {
      Emit(Transition::Kind::kHolderObserved, "absent");
    }
    write_after_ = Deadline{};
  }
  if (term_) EndTerm(EndReason::kDeleted);
  if (release_) EndRelease(false);
  WarnOfLongWait();
}

// S3: ends the term if `record` contradicts it.
void LeaseAuthority::State::EndIfContradicted(const LeaseRecord& record) {
  if (!term_ || !record.unreadable.empty()) return;
  if (record.uid != term_->uid) {
    EndTerm(EndReason::kDeleted);
  } else if (record.holder != options_.identity) {
    EndTerm(record.holder.empty() ? EndReason::kEmptied : EndReason::kConflict);
  } else if (record.generation &&
             ParseGeneration(*record.generation).value_or(0) >
                 term_->generation) {
    EndTerm(EndReason::kGeneration);
  } else if (WrittenByHolder(record) && !IsOwnMark(record.write)) {
    // Our name, but not a write of ours: a copy of this process.
    EndTerm(EndReason::kCopied);
  }
}

void LeaseAuthority::State::On(const WatchEvent& input) {
  using Kind = WatchEvent::Kind;
  switch (input.kind) {
    case Kind::kOpened:
    case Kind::kBookmark:
      watch_.Open();
      watch_denial_said_.reset();
      server_seen_ = now_.instant;
      return;
    case Kind::kExpired:
      read_due_ = read_due_ || !term_;
      watch_.Close();
      return;
    case Kind::kClosed:
      watch_.Close();
      return;
    case Kind::kDenied:
      watch_.Close();
      watch_denied_ = true;
      watch_after_ = Deadline{now_.instant, kWatchAgain};
      if (watch_denial_said_ != input.message) {
        Emit(Transition::Kind::kWatchDenied, "denied", input.message);
      }
      watch_denial_said_ = input.message;
      return;
    case Kind::kChanged:
    case Kind::kDeleted:
      break;
  }
  server_seen_ = now_.instant;
  // A late watch may deliver a state that we have already read.
  if (seen_.IsOld(input.record)) return;
  record_heard_ = now_.instant;
  // The event shows that the server is up; for a plain standby that is enough.
  if (!term_ && !release_ && !acquire_unknown_) server_error_.clear();
  watch_.Tell();
  if (input.kind == Kind::kDeleted) {
    ObserveAbsent();
    return;
  }
  // The holder's writes pass. Only a poll would reveal a stall after this one.
  if (Changed(seen_.record(), input.record)) poll_after_ = Deadline{};
  Observe(input.record, true);
  if (!input.record.unreadable.empty()) return;  // S5: it settles nothing
  EndIfContradicted(input.record);
  if (release_) AfterRelease(input.record);
  // An event never grants authority (S3). If it shows our write, a read must
  // confirm it. Another's write settles our writes based on other versions.
  const bool ours = IsOwnMark(input.record.write);
  std::erase_if(unsettled_, [&](const SentWrite& write) {
    return !ours && write.based_on != input.record.resource_version;
  });
  if (unsettled_.empty() && !acquire_unknown_ && !release_) read_due_ = false;
  read_after_ = write_after_ = Deadline{};
}

void LeaseAuthority::State::On(const FreshRead& input) {
  const ErrorCode code =
      input.result ? ErrorCode::kInternal : input.result.error().code;
  if (input.result || Answered(code)) server_seen_ = now_.instant;
  if (!input.result && code != ErrorCode::kNotFound) {
    Reply(Error{Answered(code) ? code : ErrorCode::kDeadlineExceeded,
                input.result.error().message});
    return;
  }
  if (input.result) {
    const LeaseRecord& record = input.result->record;
    if (!record.unreadable.empty() || record.resource_version.empty()) {
      Reply(Error{ErrorCode::kUnavailable,
                  "expected a Lease from the API server, found none that can "
                  "be read: " +
                      (record.unreadable.empty() ? "it has no resourceVersion"
                                                 : record.unreadable)});
      return;
    }
  }
  if (DropIfOvertaken(input)) return;
  if (input.result) {
    Observe(input.result->record);
    EndIfContradicted(input.result->record);
    if (CANARY(kReadsGrantAuthority) && term_) term_->sent = now_;
    if (release_) AfterRelease(input.result->record);
  } else {
    ObserveAbsent();
  }
  Reply(std::nullopt);
}

// A read is current even if its version is lower (after a restore), unless
// another answer, possibly newer, arrived while it was in flight. In that case
// this drops the read, replies to the caller and returns true.
bool LeaseAuthority::State::DropIfOvertaken(const FreshRead& input) {
  if (input.asked.boot > record_heard_.boot) return false;
  if (input.result && !seen_.IsOld(input.result->record)) return false;
  const bool agrees =
      !term_ || (input.result && input.result->record.uid == term_->uid &&
                 input.result->record.holder == options_.identity);
  if (agrees) {
    Reply(std::nullopt);
    return true;
  }
  read_due_ = true;
  Reply(
      Error{ErrorCode::kUnavailable,
            "the API server returned a Lease that differs from this sidecar's "
            "copy, and may be outdated; it is being read again, so retry"});
  return true;
}

}  // namespace tenure
