// DirectSidecar: a sidecar of one command's own, as a child process with
// sockets in a folder that nobody else opens: `tenure exec --direct`.
//
// Thread safety: the main thread, before any other exists: it forks.
#ifndef TENURE_DAEMON_DIRECT_SIDECAR_H_
#define TENURE_DAEMON_DIRECT_SIDECAR_H_

#include <sys/types.h>

#include <expected>
#include <string>

#include "sidecar/config/flag_parser.h"
#include "sidecar/config/load_settings.h"
#include "sidecar/support/base/instant.h"
#include "sidecar/support/os/signals.h"

namespace tenure::daemon {

struct DirectSidecar {
  pid_t pid = 0;
  std::string folder;
  std::string status_socket;
  std::string control_socket;
  // A member that is told to end may take this long to prove another one dead.
  // If it were killed meanwhile, the next one would have to do the same for it.
  Duration drain{0};
};

// `flags` may hold any of SettingFlags(). The child dies with this process,
// and leaves its lease to expire then. Or the exit code; it was said why.
// It joins the group if `for_group`, and else holds the lease; never both.
std::expected<DirectSidecar, int> StartDirectSidecar(
    const config::ParsedFlags& flags, const config::Environment& environment,
    const os::SignalState& signals, bool for_group);

// Call this after the sidecar has exited.
void RemoveFolder(const DirectSidecar& sidecar);

}  // namespace tenure::daemon

#endif  // TENURE_DAEMON_DIRECT_SIDECAR_H_
