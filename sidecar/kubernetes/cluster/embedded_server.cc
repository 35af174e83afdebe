#include "sidecar/kubernetes/cluster/embedded_server.h"

#include <string_view>
#include <utility>

#include "sidecar/support/os/program.h"

namespace tenure::cluster {

Result<std::string> FindLabProgram(const std::string& feature) {
  std::string program = os::SisterProgram("tenure-lab");
  if (!program.empty()) return program;
  return Fail(ErrorCode::kNotFound,
              feature +
                  " needs the program tenure-lab, found neither beside this "
                  "one nor in PATH; it is in the release folder and in a "
                  "build, not in the image");
}

Result<os::Companion> StartApiServer(const config::Settings& settings) {
  const Result<std::string> program = FindLabProgram("--embedded");
  if (!program) return std::unexpected(program.error());
  Result<os::Companion> server = os::StartCompanion(
      *program, {"dev", "--companion",
                 "--embedded-port=" + std::to_string(settings.embedded_port),
                 "--versions=" + settings.embedded_versions});
  if (server) return server;
  // Remove its name, because this program adds the same one.
  constexpr std::string_view kPrefix = "tenure: ";
  std::string why = server.error().message;
  if (why.starts_with(kPrefix)) why.erase(0, kPrefix.size());
  return Fail(server.error().code, std::move(why));
}

}  // namespace tenure::cluster
