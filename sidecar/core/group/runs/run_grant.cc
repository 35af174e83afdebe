#include "sidecar/core/group/runs/run_grant.h"

#include <algorithm>
#include <chrono>
#include <utility>

#include "sidecar/core/group/runs/record_limit.h"
#include "sidecar/support/base/duration_text.h"

namespace tenure::group {
namespace {

// Released clients wait this long for the reply to a success.
constexpr Duration kReplyWithin = std::chrono::seconds(30);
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
  LockGrant::Lose(why);
}

void RunGrant::Unlock(const Call& call) {
  if (state() == State::kRecording) {
    if (call.code == 0 && code_ == 0) return RepeatUnlock(call.id);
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
  reply_at_ = now + (code == 0 ? kReplyWithin : kUnlockWithin);
  record_by_ = now + TimeToRecord();
  BeginKeepingKey();
  if (code == 0 && lost() != nullptr) OnLateSuccess();
  SetState(State::kRecording);
}

void RunGrant::Finish(Reply::Outcome outcome, std::string text) {
  Release(unlock_, outcome, std::move(text));
}

void RunGrant::Advance() {
  if (state() != State::kRecording) return LockGrant::Advance();
  FollowKeptKey();
  AwaitRecording();
}

Duration RunGrant::TimeToRecord() const {
  if (code_ != 0) return kReplyWithin;
  return RecordLimit(
      std::chrono::seconds(context_->options.lease_duration_seconds));
}

void RunGrant::RepeatUnlock(std::uint64_t call) {
  AnswerUnlock();
  unlock_ = call;
  reply_at_ = std::min(context_->now + kReplyWithin, record_by_);
  WakeAt(context_->now);
}

void RunGrant::AwaitRecording() {
  if (context_->now < reply_at_) return WakeAt(reply_at_);
  const bool overdue = context_->now >= record_by_;
  if (overdue && code_ == 0 && !std::exchange(warned_, true)) {
    context_->Warn("Could not record a run", name(), UnrecordedText());
  }
  // A failure is not worth delaying the retry while requests fail.
  if (!AwaitsStorage() && (overdue || (code_ != 0 && error))) {
    return Finish(UnrecordedOutcome(), UnrecordedText());
  }
  AnswerUnlock();
  if (!overdue) WakeAt(record_by_);
}

void RunGrant::AnswerUnlock() {
  if (unlock_ == 0) return;
  Reply& reply = context_->Respond(std::exchange(unlock_, 0),
                                   UnrecordedOutcome(), UnrecordedText());
  reply.recording = code_ == 0 && context_->now < record_by_;
}

// Only the caller of a success depends on the record.
Reply::Outcome RunGrant::UnrecordedOutcome() const {
  return code_ == 0 ? Reply::Outcome::kUnrecorded : Reply::Outcome::kOk;
}

std::string RunGrant::UnrecordedText() const {
  if (code_ != 0) return "";
  return "run " + run_ + " succeeded, but was not recorded " +
         (context_->now < record_by_ ? "yet"
                                     : "within " + TimeText(TimeToRecord())) +
         "; it may run again" + (error ? ": " + error->message : "");
}

void RunGrant::WarnOfKeptKey() {
  context_->Warn("A run has kept its key for a minute", name(),
                 "run " + run_ + " of " + facts_.key +
                     (state() == State::kRecording
                          ? " has ended, and its result is not stored yet"
                          : " was told to stop, and has not returned"));
}

}  // namespace tenure::group
