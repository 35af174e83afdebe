#include "sidecar/core/work/attempt.h"

#include <algorithm>
#include <chrono>

#include "sidecar/core/authority/canary.h"
#include "sidecar/support/base/check.h"

namespace tenure::work {
namespace {

constexpr Duration kRetryDelay = std::chrono::milliseconds(50);
// A process that has to exit waits this long for the sidecar.
constexpr Duration kExitLimit = std::chrono::seconds(2);

std::string WhyUnrecorded(const LeaseView& lease) {
  if (lease.term == 0) return "the lease is no longer held";
  return "the Lease does not show it: `tenure status` may say why";
}

}  // namespace

Command Attempt::Step(const LeaseView& lease) {
  next_step_.reset();
  // A phase that ends returns no command, so the next one acts in this step.
  Command command;
  if (phase_ == Phase::kWaiting) command = Wait(lease);
  if (phase_ == Phase::kRecording) command = Record(lease);
  if (phase_ == Phase::kHolding) Hold(lease);
  if (phase_ == Phase::kFinishing) command = Unregister(lease.now);
  return command;
}

Duration Attempt::NextDeadline(const Instant& now) const {
  return next_step_ ? next_step_->Remaining(now) : Duration::max();
}

Command Attempt::Wait(const LeaseView& lease) {
  if (pending_ != Command::Kind::kNone) return {};
  std::optional<Outcome> refusal = Refusal(run_, lease);
  if (CANARY(kChecksARunOnlyBeforeRegistering) && registered_) refusal.reset();
  if (refusal) {
    Conclude(*std::move(refusal), Phase::kFinishing);
    return {};
  }
  // Only the first step after the registration may start the work. Later, the
  // core may have applied a request to unregister whose reply was lost.
  if (std::exchange(may_start_, false) && lease.held() &&
      lease.term == generation_) {
    phase_ = Phase::kRunning;
    earlier_success_ = RecordedSuccess(run_, lease);
    return {Command::Kind::kStart, generation_};
  }
  if (!CanSend(lease.now)) return {};
  // The reply came too late to start the work, so the wait begins again.
  if (registered_) return Send(Command::Kind::kUnregister, generation_);
  if (ObstacleTo(run_, lease) != Obstacle::kNone) return {};
  registered_ = true;
  generation_ = lease.term;
  hold_until_ = {lease.now, policy_.hold_at_least};
  return Send(Command::Kind::kRegister, generation_);
}

void Attempt::Withdraw() {
  CHECK(phase_ <= Phase::kRunning);
  Conclude({Outcome::Kind::kWithdrawn, ""}, Phase::kFinishing);
}

void Attempt::Finish(const LeaseView& lease, End end) {
  CHECK(phase_ == Phase::kRunning);
  if (end == End::kLost) {
    Conclude({Outcome::Kind::kLost, ""}, Phase::kFinishing);
  } else if (end == End::kFailed) {
    Conclude({Outcome::Kind::kFailed, ""}, Phase::kHolding);
  } else if (run_.id.empty()) {
    Conclude({Outcome::Kind::kSucceeded, ""}, Phase::kHolding);
  } else {
    phase_ = Phase::kRecording;
    record_by_ = {lease.now, RecordLimit(lease)};
  }
}

void Attempt::Hurry(const Instant& now) {
  hold_until_ = {};
  record_by_ = {now, std::min(kExitLimit, record_by_.Remaining(now))};
}

Command Attempt::Record(const LeaseView& lease) {
  if (auto outcome = RecordedOutcome(run_, earlier_success_, lease)) {
    Conclude(*std::move(outcome), Phase::kHolding);
  } else if (!Awaits(record_by_, lease.now)) {
    Conclude({Outcome::Kind::kUnrecorded, WhyUnrecorded(lease)},
             Phase::kHolding);
  } else if (lease.term != 0 && lease.term != recording_term_ &&
             CanSend(lease.now)) {
    recording_term_ = lease.term;
    return Send(Command::Kind::kRecord, recording_term_);
  }
  return {};
}

void Attempt::Hold(const LeaseView& lease) {
  const Duration left =
      std::min(hold_until_.Remaining(lease.now), lease.valid_for);
  if (lease.term != generation_ || !Awaits({lease.now, left}, lease.now)) {
    phase_ = Phase::kFinishing;
  }
}

// If the core never learns of the end, it forgets the silent work by itself.
Command Attempt::Unregister(const Instant& now) {
  if (policy_.outlives_sidecar && !unregister_by_) {
    unregister_by_ = Deadline{now, kExitLimit};
  }
  if (!registered_ || (unregister_by_ && !Awaits(*unregister_by_, now))) {
    phase_ = Phase::kFinished;
    return {};
  }
  if (!CanSend(now)) return {};
  return Send(Command::Kind::kUnregister, generation_);
}

void Attempt::OnReply(const Instant& now, Reply reply,
                      const std::string& error) {
  const Command::Kind kind = std::exchange(pending_, Command::Kind::kNone);
  CHECK(kind != Command::Kind::kNone);
  next_step_ = Deadline{now, Duration{0}};
  if (reply == Reply::kAccepted) {
    may_start_ = kind == Command::Kind::kRegister;
    if (kind == Command::Kind::kUnregister) registered_ = false;
    return;
  }
  retry_at_ = {now, kRetryDelay};
  recording_term_ = 0;
  if (kind == Command::Kind::kRegister) registered_ = false;
  if (reply == Reply::kRejected && phase_ == Phase::kRecording) {
    Conclude({Outcome::Kind::kUnrecorded, error}, Phase::kHolding);
  }
}

void Attempt::Conclude(Outcome outcome, Phase next) {
  outcome_ = std::move(outcome);
  phase_ = next;
}

bool Attempt::CanSend(const Instant& now) {
  return pending_ == Command::Kind::kNone && !Awaits(retry_at_, now);
}

Command Attempt::Send(Command::Kind kind, std::int64_t generation) {
  pending_ = kind;
  return {kind, generation};
}

// Returns whether `deadline` is still ahead, and then schedules a step for it.
bool Attempt::Awaits(const Deadline& deadline, const Instant& now) {
  if (deadline.Passed(now)) return false;
  if (deadline.Remaining(now) < NextDeadline(now)) next_step_ = deadline;
  return true;
}

}  // namespace tenure::work
