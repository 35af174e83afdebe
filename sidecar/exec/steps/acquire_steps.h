// What `tenure exec` does between acquiring the lease and starting the command:
// --fence and --on-acquire. A hidden subcommand takes the command's place, runs
// these steps as its children, and then executes the command. The steps thus
// have the command's deadline, and their failure is the command's.
//
// Thread safety: the main thread of a process that has no other.
#ifndef TENURE_STEPS_ACQUIRE_STEPS_H_
#define TENURE_STEPS_ACQUIRE_STEPS_H_

#include <string>
#include <vector>

#include "sidecar/config/exec_settings.h"
#include "sidecar/config/verb_flags.h"
#include "sidecar/exec/process/stop_signals.h"

namespace tenure::steps {

inline constexpr char kAcquireStepsVerb[] = "exec-steps";

// The words that run the shell command of `flag`. An image without a shell can
// still run a program with plain arguments.
Result<std::vector<std::string>> StepWords(const std::string& flag,
                                           const std::string& command);

// The words to put before the command; none if `settings` ask for no step.
std::vector<std::string> AcquireLauncher(const config::ExecSettings& settings,
                                         const exec::StopSignals& signals);

// The hidden subcommand. Returns an exit code, never 0, if the command did not
// start.
int RunAcquireSteps(const config::VerbCall& call);

}  // namespace tenure::steps

#endif  // TENURE_STEPS_ACQUIRE_STEPS_H_
