#include "sidecar/core/authority/application_inputs.h"

#include "sidecar/core/authority/kernel/generation.h"

namespace tenure {

void ApplicationInputs::On(const Asked& input) {
  if (kernel_.OnAsked(input)) return;
  Demand& demand = policies_.turns.demand();
  demand.OnPoll(input.last);
  if (!kernel_.holding()) return;
  demand.OnPollInTerm(input.last);
  if (input.validity > Duration{0}) demand.OnToldHeld();
}

void ApplicationInputs::On(const Urgent&) {
  policies_.turns.queue().OnUrgentCaller(kernel_.now().instant);
}

void ApplicationInputs::On(const ExecLeft& input) {
  policies_.turns.demand().OnExecLeft(input.by, kernel_.now().instant);
  policies_.trials.term().OnLeft(input.by);
  kernel_.OnSupervisorLeft(input.by);
}

void ApplicationInputs::On(const Drain&) {
  if (policies_.turns.draining()) return;
  kernel_.OnShutdown();
  policies_.turns.OnShutdown();
  policies_.notes.OnShutdown();
  policies_.trials.OnShutdown();
  policies_.diagnostics.Emit(Transition::Kind::kDraining);
}

Result<void> ApplicationInputs::On(const StartWork& input) {
  const std::string why = policies_.turns.WhyNoNewWork(input);
  if (!why.empty()) return Fail(ErrorCode::kUnavailable, why);
  if (!kernel_.Holds(input.generation)) {
    const Certainty certainty =
        CertaintyAt(kernel_.Grounds(), kernel_.now()).certainty;
    return Fail(ErrorCode::kConflict,
                "generation " + std::to_string(input.generation) +
                    " is not held here now (" + CertaintyName(certainty) +
                    "); read the generation again");
  }
  // The release waits only for a request in flight. A slow pod always has one,
  // and would keep the lease for as long as its jobs follow each other.
  if (ReleaseIsDue())
    return Fail(ErrorCode::kConflict,
                "the lease is being released; wait for the next term");
  // The run is done but not yet on the Lease; its supervisor may have been
  // killed.
  const std::string& id = input.run.id;
  if (!id.empty() && policies_.runs.IsDone(id) &&
      !WasDone(id, policies_.runs.Recorded())) {
    return Fail(ErrorCode::kUnavailable,
                "run " + id + " is being recorded as done");
  }
  switch (kernel_.RegisterWork(input.generation, input.run)) {
    case WorkRegistry::Verdict::kTaken:
      break;
    case WorkRegistry::Verdict::kFull:
      return Fail(ErrorCode::kUnavailable,
                  "there are " + std::to_string(WorkRegistry::kMaxRunning) +
                      " running commands, which is the limit; end some first");
    case WorkRegistry::Verdict::kRunsFull:
      return Fail(
          ErrorCode::kUnavailable,
          "there are " + std::to_string(WorkRegistry::kMaxRuns) +
              " runs in progress, which is the limit; wait for one to end");
    case WorkRegistry::Verdict::kRunUnderWay:
      return Fail(ErrorCode::kConflict,
                  "run " + id + " is already under way; wait until it is over");
  }
  policies_.turns.OnJobStarted(!id.empty());
  policies_.trials.term().OnStarted(input.run.by, kernel_.now().instant);
  return {};
}

Result<void> ApplicationInputs::On(const FinishWork& input) {
  if (!kernel_.UnregisterWork(input.generation, input.run)) {
    return Fail(ErrorCode::kConflict,
                "no work is registered under generation " +
                    std::to_string(input.generation) +
                    "; it may have been reported as done already");
  }
  // Record the failure for operators, but never overwrite a success: the
  // supervisor may have been killed after it recorded the run.
  const std::string& id = input.run.id;
  if (input.code != 0 && !id.empty() && kernel_.InTerm(input.generation) &&
      !policies_.runs.IsDone(id)) {
    policies_.runs.Record(id, input.code);
  }
  policies_.turns.OnJobEnded(input);
  policies_.trials.OnEnded(input);
  return {};
}

Result<void> ApplicationInputs::On(const KeepRun& input) {
  policies_.turns.demand().OnExec(input.run.by, kernel_.now().instant);
  policies_.trials.term().OnHealth(input, kernel_.now().instant);
  kernel_.OnSupervisorAlive(input.run);
  return {};
}

Result<void> ApplicationInputs::On(const ClientTerm& input) {
  if (!input.open) {
    kernel_.CloseClientTerm(input.generation, input.id);
    policies_.turns.OnClientLeft(input);
    return {};
  }
  // A term can arrive before its demand, so a release may be due.
  if (!kernel_.InTerm(input.generation) || policies_.turns.ClientsMustStop() ||
      ReleaseIsDue()) {
    return Fail(ErrorCode::kConflict, "generation " +
                                          std::to_string(input.generation) +
                                          " has ended or is being given up");
  }
  kernel_.OpenClientTerm(input.generation, input.id);
  policies_.turns.OnClientEntered(input);
  return {};
}

Result<void> ApplicationInputs::On(const GiveUp& input) {
  if (!kernel_.InTerm(input.generation))
    return NotHeld(input.generation, "nothing was released");
  if (kernel_.WorkRuns()) {
    return Fail(
        ErrorCode::kConflict,
        "work is still running: " + std::to_string(kernel_.work().running()) +
            "; stop it and report done first");
  }
  if (!input.readers_may_rely) kernel_.ConfirmStopped(input.generation);
  policies_.turns.OnGiveUp();
  return {};
}

Result<void> ApplicationInputs::On(const RecordRun& input) {
  if (Result<void> valid = CheckRunId(input.run_id); !valid) return valid;
  if (!kernel_.InTerm(input.generation))
    return NotHeld(input.generation, "the run was not recorded");
  if (input.again || !policies_.runs.IsDone(input.run_id))
    policies_.runs.Record(input.run_id, 0);
  return {};
}

Result<void> ApplicationInputs::On(const RaiseFloor& input) {
  if (input.floor < 0 || input.floor > kMaxFloor) {
    return Fail(ErrorCode::kInvalidArgument,
                "expected a floor from 0 to 9007199254740990, found " +
                    std::to_string(input.floor) + "; nothing was changed");
  }
  policies_.OnEffects(kernel_.RaiseFloor(input.floor));
  return {};
}

bool ApplicationInputs::ReleaseIsDue() const {
  return policies_.turns.StepDownIn(kernel_.now().instant) == Duration{0};
}

Result<void> ApplicationInputs::NotHeld(std::int64_t generation,
                                        const std::string& consequence) const {
  const std::string held =
      kernel_.holding() ? std::to_string(kernel_.term().generation) : "none";
  return Fail(ErrorCode::kConflict, "generation " + std::to_string(generation) +
                                        " is not held here, but " + held +
                                        "; " + consequence);
}

}  // namespace tenure
