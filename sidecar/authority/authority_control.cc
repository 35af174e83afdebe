// Requests of the control socket and of the command line.
#include <algorithm>

#include "sidecar/authority/authority_state.h"
#include "sidecar/authority/canary.h"
#include "sidecar/authority/generation.h"
#include "sidecar/base/rfc3339.h"

namespace tenure {

void LeaseAuthority::State::On(const SetContention& input) { contend_ = input; }

// "" if nothing is in the way.
std::string LeaseAuthority::State::WhyNoNewWork(const StartWork& input) const {
  // Everything below waits for the outer work, which waits for this one.
  if (work_.IsNested(input.generation, input.run.by)) return "";
  if (draining_ || release_wish_ != ReleaseWish::kNo) {
    return "this sidecar is shutting down and accepts no new work";
  }
  if (!seen_.record().paused.empty()) {
    return "the lease is paused: " + seen_.record().paused;
  }
  if (HandedTo(seen_.record())) {
    return "the lease is being handed over to another pod";
  }
  if (input.alone && work_.AnyBut(input.run.by)) {
    return "another command of this pod is registered under the lease";
  }
  return "";
}

void LeaseAuthority::State::On(const StartWork& input) {
  if (const std::string why = WhyNoNewWork(input); !why.empty()) {
    Reply(Error{ErrorCode::kUnavailable, why});
    return;
  }
  const CertaintyAnswer answer = CertaintyAt(Grounds(), now_);
  if (answer.certainty != Certainty::kHeld ||
      answer.generation != input.generation) {
    Reply(Error{ErrorCode::kConflict, "generation " +
                                          std::to_string(input.generation) +
                                          " is not held here now (" +
                                          CertaintyName(answer.certainty) +
                                          "); read the generation again"});
    return;
  }
  // The release waits only for a request in flight. A slow pod always has one,
  // and would keep the lease for as long as its jobs follow each other.
  if (ReleaseIn(now_.instant) == Duration{0}) {
    Reply(Error{ErrorCode::kConflict,
                "the lease is being released; wait for the next term"});
    return;
  }
  // The run is done but not yet on the Lease; its guard may have been killed.
  if (!input.run.id.empty() && IsDone(input.run.id) &&
      !WasDone(input.run.id, RecordedRuns(term_, seen_.record()))) {
    Reply(Error{ErrorCode::kUnavailable,
                "run " + input.run.id + " is being recorded as done"});
    return;
  }
  switch (work_.Start(input.generation, input.run, now_.instant)) {
    case WorkRegistry::Verdict::kTaken:
      if (work_.running() == 1) {
        streak_.OnStarted(now_.instant, !input.run.id.empty());
      }
      return Reply(std::nullopt);
    case WorkRegistry::Verdict::kFull:
      return Reply(
          Error{ErrorCode::kUnavailable,
                "there are " + std::to_string(WorkRegistry::kMaxRunning) +
                    " running commands, which is the limit; end some first"});
    case WorkRegistry::Verdict::kRunsFull:
      return Reply(Error{
          ErrorCode::kUnavailable,
          "there are " + std::to_string(WorkRegistry::kMaxRuns) +
              " runs in progress, which is the limit; wait for one to end"});
    case WorkRegistry::Verdict::kRunUnderWay:
      return Reply(Error{ErrorCode::kConflict,
                         "run " + input.run.id +
                             " is already under way; wait until it is over"});
  }
}

void LeaseAuthority::State::On(const FinishWork& input) {
  if (!work_.Finish(input.generation, input.run)) {
    Reply(Error{ErrorCode::kConflict,
                "no work is registered under generation " +
                    std::to_string(input.generation) +
                    "; it may have been reported as done already"});
    return;
  }
  // Record the failure for operators, but never overwrite a success: the guard
  // may have been killed after it recorded the run.
  if (input.code != 0 && !input.run.id.empty() && term_ &&
      term_->generation == input.generation && !IsDone(input.run.id)) {
    NoteRun(input.run.id, input.code);
  }
  demand_.OnWorkEnded(now_.instant);
  streak_.OnEnded(now_.instant);
  demand_.OnJobEnded(IsRequested());
  if (input.failed) demand_.OnGivenUp();
  if (term_ && work_.running() == 0) {
    if (draining_) {
      release_wish_ = std::max(release_wish_, ReleaseWish::kWhenReadersLeft);
    } else if (input.failed && IsRequested()) {
      release_wish_ = ReleaseWish::kEndsNow;  // others get a turn
    }
  }
  Reply(std::nullopt);
}

// A silent guard has died, or has stopped its work at the deadline we gave it.
// So S10 holds without its `done`.
void LeaseAuthority::State::ForgetSilentWork() {
  if (work_.running() == 0) return;
  // If we were frozen, the guards could not reach us: give them a moment.
  if (LongestElapsed(due_.from, now_.instant) - due_.after >
      std::chrono::milliseconds(500)) {
    work_.Spare(now_.instant, std::chrono::seconds(1));
  }
  work_.ForgetSilent(now_.instant);
  if (draining_ && term_ && work_.running() == 0) {
    release_wish_ = std::max(release_wish_, ReleaseWish::kWhenReadersLeft);
  }
}

void LeaseAuthority::State::On(const KeepRun& input) {
  demand_.OnExec(input.run.by, now_.instant);
  work_.Keep(input.run, now_.instant);
  Reply(std::nullopt);
}

void LeaseAuthority::State::On(const ClientTerm& input) {
  const bool held = term_ && term_->generation == input.generation;
  if (!input.open) {
    if (held) std::erase(term_->clients, input.id);
    demand_.OnWorkEnded(now_.instant);
    if (input.keep_lease) {
      demand_.OnTermLeft(now_.instant,
                         CertaintyAt(Grounds(), now_).until_renew_by);
    } else {
      demand_.OnGivenUp();
    }
    return Reply(std::nullopt);
  }
  // A term can arrive before its demand, so a release may be due.
  if (!held || ClientsMustStop() || ReleaseIn(now_.instant) == Duration{0}) {
    return Reply(Error{ErrorCode::kConflict,
                       "generation " + std::to_string(input.generation) +
                           " has ended or is being given up"});
  }
  term_->clients.push_back(input.id);
  Reply(std::nullopt);
}

void LeaseAuthority::State::On(const GiveUp& input) {
  if (!term_ || term_->generation != input.generation) {
    Reply(Error{ErrorCode::kConflict,
                "generation " + std::to_string(input.generation) +
                    " is not held here, but " +
                    (term_ ? std::to_string(term_->generation) : "none") +
                    "; nothing was released"});
    return;
  }
  if (work_.running() > 0 && !CANARY(kReleasesUnderWork)) {
    Reply(Error{ErrorCode::kConflict,
                "work is still running: " + std::to_string(work_.running()) +
                    "; stop it and report done first"});
    return;
  }
  release_wish_ =
      std::max(release_wish_, input.readers_may_rely ? ReleaseWish::kEndsNow
                                                     : ReleaseWish::kNow);
  Reply(std::nullopt);
}

void LeaseAuthority::State::On(const RecordRun& input) {
  if (const Result<void> ok = CheckRunId(input.run_id); !ok) {
    Reply(ok.error());
    return;
  }
  if (!term_ || term_->generation != input.generation) {
    Reply(Error{ErrorCode::kConflict,
                "generation " + std::to_string(input.generation) +
                    " is not held here, but " +
                    (term_ ? std::to_string(term_->generation) : "none") +
                    "; the run was not recorded"});
    return;
  }
  if (input.again || !IsDone(input.run_id)) {
    NoteRun(input.run_id, 0);
    term_->runs_due = true;
  }
  Reply(std::nullopt);
}

// REQUIRES: a term.
bool LeaseAuthority::State::IsDone(const std::string& id) const {
  const std::vector<FinishedRun>& runs = term_->new_runs;
  const auto run = std::ranges::find(runs, id, &FinishedRun::id);
  return run == runs.end() ? WasDone(id, RecordedRuns(term_, seen_.record()))
                           : run->code == 0;
}

void LeaseAuthority::State::NoteRun(const std::string& id, int code) {
  std::vector<FinishedRun>& runs = term_->new_runs;
  std::erase_if(runs, [&id](const FinishedRun& one) { return one.id == id; });
  if (runs.size() >= kMostNewRuns) runs.erase(runs.begin());
  runs.push_back({id, FormatMicroTime(now_.wall),
                  std::string(PodOf(options_.identity)), code});
}

void LeaseAuthority::State::On(const RaiseFloor& input) {
  if (input.floor < 0 || input.floor > kMaxFloor) {
    Reply(Error{ErrorCode::kInvalidArgument,
                "expected a floor from 0 to 9007199254740990, found " +
                    std::to_string(input.floor) + "; nothing was changed"});
    return;
  }
  floor_ = std::max(floor_, input.floor);
  // The store has seen our number or a later one: ours cannot fence any more.
  if (term_ && floor_ >= term_->generation) EndTerm(EndReason::kFloor);
  Reply(std::nullopt);
}

void LeaseAuthority::State::On(const Drain&) {
  if (draining_) return;
  draining_ = true;
  want_after_ = Deadline{};
  promised_.Drain(now_.instant);
  Emit(Transition::Kind::kDraining);
  if (term_ && work_.running() == 0) {
    release_wish_ = ReleaseWish::kWhenReadersLeft;
  }
}

}  // namespace tenure
