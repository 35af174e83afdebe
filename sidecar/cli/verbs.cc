#include "sidecar/cli/verbs.h"

#include <array>
#include <cstdio>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "sidecar/base/exit_code.h"
#include "sidecar/cli/acquire_steps.h"
#include "sidecar/cli/build_info.h"
#include "sidecar/cli/lab_program.h"
#include "sidecar/cli/output_format.h"
#include "sidecar/config/closest_name.h"
#include "sidecar/config/flag_parser.h"
#include "sidecar/config/load_settings.h"
#include "sidecar/config/verb_flags.h"

namespace tenure::cli {
namespace {

constexpr std::array<Verb, 23> kVerbs{{
    {"run", "hold a lease and serve its generation", &RunSidecarVerb,
     &RunSidecarHelp},
    {"exec", "run a command only while the lease is held", &RunExec, &ExecHelp},
    {"inject", "add the sidecar and its Role to manifests", &RunInject,
     &InjectHelp},
    {"fence", "print SQL that makes tables refuse stale writers", &RunFence,
     &FenceHelp},
    {"wait", "wait until the lease is held here, or on standby", &RunWait,
     &WaitHelp},
    {"status", "show who holds the lease", &RunStatus, &StatusHelp},
    {"generation", "print the generation, if the lease is held", &RunGeneration,
     &GenerationHelp},
    {"probe", "ask whether the sidecar or command is ready or alive", &RunProbe,
     &ProbeHelp},
    {"runs", "list the runs of exec --once that are recorded", &RunRuns,
     &RunsHelp},
    {"release", "give the lease to whoever waits for it", &RunRelease,
     &ReleaseHelp},
    {"list", "list the leases of a namespace, or of all", &RunList, &ListHelp},
    {"locks", "list the locks and shards of groups", &RunLocks, &LocksHelp},
    {"hand-over", "have a lease moved to another pod", &RunHandOver,
     &HandOverHelp},
    {"free", "release the lease of a dead holder", &RunFree, &FreeHelp},
    {"offset", "compute a group's --generation-offset after a restore",
     &RunOffset, &OffsetHelp},
    {"check", "check a cluster and the workloads that use Tenure", &RunCheck,
     &CheckHelp},
    {"plan", "compute how long a lease should be", &RunPlan, nullptr},
    {"drill", "show whether your store refuses a late write", &RunDrill,
     nullptr},
    {"dev", "run an API server for Leases in memory", &RunDev, nullptr},
    {"install", "copy this program into a folder", &RunInstall, &InstallHelp},
    {"completion", "print completion for bash, zsh or fish", &RunCompletion,
     &CompletionHelp},
    {"version", "print the version", &RunVersion, &VersionHelp},
    {"help", "print this list, or the help of a verb", &RunHelp, &HelpHelp},
}};

const Verb* FindVerb(std::string_view name) {
  for (const Verb& verb : kVerbs) {
    if (name == verb.name) return &verb;
  }
  return nullptr;
}

std::string VerbList() {
  std::string text;
  for (const Verb& verb : kVerbs) {
    char line[96];
    std::snprintf(line, sizeof line, "  %-12s%s\n", verb.name, verb.summary);
    text += line;
  }
  return text;
}

std::string Overview() {
  return "usage: tenure VERB [FLAGS]\n\n"
         "Holds a coordination.k8s.io/v1 Lease and serves its generation, the\n"
         "number that fences writes.\n\nVerbs:\n" +
         VerbList() + "\n`tenure VERB --help` explains one.\n";
}

int RefuseVerb(const std::string& name) {
  std::vector<std::string> names;
  names.reserve(kVerbs.size());
  for (const Verb& verb : kVerbs) names.emplace_back(verb.name);
  const std::string found = "\"" + name.substr(0, 80) + "\"";
  const std::string meant = config::ClosestName(name, names);
  if (name.starts_with('-')) {
    config::PrintProblem(
        found + " has to stand after a verb; `tenure help` lists the verbs");
  } else {
    config::PrintProblem("unknown verb " + found +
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
    std::fputs(Overview().c_str(), stderr);
    return kExitUsage;
  }
  std::string name = arguments.front();
  if (name == "--help" || name == "-h") name = "help";
  if (name == "--version" || name == "-v") name = "version";
  if (name == "complete-line") {
    arguments.erase(arguments.begin());
    return RunCompleteLine({std::move(arguments), environment});
  }
  if (name == kAcquireStepsVerb) {
    arguments.erase(arguments.begin());
    return RunAcquireSteps({std::move(arguments), environment});
  }
  const Verb* verb = FindVerb(name);
  if (verb == nullptr) return RefuseVerb(name);
  arguments.erase(arguments.begin());
  return verb->run(config::VerbCall{std::move(arguments), environment});
}

int RunVersion(const config::VerbCall& call) {
  const auto flags =
      config::TakeFlags(call, {OutputFormatFlag()}, &VersionHelp, 0);
  if (!flags) return flags.error();
  const Result<OutputFormat> format = ReadOutputFormat(*flags);
  if (!format) return config::Refuse(format.error().message, kExitUsage);
  if (*format == OutputFormat::kText) {
    std::printf("tenure %s (%s)\n", BuildVersion(), BuildRevision());
  } else {
    const std::string json = std::string(R"({"version":")") + BuildVersion() +
                             R"(","revision":")" + BuildRevision() + "\"}\n";
    std::fputs(DocumentText(json, *format).c_str(), stdout);
  }
  return kExitOk;
}

config::VerbHelp VersionHelp() {
  return config::HelpText("version [FLAGS]", "Prints the version.\n",
                          {OutputFormatFlag()}, "  tenure version -o json\n");
}

int RunHelp(const config::VerbCall& call) {
  const auto flags = config::TakeFlags(call, {}, &HelpHelp, 1);
  if (!flags) return flags.error();
  if (flags->positionals.empty()) {
    std::fputs(Overview().c_str(), stdout);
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
  return config::HelpText("help [VERB]",
                          "Prints the verbs, or the help of one.\n", {},
                          "  tenure help run\n");
}

}  // namespace tenure::cli
