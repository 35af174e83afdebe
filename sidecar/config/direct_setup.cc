#include "sidecar/config/direct_setup.h"

#include <utility>

#include "sidecar/config/flag_rules.h"

namespace tenure::config {

std::expected<SidecarSetup, DirectProblems> MakeDirectSetup(
    LoadedSettings loaded, bool for_group, const std::string& folder,
    const HostFacts& host) {
  Settings& settings = loaded.settings;
  if (for_group && settings.group.empty() && loaded.problems.empty()) {
    return std::unexpected(
        DirectProblems{{"--direct with --lock or --shards needs a group: add "
                        "--group NAME, or set TENURE_GROUP"},
                       true});
  }
  if (settings.trial_timeout > Duration{0}) {
    return std::unexpected(DirectProblems{
        {std::string("--trial-timeout: ") + kTrialNeedsSidecar}, true});
  }
  settings.trial_timeout = Duration{0};
  // The variables of a pod or of an enclosing exec may name the other one.
  if (for_group) {
    settings.lease.clear();
    settings.slots = 0;
  } else {
    settings.group.clear();
  }
  settings.status_socket = folder + "/status.sock";
  settings.control_socket = folder + "/control.sock";
  settings.control_socket_mode.bits = 0600;
  settings.control_socket_group.clear();
  // No ports: a pod can run many commands, and each has its own sidecar.
  settings.status_tcp = false;
  settings.probe = false;
  // Its only reader is the command, which is dead before the lease is released.
  settings.reader_grace = "1ms";
  if (!loaded.origins.contains("log-level")) settings.log_level = "warn";
  auto setup = MakeSetup(loaded, host);
  if (!setup) return std::unexpected(DirectProblems{std::move(setup.error())});
  if (setup->leases.size() > 1 && setup->policy == LeaseSetPolicy::kAll) {
    return std::unexpected(
        DirectProblems{{"lease: expected one with --direct, found " +
                        std::to_string(setup->leases.size()) +
                        " in the file; name each by --lease"}});
  }
  return *std::move(setup);
}

}  // namespace tenure::config
