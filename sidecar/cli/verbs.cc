#include "sidecar/cli/verbs.h"

#include <array>
#include <cstdio>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "sidecar/cli/lab_program.h"
#include "sidecar/cli/table_export.h"
#include "sidecar/config/build_info.h"
#include "sidecar/config/closest_name.h"
#include "sidecar/config/flag_parser.h"
#include "sidecar/config/load_settings.h"
#include "sidecar/config/output_format.h"
#include "sidecar/config/verb_flags.h"
#include "sidecar/exec/steps/acquire_steps.h"
#include "sidecar/support/base/exit_code.h"

namespace tenure::cli {
namespace {

constexpr char kWork[] = "Run work";
constexpr char kSetUp[] = "Set up";
constexpr char kInspect[] = "Inspect";
constexpr char kOperate[] = "Operate";
constexpr char kDevelop[] = "Develop and test";
constexpr char kOther[] = "Other";
constexpr char kInternal[] = "Called by injected pods";

// In the order of the help.
constexpr std::array<Verb, 24> kVerbs{{
    {kWork, "run", "start the sidecar: hold a lease and serve its generation",
     &RunSidecarVerb, &RunSidecarHelp},
    {kWork, "exec", "run a command under a lease, a lock, a schedule or shards",
     &RunExec, &ExecHelp},
    {kWork, "wait", "wait until the lease is held here, or on standby",
     &RunWait, &WaitHelp},
    {kWork, "generation", "print the generation, if the lease is held",
     &RunGeneration, &GenerationHelp},
    {kSetUp, "inject", "add the sidecar and its Role to manifests", &RunInject,
     &InjectHelp},
    {kSetUp, "fence", "print SQL that makes a database refuse stale writers",
     &RunFence, &FenceHelp},
    {kSetUp, "check", "check a cluster and the workloads that use Tenure",
     &RunCheck, &CheckHelp},
    {kInspect, "status", "show who holds the lease", &RunStatus, &StatusHelp},
    {kInspect, "list", "list the leases of a namespace, or of all", &RunList,
     &ListHelp},
    {kInspect, "locks", "list the locks and shards of groups", &RunLocks,
     &LocksHelp},
    {kInspect, "runs", "list recorded runs, and control scheduled jobs",
     &RunRuns, &RunsHelp},
    {kInspect, "monitor", "serve the state of every job as metrics",
     &RunMonitor, &MonitorHelp},
    {kOperate, "hand-over",
     "move a lease from a live holder, after its work has ended", &RunHandOver,
     &HandOverHelp},
    {kOperate, "free", "release the lease of a dead holder", &RunFree,
     &FreeHelp},
    {kOperate, "release",
     "give up the lease from inside its pod, while no work runs", &RunRelease,
     &ReleaseHelp},
    {kOperate, "offset",
     "compute a group's --generation-offset after a restore", &RunOffset,
     &OffsetHelp},
    {kDevelop, "dev", "run an API server for Leases in memory", &RunDev,
     nullptr},
    {kDevelop, "drill", "show how a fence refuses a late write", &RunDrill,
     nullptr},
    {kDevelop, "plan", "compute how long a lease should be", &RunPlan, nullptr},
    {kOther, "completion", "print completion for bash, zsh or fish",
     &RunCompletion, &CompletionHelp},
    {kOther, "version", "print the version", &RunVersion, &VersionHelp},
    {kOther, "help", "print this list, or the help of a subcommand", &RunHelp,
     &HelpHelp},
    {kInternal, "probe", "ask whether the sidecar or command is ready or alive",
     &RunProbe, &ProbeHelp},
    {kInternal, "install",
     "copy this program to a volume, from an init container", &RunInstall,
     &InstallHelp},
}};

const Verb* FindVerb(std::string_view name) {
  for (const Verb& verb : kVerbs) {
    if (name == verb.name) return &verb;
  }
  return nullptr;
}

config::FlagSpec AllFlag() {
  return {"all", 0, "", "Also list the subcommands that only pods call.", ""};
}

std::string VerbList(bool all) {
  std::string text;
  std::string_view task;
  for (const Verb& verb : kVerbs) {
    if (verb.task == kInternal && !all) continue;
    if (std::exchange(task, verb.task) != verb.task) {
      text += "\n" + std::string(task) + ":\n";
    }
    char line[96];
    std::snprintf(line, sizeof line, "  %-12s%s\n", verb.name, verb.summary);
    text += line;
  }
  return text;
}

std::string Overview(bool all) {
  return "usage: tenure SUBCOMMAND [FLAGS]\n\n"
         "Leader election and locks for Kubernetes, with fencing tokens. The\n"
         "sidecar holds a Lease for its pod and serves the token, called the\n"
         "generation, on a local socket.\n" +
         VerbList(all) +
         "\nExample, in two terminals and without a cluster:\n"
         "  tenure run --embedded --lease billing\n"
         "  tenure exec -- printenv TENURE_GENERATION\n"
         "\n`tenure SUBCOMMAND --help` shows its flags and exit codes.\n";
}

int RefuseVerb(const std::string& name) {
  std::vector<std::string> names;
  names.reserve(kVerbs.size());
  for (const Verb& verb : kVerbs) names.emplace_back(verb.name);
  const std::string found = "\"" + name.substr(0, 80) + "\"";
  const bool is_exec_flag = name == "lock" || name == "once";
  const std::string meant =
      is_exec_flag ? "exec --" + name : config::ClosestName(name, names);
  if (name.starts_with('-')) {
    config::PrintProblem(found +
                         " must follow a subcommand; `tenure help` lists them");
  } else {
    config::PrintProblem("unknown subcommand " + found +
                         (meant.empty() ? "; `tenure help` lists them"
                                        : "; did you mean " + meant + "?"));
  }
  return kExitUsage;
}

}  // namespace

std::span<const Verb> Verbs() { return kVerbs; }

int RunCommandLine(std::vector<std::string> arguments,
                   const config::Environment& environment) {
  if (arguments.empty()) {
    std::fputs(Overview(false).c_str(), stderr);
    return kExitUsage;
  }
  std::string name = arguments.front();
  if (name == "--help" || name == "-h") name = "help";
  if (name == "--version" || name == "-v") name = "version";
  if (name == kExportTablesVerb) return RunExportTables();
  if (name == "complete-line") {
    arguments.erase(arguments.begin());
    return RunCompleteLine({std::move(arguments), environment});
  }
  if (name == steps::kAcquireStepsVerb) {
    arguments.erase(arguments.begin());
    return steps::RunAcquireSteps({std::move(arguments), environment});
  }
  const Verb* verb = FindVerb(name);
  if (verb == nullptr) return RefuseVerb(name);
  arguments.erase(arguments.begin());
  return verb->run(config::VerbCall{std::move(arguments), environment});
}

int RunVersion(const config::VerbCall& call) {
  const auto flags =
      config::TakeFlags(call, {config::OutputFormatFlag()}, &VersionHelp, 0);
  if (!flags) return flags.error();
  const Result<config::OutputFormat> format = config::ReadOutputFormat(*flags);
  if (!format) return config::Refuse(format.error().message, kExitUsage);
  if (*format == config::OutputFormat::kText) {
    std::printf("tenure %s (%s)\n", config::BuildVersion(),
                config::BuildRevision());
  } else {
    const std::string json = std::string(R"({"version":")") +
                             config::BuildVersion() + R"(","revision":")" +
                             config::BuildRevision() + "\"}\n";
    std::fputs(config::DocumentText(json, *format).c_str(), stdout);
  }
  return kExitOk;
}

config::VerbHelp VersionHelp() {
  return config::HelpText("version [FLAGS]", "Prints the version.\n",
                          {config::OutputFormatFlag()},
                          "  tenure version -o json\n");
}

int RunHelp(const config::VerbCall& call) {
  const auto flags = config::TakeFlags(call, {AllFlag()}, &HelpHelp, 1);
  if (!flags) return flags.error();
  if (flags->positionals.empty()) {
    std::fputs(Overview(config::FlagIsOn(*flags, "all")).c_str(), stdout);
    return kExitOk;
  }
  const Verb* verb = FindVerb(flags->positionals.front());
  if (verb == nullptr) return RefuseVerb(flags->positionals.front());
  if (verb->help == nullptr) {
    return verb->run({{"--help"}, call.environment});
  }
  std::fputs(config::RenderHelp(verb->help()).c_str(), stdout);
  return kExitOk;
}

config::VerbHelp HelpHelp() {
  return config::HelpText("help [FLAGS] [SUBCOMMAND]",
                          "Prints the subcommands, or the help of one.\n",
                          {AllFlag()}, "  tenure help run\n");
}

}  // namespace tenure::cli
