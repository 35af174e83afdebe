#include "sidecar/cli/direct_sidecar.h"

#include <sys/prctl.h>
#include <unistd.h>

#include <cerrno>
#include <chrono>
#include <csignal>
#include <cstdio>
#include <cstdlib>
#include <expected>
#include <string>
#include <system_error>

#include "sidecar/authority/lease_set.h"
#include "sidecar/base/exit_code.h"
#include "sidecar/cli/sidecar_process.h"
#include "sidecar/config/host_facts.h"
#include "sidecar/config/settings.h"
#include "sidecar/config/sidecar_setup.h"
#include "sidecar/config/verb_flags.h"

namespace tenure::cli {
namespace {

using config::Environment;
using os::SignalState;

// A socket's path has at most 107 bytes, and both sockets are in a folder below
// this one.
constexpr std::size_t kLongestPlace =
    107 - std::string_view("/tenure-XXXXXX/control.sock").size();

// Stands for --drain-timeout=0, which is no limit.
constexpr Duration kLongestDrain = std::chrono::hours(24);

std::unexpected<int> RefuseToStart(const os::SignalState& signals,
                                   const config::Problems& problems,
                                   int code = kExitConfiguration) {
  // Signals must work again before this writes: nobody may be reading stderr.
  os::GiveSignalsBack(signals);
  for (const std::string& problem : problems) config::PrintProblem(problem);
  return std::unexpected(code);
}

// Makes a folder in the first place that is writable. In containers the root
// file system often is not, but /dev/shm nearly always is.
Result<std::string> MakeFolder(const Environment& environment) {
  std::string tried;
  for (const std::string& place :
       {config::Variable(environment, "TMPDIR"),
        config::Variable(environment, "XDG_RUNTIME_DIR"), std::string("/tmp"),
        std::string("/dev/shm"), std::string("/run"),
        std::string("/var/tmp")}) {
    if (place.empty()) continue;
    std::string pattern = place + "/tenure-XXXXXX";
    const bool fits = place.size() <= kLongestPlace;
    if (fits && ::mkdtemp(pattern.data()) != nullptr) return pattern;
    tried += (tried.empty() ? "" : ", ") + place + " (" +
             (fits ? std::generic_category().message(errno) : "too long") + ")";
  }
  return Fail(ErrorCode::kUnavailable,
              "--direct needs a folder for its sockets, and can write to none "
              "of " +
                  tried + "; mount an emptyDir and set TMPDIR to it");
}

[[noreturn]] void BecomeSidecar(const config::SidecarSetup& setup,
                                const Environment& environment,
                                const os::SignalState& signals, pid_t parent,
                                const std::string& once) {
  // In a group of its own: Ctrl-C must end the command, not its sidecar.
  ::setpgid(0, 0);
  ::prctl(PR_SET_PDEATHSIG, SIGKILL);
  if (::getppid() != parent) ::_exit(kExitConfiguration);
  os::GiveSignalsBack(signals);
  const int code = RunSidecar(setup, environment, Caller::kDirectExec, once);
  std::fflush(stderr);
  ::_exit(code);
}

}  // namespace

std::expected<DirectSidecar, int> StartDirectSidecar(
    const config::ParsedFlags& flags, const Environment& environment,
    const os::SignalState& signals, bool for_group, const std::string& once) {
  auto loaded = config::LoadSettings(flags, environment);
  if (for_group && loaded.settings.group.empty() && loaded.problems.empty()) {
    return RefuseToStart(signals,
                         {"--direct with --lock or --shards needs a group: "
                          "add --group NAME, or set TENURE_GROUP"},
                         kExitUsage);
  }
  // The variables of a pod or of an enclosing exec may name the other one.
  if (for_group) {
    loaded.settings.lease.clear();
    loaded.settings.slots = 0;
  } else {
    loaded.settings.group.clear();
  }
  DirectSidecar sidecar;
  const Result<std::string> folder = MakeFolder(environment);
  if (!folder) return RefuseToStart(signals, {folder.error().message});
  sidecar.folder = *folder;
  sidecar.status_socket = sidecar.folder + "/status.sock";
  sidecar.control_socket = sidecar.folder + "/control.sock";
  config::Settings& settings = loaded.settings;
  settings.status_socket = sidecar.status_socket;
  settings.control_socket = sidecar.control_socket;
  settings.control_socket_mode.bits = 0600;
  settings.control_socket_group.clear();
  // No ports: a pod can run many commands, and each has its own sidecar.
  settings.status_tcp = false;
  settings.probe = false;
  // Its only reader is the command, which is dead before the lease is released.
  settings.reader_grace = "1ms";
  if (!loaded.origins.contains("log-level")) settings.log_level = "warn";
  const auto setup =
      config::MakeSetup(loaded, config::ReadHostFacts(environment));
  if (!setup) {
    RemoveFolder(sidecar);
    return RefuseToStart(signals, setup.error(),
                         config::CodeForSettings(flags));
  }
  if (setup->leases.size() > 1 && setup->policy == LeaseSetPolicy::kAll) {
    RemoveFolder(sidecar);
    return RefuseToStart(signals, {"lease: expected one with --direct, found " +
                                   std::to_string(setup->leases.size()) +
                                   " in the file; name each by --lease"});
  }
  if (for_group) {
    const Duration limit = setup->settings.drain_timeout;
    sidecar.drain = limit == Duration{0} ? kLongestDrain : limit;
  }
  const pid_t parent = ::getpid();
  sidecar.pid = ::fork();
  if (sidecar.pid == 0) {
    BecomeSidecar(*setup, environment, signals, parent, once);
  }
  if (sidecar.pid < 0) {
    const std::string why = std::generic_category().message(errno);
    RemoveFolder(sidecar);
    return RefuseToStart(signals, {"cannot start a process: " + why},
                         kExitOwnFailure);
  }
  return sidecar;
}

void RemoveFolder(const DirectSidecar& sidecar) {
  // Left by a sidecar that was killed.
  ::unlink(sidecar.status_socket.c_str());
  ::unlink(sidecar.control_socket.c_str());
  ::rmdir(sidecar.folder.c_str());
}

}  // namespace tenure::cli
