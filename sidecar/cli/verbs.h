// The verbs of the command line.
//
// Thread safety: the main thread only.
#ifndef TENURE_CLI_VERBS_H_
#define TENURE_CLI_VERBS_H_

#include <span>
#include <string>
#include <vector>

#include "sidecar/config/load_settings.h"
#include "sidecar/config/verb_flags.h"

namespace tenure::cli {

struct Verb {
  const char* task;  // its heading in the help
  const char* name;
  const char* summary;
  int (*run)(const config::VerbCall& call);  // the exit code
  config::VerbHelp (*help)();                // null: tenure-lab has it
};

std::span<const Verb> Verbs();

// Runs the verb that `arguments` begin with. What is no verb exits 64 with one
// line; no arguments at all, with the list of verbs.
int RunCommandLine(std::vector<std::string> arguments,
                   const config::Environment& environment);

int RunSidecarVerb(const config::VerbCall& call);
config::VerbHelp RunSidecarHelp();
// Hidden: what the scripts of `completion` ask.
int RunCompleteLine(const config::VerbCall& call);
int RunCheck(const config::VerbCall& call);
config::VerbHelp CheckHelp();
int RunCompletion(const config::VerbCall& call);
config::VerbHelp CompletionHelp();
int RunExec(const config::VerbCall& call);
config::VerbHelp ExecHelp();
int RunFence(const config::VerbCall& call);
config::VerbHelp FenceHelp();
int RunFree(const config::VerbCall& call);
config::VerbHelp FreeHelp();
int RunHandOver(const config::VerbCall& call);
config::VerbHelp HandOverHelp();
int RunInject(const config::VerbCall& call);
config::VerbHelp InjectHelp();
int RunInstall(const config::VerbCall& call);
config::VerbHelp InstallHelp();
int RunList(const config::VerbCall& call);
int RunLocks(const config::VerbCall& call);
config::VerbHelp ListHelp();
config::VerbHelp LocksHelp();
int RunMonitor(const config::VerbCall& call);
config::VerbHelp MonitorHelp();
int RunOffset(const config::VerbCall& call);
config::VerbHelp OffsetHelp();
int RunRelease(const config::VerbCall& call);
config::VerbHelp ReleaseHelp();
int RunRuns(const config::VerbCall& call);
config::VerbHelp RunsHelp();
int RunStatus(const config::VerbCall& call);
config::VerbHelp StatusHelp();
int RunGeneration(const config::VerbCall& call);
config::VerbHelp GenerationHelp();
int RunProbe(const config::VerbCall& call);
config::VerbHelp ProbeHelp();
int RunWait(const config::VerbCall& call);
config::VerbHelp WaitHelp();
int RunVersion(const config::VerbCall& call);
config::VerbHelp VersionHelp();
int RunHelp(const config::VerbCall& call);
config::VerbHelp HelpHelp();

}  // namespace tenure::cli

#endif  // TENURE_CLI_VERBS_H_
