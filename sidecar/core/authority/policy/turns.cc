#include "sidecar/core/authority/policy/turns.h"

#include <algorithm>
#include <chrono>
#include <utility>

namespace tenure {
namespace {

// After a release, others go first for this long, even those without a watch.
constexpr Duration kOthersFirst = std::chrono::seconds(4);
constexpr int kExitBySigkill = 137;
constexpr int kExitBySigterm = 143;
// A working holder removes the request this often. A live standby repeats it,
// which costs the holder a conflict, so this is only for pods that were killed.
constexpr Duration kRequestLifetime = std::chrono::hours(1);

}  // namespace

bool IsSlowWrite(Duration write, const LeaseTimes& times) {
  const Duration half = std::chrono::seconds(times.lease_duration_seconds) / 2;
  return write > half / 8;
}

Turns::Turns(const LeaseKernel& kernel, const Pacer& pacer,
             const Trials& trials, const HolderReturn& holder_return)
    : kernel_(kernel),
      pacer_(pacer),
      trials_(trials),
      holder_return_(holder_return),
      demand_(kernel.options()),
      queue_(kernel.options()) {}

void Turns::OnRecord(const LeaseRecord& before) {
  const Moment& now = kernel_.now();
  demand_.OnRecord(before, kernel_.record(), now.instant);
  const bool between_requests = demand_.WithdrawsIn(now.instant) > Duration{0};
  queue_.OnRecord(before, kernel_.record(),
                  Waits(now.instant) || between_requests, now);
}

void Turns::OnEffects(const Effects& effects) {
  const Instant& now = kernel_.now().instant;
  switch (effects.change) {
    case Effects::Change::kNone:
      break;
    case Effects::Change::kAcquired:
      demand_.OnAcquired(now);
      streak_ = {};
      last_work_ = Work::kNone;
      least_period_ = Duration{0};
      break;
    case Effects::Change::kRenewed:
      least_period_ = PeriodWithGap();
      break;
    case Effects::Change::kLost:
    case Effects::Change::kSteppedDown:
      ends_now_ = false;
      break;
    case Effects::Change::kReleased:
    case Effects::Change::kReleaseAbandoned:
      demand_.OnReleased(
          now, std::max(pacer_.schedule().Interval(),
                        demand_.Yields() ? kOthersFirst : Duration{0}));
      break;
  }
}

void Turns::OnWatched(bool open) {
  const Instant& now = kernel_.now().instant;
  // A due release may be waiting for a request in flight. A slow pod always has
  // one, and would keep the lease for as long as its terms follow each other.
  if (kernel_.holding() && kernel_.in_flight() && !InUse() &&
      GivesWayIn(now) == Duration{0})
    ends_now_ = true;
  demand_.OnWatch(open, now);
}

void Turns::OnJobStarted(bool is_run) {
  if (kernel_.work().running() == 1)
    streak_.OnStarted(kernel_.now().instant, is_run);
}

void Turns::OnJobEnded(const FinishWork& job) {
  OnWorkEnded(Work::kJob, job.code);
  streak_.OnEnded(kernel_.now().instant);
  demand_.OnJobEnded(IsRequested());
  if (!job.failed) return;
  demand_.OnGivenUp();
  if (kernel_.holding() && !kernel_.WorkRuns() && !draining_ && IsRequested())
    ends_now_ = true;
}

void Turns::OnClientLeft(const ClientTerm& term) {
  client_terms_.erase({term.generation, term.id});
  OnWorkEnded(term.had_timeout ? Work::kJob : Work::kTerm, term.code);
  const Moment& now = kernel_.now();
  if (term.keep_lease) {
    demand_.OnTermLeft(now.instant,
                       CertaintyAt(kernel_.Grounds(), now).until_renew_by);
  } else {
    demand_.OnGivenUp();
  }
}

void Turns::OnWorkEnded(Work kind, int code) {
  demand_.OnWorkEnded(kernel_.now().instant);
  if (InUse()) return;
  // A pod that goes on after a stop is not being replaced: its jobs end that
  // way.
  const bool stopped = (code == kExitBySigterm || code == kExitBySigkill) &&
                       !std::exchange(was_stopped_, true);
  last_work_ = stopped ? Work::kStopped : kind;
}

void Turns::OnShutdown() {
  demand_.OnPodStopping();
  draining_ = true;
  ends_now_ = false;
}

// A client may still work in a term that an outage has ended.
bool Turns::InUse() const {
  return kernel_.InUse() || (!client_terms_.empty() && !kernel_.term().stopped);
}

Duration Turns::StepDownIn(const Instant& now) const {
  if (InUse()) return Duration::max();
  if (EndsNow()) return Duration{0};
  if (draining_) return kernel_.promises().EndsIn(now);
  return EndedByHand() ? Duration{0} : GivesWayIn(now);
}

// A holder gives way only if a standby has asked, or could not have asked.
Duration Turns::GivesWayIn(const Instant& now) const {
  const bool owes_turn = OwesTurn(now);
  if (!owes_turn && !IsRequested()) return Duration::max();
  return std::max(demand_.GivesWayIn(kernel_.record(), now, owes_turn),
                  kernel_.promises().OutlastsWorkBy(now));
}

bool Turns::EndedByHand() const {
  return !kernel_.record().paused.empty() || HandedTo(kernel_.record());
}

bool Turns::ClientsMustStop() const {
  // After SIGTERM, a reader grace says that the application has to be gone.
  const bool gone =
      draining_ && kernel_.options().reader_grace != Duration::max();
  return kernel_.holding() && !kernel_.WorkRuns() &&
         (EndsNow() || gone || EndedByHand());
}

std::string Turns::LostTermWarning() const {
  if (client_terms_.empty() ||
      client_terms_.begin()->first >= kernel_.term().generation) {
    return "";
  }
  return "A client has not left the term that it lost, so this pod keeps the "
         "lease for it, up to --hand-over-timeout; make the program obey its "
         "stop signal, or restart it";
}

std::string Turns::WhyNoNewWork(const StartWork& work) const {
  const LeaseRecord& record = kernel_.record();
  // Everything below waits for the outer work, which waits for this one.
  if (kernel_.work().IsNested(work.generation, work.run.by)) return "";
  if (draining_ || ends_now_)
    return "this sidecar is shutting down and accepts no new work";
  if (!record.paused.empty()) return "the lease is paused: " + record.paused;
  if (HandedTo(record) || trials_.stopping())
    return "the lease is being handed over to another pod";
  if (work.alone && kernel_.work().AnyBut(work.run.by))
    return "another command of this pod is registered under the lease";
  return "";
}

bool Turns::IsRequested() const {
  return queue_.HasOtherPods() ||
         demand_.IsRequested(kernel_.record(),
                             pacer_.schedule().RoundTripLast());
}

// Whether this holder's writes justify an open turn. Under a short lease, the
// writes of an ordinary server are slow too, but cost far less than that turn.
bool Turns::BlocksOthers() const {
  const Duration write = pacer_.write_time();
  return TooSlowForRequests(write, pacer_.times().renew_deadline) ||
         (IsSlowWrite(write, pacer_.times()) &&
          write > std::chrono::milliseconds(900));
}

bool Turns::OwesTurn(const Instant& now) const {
  const Duration deadline = pacer_.times().renew_deadline;
  // The writes that record runs fill the gaps between slow renewals.
  return (TooSlowForRequests(pacer_.write_time(), deadline) ||
          (streak_.records_runs() && BlocksOthers())) &&
         streak_.Lasted(deadline, now);
}

// Slow renewals run back to back, so no standby's note fits between them. A
// holder that does not need the lease therefore leaves a gap: it renews 1.25
// round trips after it sent the last renewal. Where a retry would not fit, it
// does so only after it has been idle for a renew deadline, and for longer.
Duration Turns::PeriodWithGap() const {
  const Instant& now = kernel_.now().instant;
  const Duration write = pacer_.schedule().RoundTripLast();
  const Duration deadline = pacer_.times().renew_deadline;
  if (demand_.Needed(now)) return Duration{0};
  if (!TooSlowForRequests(write, deadline)) return write / 4 * 5;
  if (demand_.HolderIdleFor(kernel_.record(), now) < deadline)
    return Duration{0};
  return std::min(LongestPeriod(write), deadline - write / 4 * 5);
}

// One slow response shortens the tuned interval for minutes, and a slow request
// would not fit into it. An idle holder has no work for that interval to
// protect.
Duration Turns::RenewAfter(const Instant& now) const {
  const LeaseTimes& times = pacer_.times();
  const Duration period = std::max(pacer_.renew_after(), least_period_);
  if (demand_.Needed(now) || kernel_.WorkRuns() ||
      kernel_.promises().EndsIn(now) > Duration{0} ||
      TooSlowForRequests(pacer_.write_time(), times.renew_deadline)) {
    return period;
  }
  return std::max(period, times.renew_interval / 10 * 9);
}

Duration Turns::AcquireIn(const Instant& now) const {
  // Standbys wait for the last holder, so it returns even if only to release.
  if (trials_.enabled() && !demand_.HasWork(now) && !kernel_.StillOurs())
    return Duration::max();
  const LeaseRecord& record = kernel_.record();
  const Duration delay = std::max(
      demand_.AcquireDelay(record, pacer_.schedule().RoundTripLast(), now),
      trials_.AcquireDelay());
  // An operator's choice and a revision's request go before the queue.
  const bool chosen =
      !HandedTo(record).value_or("").empty() || trials_.IsChosen();
  return std::max({kernel_.FreeIn(now, delay),
                   chosen ? Duration{0} : queue_.TurnIn(now, delay),
                   demand_.OthersTurnEndsIn(now), pacer_.AcquireIn(now),
                   holder_return_.EndsIn(now)});
}

bool Turns::MayRequest() const {
  return !draining_ && (contention_.allowed || contention_.needs_slot);
}

bool Turns::Waits(const Instant& now) const {
  return MayRequest() && demand_.Declared(now) && !trials_.GoesLast();
}

std::string Turns::OwnRequest(const Instant& now) const {
  return MayRequest() ? demand_.RequestFor(kernel_.record(), now) : "";
}

Annotations Turns::Annotate(RequestKind kind) {
  const Instant& now = kernel_.now().instant;
  Annotations annotations;
  annotations.activity = OwnActivity();
  if (demand_.used() || IsWorking(annotations.activity))
    annotations.activity_count = demand_.activity();
  if (kind == RequestKind::kAcquire) {
    // A request is made to one holder. Pods that still wait make a new one.
    if (!kernel_.record().wanted.empty()) annotations.wanted = "";
    if (!kernel_.record().queue.empty())
      annotations.queue = queue_.ForAcquisition(now);
  } else if (kind == RequestKind::kRenew) {
    const std::int64_t every =
        2 + kRequestLifetime / pacer_.times().renew_interval;
    if (pacer_.renewals() % every == every - 1 && demand_.Needed(now))
      annotations.wanted = "";
  } else if (kind == RequestKind::kRelease) {
    std::string queue = queue_.StartRelease(DescribeRelease());
    if (queue != kernel_.record().queue) annotations.queue = std::move(queue);
  }
  return annotations;
}

LeaseQueue::Release Turns::DescribeRelease() const {
  const Instant& now = kernel_.now().instant;
  LeaseQueue::Release release;
  // A client's term may be a job or a leader's life. A leader waits without a
  // timeout, and keeps the lease until its pod stops.
  if (last_work_ == Work::kStopped || (draining_ && last_work_ != Work::kJob)) {
    if (IsRequested()) release.closes = true;
  } else if (last_work_ != Work::kNone) {
    release.closes = false;
  }
  // A renewal, a conflict and a read can come between the work and its release.
  release.contended = demand_.WasBusy(now, pacer_.write_time() * 3) &&
                      (IsRequested() || OwesTurn(now));
  release.blocked_others = BlocksOthers();
  release.exits = draining_;
  release.transitions = kernel_.record().transitions.value_or(0);
  release.write_time = pacer_.write_time();
  return release;
}

Activity Turns::OwnActivity() const {
  if (kernel_.work().AnyConnected()) return Activity::kCommand;
  return demand_.Ongoing() ? Activity::kWatch : Activity::kIdle;
}

}  // namespace tenure
