#include "sidecar/group/runs/run_grant.h"

#include <algorithm>
#include <chrono>
#include <utility>

#include "sidecar/base/duration_text.h"

namespace tenure::group {
namespace {

// For how long a run keeps its lock while its result is stored.
constexpr Duration kRecordWithin = std::chrono::seconds(30);
constexpr Duration kWarnIfKeptFor = std::chrono::minutes(1);
constexpr int kKilled = 137;

}  // namespace

bool RunGrant::AdmitCreation() {
  const Time now = context_->now;
  Outbox& outbox = context_->outbox;
  paced_ = paced_ ||
           outbox.Admit({Topic::kRecord, name()}, Outbox::Queue::kNewRun, now);
  if (paced_) return LockGrant::AdmitCreation();
  if (outbox.LimitsRuns(now) && warnings_->Allows(now)) {
    context_->Warn("Runs wait for the write limit", name(), kRunLimitText);
  }
  return false;
}

const char* RunGrant::SlowText() const {
  return !paced_ && context_->outbox.LimitsRuns(context_->now)
             ? kRunLimitText
             : LockGrant::SlowText();
}

void RunGrant::Changed() {
  LockGrant::Changed();
  context_->Wake(Topic::kRun, id());
}

void RunGrant::Skip(WallTime ended) {
  Reply reply =
      Refusal(Reply::Outcome::kDone, "run " + run_ + " is recorded as done");
  reply.ended_ago = std::clamp<std::chrono::microseconds>(
      context_->moment.wall.since_epoch - ended.since_epoch,
      std::chrono::microseconds{0}, std::chrono::years(100));
  Refuse(std::move(reply));
}

void RunGrant::Lose(const char* why) {
  // A run that has ended under its grant is still recorded.
  if (state() == State::kRecording) return;
  if (state() == State::kHeld && lost() == nullptr && KeepsKey()) {
    warn_at_ = context_->now + kWarnIfKeptFor;
  }
  LockGrant::Lose(why);
}

void RunGrant::Unlock(const Call& call) {
  if (state() == State::kRecording) {
    context_->Respond(call.id, Reply::Outcome::kOk);
  } else if (state() == State::kHeld &&
             (lost() == nullptr || call.code != 0 || AwaitsStorage())) {
    BeginRecording(call.id, call.code);
  } else {
    LockGrant::Unlock(call);
  }
}

void RunGrant::OnLapsed() { BeginRecording(0, kKilled); }

void RunGrant::OnLateSuccess() { grants_->ownership()->RequestProof(id()); }

void RunGrant::BeginRecording(std::uint64_t call, int code) {
  const Time now = context_->now;
  FailQueries();
  code_ = code;
  unlock_ = call;
  reply_at_ = now + (code == 0 ? kRecordWithin : kUnlockWithin);
  give_up_at_ = AwaitsStorage() ? kNever : now + kRecordWithin;
  warn_at_ = now + kWarnIfKeptFor;
  if (code == 0 && lost() != nullptr) OnLateSuccess();
  SetState(State::kRecording);
}

void RunGrant::Finish(Reply::Outcome outcome, std::string text) {
  Release(unlock_, outcome, std::move(text));
}

void RunGrant::Advance() {
  WarnIfKept();
  if (state() == State::kRecording) return AwaitRecording();
  LockGrant::Advance();
}

void RunGrant::AwaitRecording() {
  if (context_->now < reply_at_) return WakeAt(reply_at_);
  // A failure is not worth delaying the retry while requests fail.
  const bool gives_up =
      context_->now >= give_up_at_ || (code_ != 0 && error && !AwaitsStorage());
  const auto outcome =
      code_ == 0 ? Reply::Outcome::kUnrecorded : Reply::Outcome::kOk;
  std::string text;
  if (code_ == 0 && (gives_up || unlock_ != 0)) {
    text = "run " + run_ + " succeeded, but was not recorded within " +
           TimeText(kRecordWithin) + "; it may run again";
    if (error) text += ": " + error->message;
    context_->Warn("Could not record a run", name(), text);
  }
  if (gives_up) return Finish(outcome, text);
  if (unlock_ != 0) context_->Respond(std::exchange(unlock_, 0), outcome, text);
  WakeAt(give_up_at_);
}

// O6: these waits have no limit, so they must not be silent.
void RunGrant::WarnIfKept() {
  if (context_->now < warn_at_) return WakeAt(warn_at_);
  warn_at_ = kNever;
  context_->Warn("A run has kept its key for a minute", name(),
                 "run " + run_ + " of " + facts_.key +
                     (state() == State::kRecording
                          ? " has ended, and its result is not stored yet"
                          : " was told to stop, and has not returned"));
}

}  // namespace tenure::group
