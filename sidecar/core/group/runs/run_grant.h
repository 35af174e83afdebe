// RunGrant: the lock of work that is done once. Its first promise waits until
// the run is known not to be done, and its release until the result is stored
// (S22).
//
// Thread safety: one thread at a time.
#ifndef TENURE_GROUP_RUNS_RUN_GRANT_H_
#define TENURE_GROUP_RUNS_RUN_GRANT_H_

#include <cstdint>
#include <string>

#include "sidecar/core/group/locks/locks.h"
#include "sidecar/core/group/warning_limit.h"

namespace tenure::group {

class RunGrant : public LockGrant {
 public:
  // `warnings` limits those about the write limit, for all runs.
  RunGrant(Grants* grants, Locks* locks, WarningLimit* warnings,
           const Call& call)
      : LockGrant(grants, locks, call), run_(call.run), warnings_(warnings) {}

  const std::string& run() const { return run_; }
  // These two require the state kRecording, and that no proof is awaited.
  int code() const { return code_; }
  // Whether another caller may have had its key while it worked.
  bool IsLostAttempt() const {
    return KeepsKey() && lost() != nullptr &&
           award()->proof != Award::Proof::kIntact;
  }

  // Ends the wait for a run that is recorded as done.
  void Skip(WallTime ended);
  // Ends the recording, and releases the lock.
  void Finish(Reply::Outcome outcome, std::string text = "");

  bool AdmitCreation() override;
  void Lose(const char* why) override;
  void Unlock(const Call& call) override;
  void Advance() override;
  const char* SlowText() const override;
  bool MayChangeHold() const override { return false; }

 protected:
  void OnLocked() override { SetState(State::kVerifying); }
  void Changed() override;
  // A run chooses by itself whether it lapses.
  bool MayBeBusy() const override { return false; }
  void OnLapsed() override;
  // Whether it keeps its lock, without a limit, until its result is stored.
  virtual bool AwaitsStorage() const { return KeepsKey(); }
  // Its work has succeeded after the grant was lost.
  virtual void OnLateSuccess();

  std::string run_;  // its id

 private:
  bool KeepsKey() const { return bound_ && lapse_ == Lapse::kNo; }
  void BeginRecording(std::uint64_t call, int code);
  void AwaitRecording();
  void RepeatUnlock(std::uint64_t call);
  void AnswerUnlock();
  Reply::Outcome UnrecordedOutcome() const;
  std::string UnrecordedText() const;
  Duration TimeToRecord() const;
  void WarnOfKeptKey() override;

  WarningLimit* const warnings_;
  bool paced_ = false;  // the limit on the bytes of runs has admitted it
  // Once its work has ended.
  int code_ = 0;
  std::uint64_t unlock_ = 0;  // the call; 0: no reply is owed
  Time reply_at_{0};
  Time record_by_{0};
  bool warned_ = false;  // that it was not recorded by then
};

}  // namespace tenure::group

#endif  // TENURE_GROUP_RUNS_RUN_GRANT_H_
