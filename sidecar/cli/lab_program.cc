#include "sidecar/cli/lab_program.h"

#include <system_error>
#include <utility>
#include <vector>

#include "sidecar/base/exit_code.h"
#include "sidecar/os/program.h"

namespace tenure::cli {
namespace {

constexpr char kLabProgram[] = "tenure-lab";
constexpr char kMissing[] =
    " needs the program tenure-lab, found neither beside this one nor in PATH; "
    "it is in the release folder and in a build, not in the image";

}  // namespace

int BecomeLab(const std::string& verb, const config::VerbCall& call) {
  const std::string program = os::SisterProgram(kLabProgram);
  if (program.empty()) {
    return config::Refuse("tenure " + verb + kMissing, kExitNotFound);
  }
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

Result<os::Companion> StartApiServer(const config::Settings& settings) {
  const std::string program = os::SisterProgram(kLabProgram);
  if (program.empty()) {
    return Fail(ErrorCode::kNotFound, std::string("--embedded") + kMissing);
  }
  Result<os::Companion> server = os::StartCompanion(
      program, {"dev", "--companion",
                "--embedded-port=" + std::to_string(settings.embedded_port),
                "--versions=" + settings.embedded_versions});
  if (server) return server;
  // Remove its name, because this program adds the same one.
  constexpr std::string_view kPrefix = "tenure: ";
  std::string why = server.error().message;
  if (why.starts_with(kPrefix)) why.erase(0, kPrefix.size());
  return Fail(server.error().code, std::move(why));
}

}  // namespace tenure::cli
