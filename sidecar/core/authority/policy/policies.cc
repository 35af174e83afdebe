#include "sidecar/core/authority/policy/policies.h"

#include <algorithm>
#include <chrono>

namespace tenure {
namespace {

// A read is skipped if we may try to acquire this soon after it.
constexpr Duration kSoon = std::chrono::milliseconds(1500);

}  // namespace

void Policies::OnEffects(const Effects& effects, bool watched) {
  if (effects.seen == Effects::Seen::kRecord) {
    const LeaseRecord none;
    const LeaseRecord& before = effects.before ? *effects.before : none;
    turns.OnRecord(before);
    watch.OnRecord(before, effects.restarted_wait, watched);
  }
  pacer.OnEffects(effects);
  holder_return.OnEffects(effects);
  trials.OnEffects(effects);
  turns.OnEffects(effects);
  notes.OnEffects(effects);
  diagnostics.OnEffects(effects, runs.OnEffects(effects));
  if (effects.seen == Effects::Seen::kNothing) return;
  diagnostics.SetWarning(WarningReason::kTrialFailed, trials.FailureWarning());
  diagnostics.SetWarning(WarningReason::kLostTermOpen, turns.LostTermWarning());
}

NextRequest Policies::Next(const Instant& now) const {
  if (turns.draining() && !kernel.holding_or_releasing() &&
      !kernel.MayHold(now))
    return notes.NextBeforeExit(now);
  const NextRequest read{RequestKind::kRead, pacer.ReadIn(now)};
  if (kernel.must_read()) return read;
  const Duration write_in = pacer.WriteIn(now);
  if (kernel.role() == Role::kReleasing)
    return {RequestKind::kRelease, write_in};
  if (kernel.holding()) {
    const LeaseKernel::Term& term = kernel.term();
    const Duration due =
        term.clock_doubt || runs.renewal_due() || trials.renewal_due()
            ? Duration{0}
            : turns.RenewAfter(now) - LongestElapsed(term.sent.instant, now);
    return {RequestKind::kRenew, std::max(due, write_in)};
  }
  // After a long silence, a write based on our record would only conflict.
  if (pacer.Silent(now)) return read;
  if (kernel.observation().presence() == Observation::Presence::kAbsent)
    return {RequestKind::kCreate, pacer.CreateIn(now)};
  // An acquisition would overtake the holder as soon as writes work again.
  if (turns.WaitsForHolder(now))
    return {RequestKind::kCheck, std::max(write_in, notes.DryRunIn(now))};
  return NextAsContender(now);
}

NextRequest Policies::NextAsContender(const Instant& now) const {
  const LeaseRecord& record = kernel.record();
  const NextRequest acquire{RequestKind::kAcquire, turns.contends()
                                                       ? turns.AcquireIn(now)
                                                       : Duration::max()};
  const bool waits = acquire.in > Duration{0};
  const NextRequest poll{
      RequestKind::kRead,
      PollIn(now, record.holder.empty() && waits && turns.contends())};
  const NextRequest note = notes.Next(now, diagnostics.WritesInDoubt());
  // Slow reads follow each other without a break, and would use up an open
  // turn.
  if (IsReleased(record) && note.in == Duration{0} && waits) return note;
  // A pod ahead in the queue will change the Lease, so that read is needed.
  const bool behind = IsReleased(record) && turns.queue().HasOtherPods() &&
                      !turns.queue().IsNext();
  const bool soon = acquire.in != Duration::max() &&
                    acquire.in - (behind ? Duration{0} : kSoon) <= poll.in;
  const NextRequest& next = soon ? acquire : poll;
  return next.in <= note.in ? next : note;
}

Duration Policies::PollIn(const Instant& now, bool waits_for_free_lease) const {
  // Expect renewals at the configured interval, not at our own tuned one.
  const Duration interval = pacer.times().renew_interval;
  const Duration duration =
      std::chrono::seconds(pacer.times().lease_duration_seconds);
  Duration in = std::max(watch.health().LookIn(now, pacer.record_heard(),
                                               interval, duration - interval),
                         notes.AwaitsRenewalFor(now));
  // Without a holder, no missing renewal would reveal a stalled watch, and our
  // wait for a new holder starts only when we see it.
  if (waits_for_free_lease)
    in = std::min(in, WatchHealth::LookAgainIn(now, pacer.record_heard()));
  // The status shows the refusal until a read succeeds, so read again soon.
  if (diagnostics.ReadsAreDenied()) in = std::min(in, notes.DryRunIn(now));
  return std::max(in, pacer.PollIn(now));
}

}  // namespace tenure
