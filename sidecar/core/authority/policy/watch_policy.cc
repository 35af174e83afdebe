#include "sidecar/core/authority/policy/watch_policy.h"

#include <algorithm>
#include <chrono>

#include "sidecar/core/authority/kernel/generation.h"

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

void WatchPolicy::PassTime() {
  // Somebody may have fixed the Role.
  if (retry_after_ && retry_after_->Passed(kernel_.now().instant))
    retry_after_.reset();
}

void WatchPolicy::OnDenied() {
  health_.Close();
  retry_after_ = Deadline{kernel_.now().instant, kWatchAgain};
}

void WatchPolicy::OnRead(const LeaseRecord& record) {
  const int order = CompareResourceVersions(
      record.resource_version, kernel_.observation().resource_version());
  health_.Read(order != 0, order < 0, kernel_.now().instant,
               kernel_.options().times.renew_interval);
}

void WatchPolicy::OnRecord(const LeaseRecord& before, bool changed,
                           bool watched) {
  const LeaseRecord& record = kernel_.record();
  if (before.holder != record.holder) health_.HolderChanged();
  if (!changed) return;
  const Moment& now = kernel_.now();
  const Duration interval = kernel_.options().times.renew_interval;
  const Duration age = AgeOf(record, before, now.wall);
  if (watched) {
    health_.ToldChange(now.instant, age,
                       RenewedSooner(record, before, interval));
  } else {
    health_.FoundChange(now.instant, age, interval);
  }
}

bool WatchPolicy::WantsWatch(bool needed) const {
  const Observation& seen = kernel_.observation();
  if (seen.presence() == Observation::Presence::kUnknown || denied() ||
      kernel_.role() == Role::kReleasing)
    return false;
  // A holder normally learns of changes from its renewals. It also watches if
  // foreign electors may take an emptied Lease at once, or if it does not need
  // the lease and so should notice a standby's request quickly.
  if (kernel_.holding())
    return kernel_.options().times.foreign_contenders ||
           seen.foreign_electors() || !needed;
  // No watch opens during a write that may make us the holder, but an open one
  // stays to report the winner. Notes have no nonce, and do not count: a slow
  // pod sends them without a break, and its watch would never open.
  return health_.watching() || !kernel_.in_flight() ||
         kernel_.in_flight()->nonce.empty();
}

}  // namespace tenure
