// tenure-lab: the development tools, which are in no pod.
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cstdio>
#include <string>
#include <utility>
#include <vector>

#include "lab/verbs/lab_verbs.h"
#include "sidecar/config/completion.h"
#include "sidecar/config/standard_output.h"
#include "sidecar/config/verb_flags.h"
#include "sidecar/support/base/exit_code.h"

namespace tenure::verbs {
namespace {

struct LabVerb {
  const char* name;
  int (*run)(const config::VerbCall& call);
  config::VerbHelp (*help)();
};
constexpr std::array<LabVerb, 3> kLabVerbs{{{"dev", &RunDev, &DevHelp},
                                            {"drill", &RunDrill, &DrillHelp},
                                            {"plan", &RunPlan, &PlanHelp}}};

const LabVerb* FindLabVerb(const std::string& name) {
  const auto* const found = std::ranges::find(kLabVerbs, name, &LabVerb::name);
  return found == kLabVerbs.end() ? nullptr : found;
}

int CompleteLabLine(const std::vector<std::string>& line) {
  const LabVerb* const verb =
      line.empty() ? nullptr : FindLabVerb(line.front());
  if (verb == nullptr) return kExitOk;
  config::Completed taken;
  taken.flags = verb->help().groups.front().flags;
  std::fputs(config::Completions(taken, {line.begin() + 1, line.end()}).c_str(),
             stdout);
  return kExitOk;
}

int RunLab(std::vector<std::string> words) {
  config::VerbCall call{std::move(words), config::ReadEnvironment()};
  const std::string name = call.arguments.empty() ? "" : call.arguments.front();
  if (!name.empty()) call.arguments.erase(call.arguments.begin());
  if (name == "complete-line") return CompleteLabLine(call.arguments);
  if (name.starts_with("drill-")) return RunDrillPart(name, call);
  if (const LabVerb* const verb = FindLabVerb(name)) return verb->run(call);
  return config::Refuse(
      "tenure-lab is called by tenure: run tenure dev, tenure drill or tenure "
      "plan",
      kExitUsage);
}

}  // namespace
}  // namespace tenure::verbs

int main(int argc, char** argv) {
  tenure::config::ReserveStandardStreams();
  const int code = tenure::config::ExitCodeOfOutput(tenure::verbs::RunLab(
      std::vector<std::string>(argv + (argc > 0 ? 1 : 0), argv + argc)));
  std::fflush(stderr);
  _exit(code);
}
