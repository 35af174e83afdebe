// SidecarSetup: the settings of one sidecar, checked together and completed.
//
// Thread safety: values and pure functions.
#ifndef TENURE_CONFIG_SIDECAR_SETUP_H_
#define TENURE_CONFIG_SIDECAR_SETUP_H_

#include <expected>
#include <map>
#include <string>
#include <vector>

#include "sidecar/config/host_facts.h"
#include "sidecar/config/load_settings.h"
#include "sidecar/config/settings.h"
#include "sidecar/core/authority/authority_options.h"
#include "sidecar/core/authority/lease_set.h"

namespace tenure::config {

// In place of a socket's path: do without it.
inline constexpr char kNoSocket[] = "none";

struct SidecarSetup {
  // As given, with every derived value filled in: --print-config shows it.
  Settings settings;
  // Where each value came from, by flag; "default" and derived ones included.
  std::map<std::string, std::string> origins;
  // Those of the settings, and what was assumed: worth a line to the operator.
  std::vector<std::string> notes;

  std::vector<std::string> leases;  // sorted
  LeaseSetPolicy policy = LeaseSetPolicy::kAll;
  // Paths; empty: switched off.
  std::string status_socket;
  std::string control_socket;
  // Whether somebody asked for that socket, or it is only where it usually is.
  bool status_socket_asked = false;
  bool control_socket_asked = false;
  // A developer's machine has no kubelet, and its network is not trusted.
  bool probe_on_loopback = false;
  // False: `settings.pod_uid` is only a substitute.
  bool pod_uid_known = false;
  // Of every lease; `identity` and `jitter_seed` are for each process to fill.
  AuthorityOptions authority;
};

// Everything that is wrong, one line each, with what was wrong in `loaded`
// first; nothing follows from a setting that was refused there.
std::expected<SidecarSetup, Problems> MakeSetup(const LoadedSettings& loaded,
                                                const HostFacts& host);

// S8: "<pod>_<pod uid>_<random per process>".
std::string MakeIdentity(const Settings& settings, const Entropy& entropy);

}  // namespace tenure::config

#endif  // TENURE_CONFIG_SIDECAR_SETUP_H_
