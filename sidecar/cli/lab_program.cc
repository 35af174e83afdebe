#include "sidecar/cli/lab_program.h"

#include <system_error>
#include <vector>

#include "sidecar/kubernetes/cluster/embedded_server.h"
#include "sidecar/support/base/exit_code.h"
#include "sidecar/support/os/program.h"

namespace tenure::cli {

int BecomeLab(const std::string& verb, const config::VerbCall& call) {
  const Result<std::string> found = cluster::FindLabProgram("tenure " + verb);
  if (!found) return config::Refuse(found.error().message, kExitNotFound);
  const std::string& program = *found;
  std::vector<std::string> words = {program, verb};
  words.insert(words.end(), call.arguments.begin(), call.arguments.end());
  const int error = os::Program(words).Execute();
  return config::Refuse(
      "cannot run " + program + ": " + std::generic_category().message(error),
      kExitCannotRun);
}

int RunDev(const config::VerbCall& call) { return BecomeLab("dev", call); }
int RunDrill(const config::VerbCall& call) { return BecomeLab("drill", call); }
int RunPlan(const config::VerbCall& call) { return BecomeLab("plan", call); }

}  // namespace tenure::cli
