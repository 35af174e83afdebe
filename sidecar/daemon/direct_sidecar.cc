#include "sidecar/daemon/direct_sidecar.h"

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

#include "sidecar/config/direct_setup.h"
#include "sidecar/config/host_facts.h"
#include "sidecar/config/settings.h"
#include "sidecar/config/sidecar_setup.h"
#include "sidecar/config/verb_flags.h"
#include "sidecar/daemon/sidecar_process.h"
#include "sidecar/support/base/exit_code.h"

namespace tenure::daemon {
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
                                const os::SignalState& signals, pid_t parent) {
  // In a group of its own: Ctrl-C must end the command, not its sidecar.
  ::setpgid(0, 0);
  ::prctl(PR_SET_PDEATHSIG, SIGKILL);
  if (::getppid() != parent) ::_exit(kExitConfiguration);
  os::GiveSignalsBack(signals);
  const int code = RunSidecar(setup, environment, cluster::Caller::kDirectExec);
  std::fflush(stderr);
  ::_exit(code);
}

}  // namespace

std::expected<DirectSidecar, int> StartDirectSidecar(
    const config::ParsedFlags& flags, const Environment& environment,
    const os::SignalState& signals, bool for_group) {
  DirectSidecar sidecar;
  const Result<std::string> folder = MakeFolder(environment);
  if (!folder) return RefuseToStart(signals, {folder.error().message});
  sidecar.folder = *folder;
  const auto setup = config::MakeDirectSetup(
      config::LoadSettings(flags, environment), for_group, *folder,
      config::ReadHostFacts(environment));
  if (!setup) {
    RemoveFolder(sidecar);
    return RefuseToStart(
        signals, setup.error().problems,
        setup.error().usage ? kExitUsage : config::CodeForSettings(flags));
  }
  sidecar.status_socket = setup->status_socket;
  sidecar.control_socket = setup->control_socket;
  if (for_group) {
    const Duration limit = setup->settings.drain_timeout;
    sidecar.drain = limit == Duration{0} ? kLongestDrain : limit;
  }
  const pid_t parent = ::getpid();
  sidecar.pid = ::fork();
  if (sidecar.pid == 0) {
    BecomeSidecar(*setup, environment, signals, parent);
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

}  // namespace tenure::daemon
