// `tenure dev`: an API server for Leases in memory.
#include <poll.h>
#include <unistd.h>

#include <array>
#include <cstdint>
#include <cstdio>
#include <functional>
#include <string>
#include <utility>
#include <vector>

#include "lab/api_server/api_server.h"
#include "lab/verbs/dev_file.h"
#include "lab/verbs/lab_verbs.h"
#include "lab/verbs/version_file.h"
#include "sidecar/config/flag_parser.h"
#include "sidecar/config/host_facts.h"
#include "sidecar/config/standard_output.h"
#include "sidecar/config/verb_flags.h"
#include "sidecar/support/base/error.h"
#include "sidecar/support/base/exit_code.h"
#include "sidecar/support/os/signals.h"

namespace tenure::verbs {
namespace {

std::vector<config::FlagSpec> DevFlags() {
  return {
      {"port", 'p', "PORT", "Loopback port to serve on. 0: any free one.", "0"},
      {"kubeconfig-out", 0, "FILE",
       "Write a kubeconfig for kubectl and for sidecars to this file. A file "
       "from another program is not replaced.",
       "none"},
      {"force", 0, "", "Replace whatever file --kubeconfig-out names.",
       "false"},
      {"versions", 0, "FROM",
       "First resource version. 1: continue above the last run, whose counter "
       "is in $XDG_STATE_HOME/tenure. clock: nanoseconds since 1970, as on "
       "GKE.",
       "1"},
      {"faults", 0, "",
       "Serve /faults and /storage, with which tests make it fail. The "
       "counter is not kept.",
       "false"},
  };
}

// How `tenure run --embedded` calls it.
std::vector<config::FlagSpec> CompanionFlags() {
  std::vector<config::FlagSpec> flags = DevFlags();
  flags.push_back({"embedded-port", 0, "PORT", "", ""});
  flags.push_back({"companion", 0, "", "", ""});
  return flags;
}

// Waits for a terminating signal. A companion also returns when its parent
// exits, which closes stdin.
void AwaitEnd(bool companion) {
  os::SignalSource signals;
  std::array<pollfd, 2> fds{pollfd{signals.fd(), POLLIN, 0},
                            pollfd{companion ? STDIN_FILENO : -1, POLLIN, 0}};
  while (true) {
    ::poll(fds.data(), fds.size(), -1);
    for (const int signal : signals.Take()) {
      if (os::EndsPrograms(signal)) return;
    }
    if (fds[1].revents != 0) return;
  }
}

}  // namespace

int RunDev(const config::VerbCall& call) {
  const auto flags = config::TakeFlags(call, CompanionFlags(), &DevHelp, 0);
  if (!flags) return flags.error();
  const bool companion = config::FlagIsOn(*flags, "companion");
  const std::string port_flag = companion ? "embedded-port" : "port";
  const Result<std::uint16_t> port = config::FlagPort(*flags, port_flag, 0);
  if (!port) {
    return config::Refuse(port.error().message, kExitUsage);
  }
  const std::string path = config::FlagValue(*flags, "kubeconfig-out", "");
  const bool force = config::FlagIsOn(*flags, "force");
  const auto refuse = [](const Error& error) {
    return config::Refuse("--kubeconfig-out: " + error.message,
                          kExitConfiguration);
  };
  // Check the path before the server starts, while failing loses no Leases.
  if (!path.empty()) {
    if (const auto ok = CheckReplaceable(path, force); !ok) {
      return refuse(ok.error());
    }
  }
  api_server::ApiServerOptions options;
  options.port = *port;
  options.port_flag = "--" + port_flag;
  options.versions = config::FlagValue(*flags, "versions", options.versions);
  options.faults = config::FlagIsOn(*flags, "faults");
  // A test's versions, such as the clock's, must not reach later runs.
  if (options.versions == "1" && !options.faults) {
    Result<VersionFile> file = VersionFile::Open(
        config::ReadHostFacts(call.environment).state_directory);
    if (!file) return config::Refuse(file.error().message, kExitConfiguration);
    options.versions = std::to_string(file->first());
    options.on_version = std::bind_front(&VersionFile::Cover, *std::move(file));
  }
  auto server = api_server::ApiServer::Open(options);
  if (!server) {
    return config::Refuse(server.error().message, kExitConfiguration);
  }
  os::TakeSignals();
  if (!path.empty()) {
    const auto ok = WriteDevFile(path, (*server)->Kubeconfig(), force);
    if (!ok) return refuse(ok.error());
  }
  std::printf("http://127.0.0.1:%u\n", unsigned{(*server)->port()});
  // Exit if the URL could not be printed: the caller needs it to connect.
  if (config::FlushOutput()) AwaitEnd(companion);
  return kExitOk;
}

config::VerbHelp DevHelp() {
  return config::HelpText(
      "dev [FLAGS]",
      "Runs an API server for Leases in memory, on 127.0.0.1, until SIGTERM.\n"
      "Its first line of output is its URL. Several sidecars can use it.\n",
      DevFlags(),
      "  tenure dev --port 8001 --kubeconfig-out /tmp/dev.yaml &\n"
      "  tenure run --kubeconfig /tmp/dev.yaml --lease billing\n");
}

}  // namespace tenure::verbs
