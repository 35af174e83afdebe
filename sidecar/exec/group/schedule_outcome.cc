#include "sidecar/exec/group/schedule_outcome.h"

#include <csignal>
#include <utility>

#include "sidecar/exec/process/command.h"
#include "sidecar/support/base/exit_code.h"
#include "sidecar/support/cron/job_spec.h"

namespace tenure::exec {
namespace {

constexpr int kFailed = 1;

}  // namespace

AttemptEnd Withdrawn(std::string why) {
  return {kFailed, std::move(why), /*withdrawn=*/true};
}

AttemptEnd NotStarted(const std::string& name, int error) {
  return {CannotRunCode(error), CannotRun(name, error),
          IsTemporaryStartError(error)};
}

AttemptEnd EndOfCommand(const Guard& guard, int stop_signal,
                        const std::string& name) {
  if (!guard.loss().empty()) {
    return {kExitSignal + SIGTERM, "the lock was lost: " + guard.loss()};
  }
  // Whatever its code: programs exit with 0 or 1 when they are told to stop.
  if (const int signal = InterruptingSignal(stop_signal, guard)) {
    return {kExitSignal + SIGTERM,
            name + " was told to stop by signal " + std::to_string(signal)};
  }
  const std::optional<int> code = guard.exit_code();
  if (!code) {
    return {kExitSignal + SIGKILL, name + " was killed with its watchdog"};
  }
  if (*code > kExitSignal && *code < kExitSignal + NSIG) {
    return {*code, name + " was ended by signal " +
                       std::to_string(*code - kExitSignal)};
  }
  // An inner `tenure exec` can see an outage just before this one does.
  if (*code == kExitLost) {
    return {kExitSignal + SIGTERM, name + " has lost a lock or lease"};
  }
  if (*code != 0) {
    return {*code, name + " exited with " + std::to_string(*code)};
  }
  // Not an interruption, because the next attempt would leave them too.
  if (guard.cut_leftovers()) {
    return {kFailed, name + " left background processes unfinished"};
  }
  return {};
}

std::string EndText(const AttemptEnd& end) {
  if (end.withdrawn) return "was withdrawn: " + end.error;
  if (end.code == 0) return "succeeded";
  // Not "interrupted": past the maximum runtime, the sidecar counts a failure.
  return (cron::IsInterruption(end.code) ? "did not complete: " : "failed: ") +
         end.error;
}

std::string UnlockText(const AttemptEnd& end, const GrantResponse& response) {
  // A 200 without a grant has status 0.
  const bool accepted = response.responded && response.status == 0;
  if (end.code == 0 ? response.recorded : accepted) return "";
  if (response.reason == "repeated") {
    return "; warning: the firing ran twice: " + response.error;
  }
  return "; that may not be recorded" + (accepted ? "" : ": " + response.error);
}

std::optional<RunOutcome> SetupError(const GrantResponse& refusal) {
  if (refusal.status == 404 && refusal.reason.empty()) {
    return RunOutcome{
        kExitUsage,
        "this socket offers no schedules: it is not a control socket"};
  }
  const bool forbidden = refusal.reason == "forbidden";
  if (!forbidden && (refusal.status / 100 != 4 || refusal.status == 409)) {
    return std::nullopt;
  }
  return RunOutcome{forbidden ? kExitForbidden : kExitUsage,
                    "the sidecar refused the schedule: " + refusal.error};
}

}  // namespace tenure::exec
