#include "sidecar/core/work/client_grant.h"

#include <algorithm>
#include <chrono>
#include <utility>

#include "sidecar/core/authority/canary.h"
#include "sidecar/core/authority/input.h"
#include "sidecar/support/base/duration_text.h"

namespace tenure::work {
namespace {

// A handover has to wait at most this long for a client that is frozen.
constexpr Duration kLongestPromise = std::chrono::seconds(10);
// The client libraries stop waiting for an unlock a second later.
constexpr Duration kUnlockLimit = std::chrono::seconds(30);
// This is well below the shortest silence after which the core forgets work.
constexpr Duration kKeepAliveInterval = std::chrono::milliseconds(500);
// A term's cleanup may block its queries for this long after a handover began.
constexpr Duration kTimeToStop = std::chrono::seconds(45);
constexpr int kFailuresToRelease = 3;

}  // namespace

ClientGrant::ClientGrant(const ClientOptions& options, const Instant& now)
    : options_(options),
      attempt_({options.run_id}, {}),
      respond_by_{now, options.wait} {}

Command ClientGrant::Step(const LeaseView& lease) {
  supervise_at_.reset();
  if (attempt_.phase() == Phase::kRunning) Supervise(lease);
  if (attempt_.phase() == Phase::kRecording && succeeded_late_ &&
      !IsKept(lease)) {
    attempt_.Revoke();
  }
  Command command = attempt_.Step(lease);
  if (command.kind == Command::Kind::kStart) {
    Promise(lease);
    // The next step supervises it. Clients would take a first response that
    // says "draining" for a refusal.
    supervise_at_ = Deadline{lease.now, Duration{0}};
  }
  // The timeout comes after the step, so that a try takes a lease that is held.
  if (attempt_.phase() == Phase::kWaiting && !attempt_.registered() &&
      respond_by_.Passed(lease.now)) {
    attempt_.Withdraw();
    command = attempt_.Step(lease);
  }
  if (attempt_.phase() == Phase::kWaiting) has_demand_ = true;
  // Demand ends last, so that no lease moves before the core knows the result.
  if (attempt_.phase() == Phase::kFinished) has_demand_ = false;
  return command;
}

// Applies the rules for draining, keeping and lapsing to running work.
void ClientGrant::Supervise(const LeaseView& lease) {
  const bool kept = IsKept(lease);
  const bool lost = !InTerm(lease) && !kept;
  if (is_run() || (!kept && !lease.closing)) {
    stop_by_.reset();
    told_to_stop_ = false;
  } else if (!stop_by_) {
    stop_by_ = Deadline{lease.now, options_.hand_over_timeout};
  }
  const Duration lapses_in = LapsesIn(lease);
  // A silent term that is bound may only be busy, so it stays until the lease
  // is wanted. It withdraws its demand, or polling pods would never request it.
  const bool lapses = options_.lapse != group::Lapse::kNo;
  if (lapses && !is_run()) has_demand_ = lapses_in > Duration{0};
  Duration ends_in = Duration::max();
  if (!options_.bound || lost ||
      (lapses && (is_run() || kept || lease.wanted))) {
    ends_in = lapses_in;
  }
  if (stop_by_) ends_in = std::min(ends_in, stop_by_->Remaining(lease.now));
  ends_in = std::max(ends_in,
                     AtLeastZero(promised_.after -
                                 ShortestElapsed(promised_.from, lease.now)));
  // A run stays registered after its term, so that no retry starts beside it.
  if (ends_in == Duration{0} || (lost && !is_run())) {
    exit_code_ = kCallerGone;
    attempt_.Finish(lease, End::kLost);
  } else if (ends_in != Duration::max()) {
    supervise_at_ = Deadline{lease.now, ends_in};
  }
}

// S2: the client may use either clock, so this counts the shorter time.
Duration ClientGrant::LapsesIn(const LeaseView& lease) const {
  Duration silent = ShortestElapsed(promised_.from, lease.now);
  if (IsKept(lease)) {
    silent = std::min(silent, ShortestElapsed(queried_, lease.now));
  }
  const Duration left = AtLeastZero(lease.take_over_wait - silent);
  if (!options_.bound || !told_to_stop_) return left;
  return std::max(left,
                  kTimeToStop - ShortestElapsed(stop_by_->from, lease.now));
}

Duration ClientGrant::NextDeadline(const Instant& now) const {
  Duration next = attempt_.NextDeadline(now);
  if (supervise_at_) next = std::min(next, supervise_at_->Remaining(now));
  if (NeedsKeepAlive()) next = std::min(next, keep_alive_at_.Remaining(now));
  if (respond_by_.after != Duration::max() && !respond_by_.Passed(now)) {
    const Duration left = respond_by_.Remaining(now);
    const bool patient = attempt_.phase() == Phase::kWaiting && !IsUrgent(left);
    next = std::min(next, patient ? left - kUrgentWithin : left);
  }
  return next;
}

bool ClientGrant::NeedsKeepAlive() const {
  return is_run() && attempt_.phase() < Phase::kFinishing;
}

bool ClientGrant::TakeKeepAlive(const Instant& now) {
  if (!NeedsKeepAlive() || !keep_alive_at_.Passed(now)) return false;
  keep_alive_at_ = {now, kKeepAliveInterval};
  return true;
}

bool ClientGrant::TakeUrgency(const LeaseView& lease) {
  const bool urgent = attempt_.phase() == Phase::kWaiting && !lease.held() &&
                      !options_.repeats &&
                      IsUrgent(respond_by_.Remaining(lease.now));
  return !std::exchange(urgent_, urgent) && urgent;
}

bool ClientGrant::OnQuery(const LeaseView& lease) {
  queried_ = lease.now;
  if (options_.lapse == group::Lapse::kUntilQueried) {
    options_.lapse = group::Lapse::kNo;
  }
  return lease.closing && !is_run() && !told_to_stop_;
}

bool ClientGrant::InTerm(const LeaseView& lease) const {
  return lease.term == attempt_.generation();
}

// Only a connection shows that a client which never unlocks has died.
bool ClientGrant::IsKept(const LeaseView& lease) const {
  return options_.bound && !InTerm(lease) && lease.ours_since != 0 &&
         lease.ours_since <= attempt_.generation();
}

bool ClientGrant::Lasts(const LeaseView& lease) const {
  return attempt_.phase() == Phase::kRunning && InTerm(lease) &&
         !(stop_by_ && stop_by_->Passed(lease.now));
}

Deadline ClientGrant::Promise(const LeaseView& lease) {
  told_to_stop_ = draining();
  Duration validity = std::min(kLongestPromise, lease.held_for);
  if (stop_by_) validity = std::min(validity, stop_by_->Remaining(lease.now));
  const Duration earlier =
      promised_.after - ShortestElapsed(promised_.from, lease.now);
  promised_ = {lease.now, std::max(validity, earlier)};
  return {lease.now, validity};
}

void ClientGrant::Unlock(const LeaseView& lease, int code) {
  respond_by_ = {lease.now, kUnlockLimit};
  if (attempt_.phase() == Phase::kWaiting) return attempt_.Withdraw();
  exit_code_ = code;
  succeeded_late_ = is_run() && IsKept(lease);
  End end = InTerm(lease) || succeeded_late_ ? End::kSucceeded : End::kLost;
  if (CANARY(kSucceedsAfterItsTerm)) end = End::kSucceeded;
  attempt_.Finish(lease, code == 0 ? end : End::kFailed);
}

void ClientGrant::RepeatUnlock(const Instant& now) {
  respond_by_ = {now, kUnlockLimit};
}

std::optional<Outcome> ClientGrant::UnlockOutcome(const Instant& now) const {
  if (attempt_.phase() == Phase::kFinished) return attempt_.outcome();
  if (attempt_.phase() != Phase::kRecording || !respond_by_.Passed(now)) {
    return std::nullopt;
  }
  return Outcome{Outcome::Kind::kUnrecorded,
                 "the sidecar is still trying after " + TimeText(kUnlockLimit)};
}

bool TermFailures::OnTermEnded(int exit_code) {
  in_a_row_ = exit_code == 0 ? 0 : std::min(in_a_row_ + 1, kFailuresToRelease);
  return exit_code != kCallerGone && in_a_row_ < kFailuresToRelease;
}

// A pod that stops waiting has tried for one tick of its schedule. If it got
// the lease at a later failure, it would repeat that tick's work.
void TermFailures::OnLease(bool requested_by_another_pod) {
  const bool requested = any() && requested_by_another_pod;
  if (std::exchange(was_requested_, requested) && !requested) in_a_row_ = 0;
}

}  // namespace tenure::work
