// `tenure run`: settings, then the sidecar.
#include <cstdio>
#include <string>
#include <utility>
#include <vector>

#include "sidecar/cli/verbs.h"
#include "sidecar/config/flag_parser.h"
#include "sidecar/config/host_facts.h"
#include "sidecar/config/load_settings.h"
#include "sidecar/config/settings.h"
#include "sidecar/config/settings_text.h"
#include "sidecar/config/sidecar_setup.h"
#include "sidecar/config/verb_flags.h"
#include "sidecar/daemon/sidecar_process.h"
#include "sidecar/support/base/exit_code.h"

namespace tenure::cli {
namespace {

int RefuseSettings(const config::Problems& problems, int code) {
  for (const std::string& problem : problems) config::PrintProblem(problem);
  return code;
}

config::FlagSpec PrintConfigFlag() {
  return {"print-config", 0, "", "Print the effective configuration and exit.",
          ""};
}

}  // namespace

int RunSidecarVerb(const config::VerbCall& call) {
  std::vector<config::FlagSpec> specs = config::SettingFlags();
  specs.push_back(PrintConfigFlag());
  const auto flags =
      config::TakeFlags(call, std::move(specs), &RunSidecarHelp, 0);
  if (!flags) return flags.error();
  const auto loaded = config::LoadSettings(*flags, call.environment);
  const auto setup =
      config::MakeSetup(loaded, config::ReadHostFacts(call.environment));
  if (!setup) {
    return RefuseSettings(setup.error(), config::CodeForSettings(*flags));
  }
  if (config::FlagIsOn(*flags, "print-config")) {
    std::fputs(config::EffectiveConfig(*setup).c_str(), stdout);
    return kExitOk;
  }
  return daemon::RunSidecar(*setup, call.environment);
}

config::VerbHelp RunSidecarHelp() {
  config::VerbHelp help;
  help.usage = "run [FLAGS]";
  help.about =
      "Holds a Lease, or waits for it, and tells applications whether they\n"
      "may work, and under which generation. On SIGTERM it waits for running\n"
      "work, releases the lease and exits with 0; with 1 if the work did not\n"
      "end in time. A second SIGTERM ends it at once, without a release.\n";
  help.details =
      "Each flag is also a variable (--lease-duration is\n"
      "TENURE_LEASE_DURATION) and a key of the file (leaseDuration). A flag\n"
      "wins over a variable, a variable over the file.\n";
  help.groups = config::SettingGroups();
  help.groups.push_back(
      {"Configuration", {config::SettingFlags().back(), PrintConfigFlag()}});
  config::ShowFirst("Common flags",
                    {"lease", "namespace", "group", "preset", "embedded"},
                    &help);
  help.example =
      "  tenure run --embedded\n"
      "  tenure run --lease billing --preset fast --config tenure.yaml\n"
      "  curl --unix-socket /run/tenure/tenure.sock "
      "http://localhost/v1/generation\n";
  return help;
}

}  // namespace tenure::cli
