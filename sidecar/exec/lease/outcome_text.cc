#include "sidecar/exec/lease/outcome_text.h"

#include "sidecar/exec/lease/job_record.h"
#include "sidecar/support/base/exit_code.h"
#include "sidecar/support/base/text.h"

namespace tenure::exec {

std::optional<NotRun> RefusalExit(const WaiterOptions& options,
                                  const work::LeaseView& lease) {
  using Kind = work::Outcome::Kind;
  const auto refusal = work::Refusal({options.once, options.rerun}, lease);
  if (refusal && refusal->kind == Kind::kUnsupported) {
    return NotRun{kExitUsage,
                  "--once " + refusal->detail + "; nothing was run"};
  }
  const JobRecord of_job =
      options.job && !options.rerun
          ? JudgeJobRecord(*options.job, lease.pod, *lease.runs)
          : JobRecord::kOfAnotherRun;
  if (of_job == JobRecord::kOfThisRun)
    return AlreadyDone(options.job->name, "");
  if (refusal && refusal->kind == Kind::kAlreadyDone) {
    return AlreadyDone(options.once, options.once_doubt);
  }
  if (of_job == JobRecord::kAmbiguous) {
    return NotRun{
        kExitUsage,
        "nothing was run: a run " + options.job->name +
            " is recorded, but without a uid, so it may be this Job's. If "
            "`tenure runs` shows that it ended before this Job was created, "
            "remove it with `tenure runs forget " +
            options.job->name + "`"};
  }
  if (!refusal) return std::nullopt;
  return NotRun{
      kExitUsage,
      refusal->detail + "; nothing was run. To run it anyway, add --rerun"};
}

RunOutcome FinalExit(const work::Attempt& attempt, RunOutcome own) {
  const work::Outcome& outcome = attempt.outcome();
  if (outcome.kind == work::Outcome::Kind::kUnrecorded) {
    return Unrecorded(attempt.run().id, outcome.detail);
  }
  if (outcome.kind == work::Outcome::Kind::kRepeated) {
    return Repeated(attempt.run().id,
                    OneLine(outcome.detail, 253) +
                        " repeated it before this pod could record it");
  }
  if (attempt.registered() && own.message.empty()) {
    // The sidecar may have received the request, and only its reply is late.
    own.message =
        attempt.pending() == work::Command::Kind::kUnregister
            ? "the sidecar did not confirm the end of the work in time; "
              "whether it will release the lease is unknown"
            : "the end of the work could not be reported; if the sidecar is "
              "still running, it renews the lease until its pod ends";
  }
  return own;
}

}  // namespace tenure::exec
