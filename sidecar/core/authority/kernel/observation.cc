#include "sidecar/core/authority/kernel/observation.h"

#include <algorithm>
#include <chrono>

#include "sidecar/core/authority/canary.h"
#include "sidecar/core/authority/kernel/generation.h"
#include "sidecar/core/authority/kernel/silence.h"
#include "sidecar/core/authority/kernel/timing.h"

namespace tenure {

bool IsOlder(const LeaseRecord& record, const LeaseRecord& known) {
  return !record.resource_version.empty() &&
         CompareResourceVersions(record.resource_version,
                                 known.resource_version) < 0;
}

Observation::Observation(const AuthorityOptions& options)
    : own_seconds_(options.times.lease_duration_seconds),
      drift_ppm_(options.times.drift_ppm),
      absent_lease_(options.absent_lease),
      foreign_contenders_(options.times.foreign_contenders) {}

// S9: we trust a release only if the holder wrote it. A client-go elector also
// writes the release form if it lost the lease without noticing. It keeps our
// annotations, so they show who wrote the release:
// - a Tenure holder signs its release;
// - after a client-go holder that we saw, its own release leaves our mark as it
//   was, and does not lower the count of transitions;
// - without any mark a person wrote it, or no Tenure process was ever here.
bool Observation::BelievesRelease(const LeaseRecord& next) const {
  if (!IsReleased(next)) return false;
  if (CANARY(kBelievesAnyRelease) || ReleasedByTenure(next)) return true;
  const bool seen_before = presence_ == Presence::kPresent;
  const bool by_hand = next.write.empty() && !record_.write.empty();
  if (seen_before && ForeignHolder() && !by_hand) {
    return next.write == record_.write &&
           next.transitions >= record_.transitions;
  }
  return next.write.empty() && (seen_before || !foreign_contenders_);
}

bool Observation::ForeignHolder() const {
  return record_.unreadable.empty() && !record_.holder.empty() &&
         !WrittenByHolder(record_);
}

bool Observation::See(const LeaseRecord& record, const Instant& received) {
  const bool changed =
      presence_ != Presence::kPresent || Changed(record_, record);
  const std::int32_t seconds = record.duration_seconds.value_or(0);
  // An unreadable record does not show that the holder changed.
  if (record.unreadable.empty()) {
    // A Tenure holder never changes its duration, so its own write overrides
    // any longer duration that somebody else wrote.
    const bool restated =
        WrittenByHolder(record) && record.write != record_.write;
    const bool same_holder = last_holder_ == record.holder && !restated;
    longest_under_holder_ =
        same_holder ? std::max(longest_under_holder_, seconds) : seconds;
    left_mark_ = WrittenByHolder(record) ||
                 (left_mark_ && last_holder_ == record.holder);
    last_holder_ = record.holder;
  }
  longest_under_name_ = std::max(longest_under_name_, seconds);
  if (changed) {
    renewed_ = !record.holder.empty() && record.holder == record_.holder;
    since_ = received;
    free_at_once_ = BelievesRelease(record);
    noted_ = Duration{0};
    first_state_ = presence_ == Presence::kUnknown;
    if (!first_state_ && !record.holder.empty()) ++holder_writes_;
  }
  if (first_state_) SeeNote(record, received);
  presence_ = Presence::kPresent;
  record_ = record;
  newest_ = record.resource_version;
  holder_generation_ = HolderGeneration(record);
  foreign_electors_ = foreign_electors_ || ForeignElectorHolds();
  // Remember a generation only if the record has a Tenure mark; otherwise it
  // counts only while it is on the Lease. Never remember kMaxGeneration: we
  // could not acquire again until a restart.
  if (record.generation && !record.write.empty()) {
    const std::int64_t generation =
        ParseGeneration(*record.generation).value_or(0);
    if (generation < kMaxGeneration) {
      highest_generation_ = std::max(highest_generation_, generation);
    }
  }
  return changed;
}

// S23.
void Observation::SeeNote(const LeaseRecord& record, const Instant& received) {
  const auto note = ReadSilence(record.silence, drift_ppm_);
  if (!note ||
      (note->state != StateHashOf(record) && !CANARY(kTrustsAnySilence)) ||
      note->length <= UnchangedFor(received)) {
    return;
  }
  noted_ = note->length;
  noted_at_ = CANARY(kAddsUpSilences) ? since_ : received;
}

Duration Observation::UnchangedFor(const Instant& now) const {
  if (noted_ == Duration{0}) return ObservedFor(now);
  return noted_ + ShortestElapsed(noted_at_, now);
}

std::string Observation::SilenceNote(const Instant& now) const {
  return SilenceText({StateHashOf(record_), UnchangedFor(now)}, drift_ppm_);
}

bool Observation::ProvedByNote() const {
  return noted_ >= TakeOverWait(SecondsGood(), drift_ppm_);
}

bool Observation::Overdue(const Moment& now, Duration by) const {
  if (presence_ != Presence::kPresent || !record_.unreadable.empty() ||
      free_at_once_ || renewed_) {
    return false;
  }
  if (record_.holder.empty()) return absent_lease_ == AbsentLease::kWait;
  // A time in the future is no better sign of life than one in the past.
  const auto age = std::chrono::abs(
      now.wall.since_epoch - record_.renew_time.value_or(now.wall).since_epoch);
  return noted_ > Duration{0} || ObservedFor(now.instant) >= by ||
         age >= std::chrono::floor<std::chrono::microseconds>(by);
}

bool Observation::SeeAbsent(const Instant& received) {
  const bool changed = presence_ != Presence::kAbsent;
  if (changed) since_ = received;
  free_at_once_ = false;
  noted_ = Duration{0};
  renewed_ = false;
  presence_ = Presence::kAbsent;
  record_ = LeaseRecord{};
  holder_generation_ = 0;
  last_holder_.clear();
  left_mark_ = false;
  longest_under_holder_ = 0;
  return changed;
}

bool Observation::IsOld(const LeaseRecord& event) const {
  return !newest_.empty() &&
         CompareResourceVersions(event.resource_version, newest_) <= 0;
}

std::int32_t Observation::SecondsGood() const {
  if (CANARY(kBelievesAShortenedD)) {
    return record_.duration_seconds.value_or(own_seconds_);
  }
  const bool held = presence_ == Presence::kPresent &&
                    record_.unreadable.empty() && !record_.holder.empty();
  return std::max(own_seconds_,
                  held ? longest_under_holder_ : longest_under_name_);
}

Duration Observation::FreeIn(const Instant& now, Duration courtesy) const {
  if (presence_ == Presence::kUnknown) return Duration::max();
  const bool nobody = record_.holder.empty() && record_.unreadable.empty();
  // No courtesy delay: kTake is for an embedded server with no other pods.
  if (nobody && !free_at_once_ && absent_lease_ == AbsentLease::kTake) {
    return Duration{0};
  }
  const bool free = free_at_once_ || (nobody && CANARY(kEmptiedIsFree));
  const Duration wait =
      free ? Duration{0} : TakeOverWait(SecondsGood(), drift_ppm_);
  return std::max(wait + courtesy - UnchangedFor(now), Duration{0});
}

}  // namespace tenure
