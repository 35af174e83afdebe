// The settings of the private sidecar that `tenure exec --direct` starts.
//
// Thread safety: pure functions.
#ifndef TENURE_CONFIG_DIRECT_SETUP_H_
#define TENURE_CONFIG_DIRECT_SETUP_H_

#include <expected>
#include <string>

#include "sidecar/config/host_facts.h"
#include "sidecar/config/load_settings.h"
#include "sidecar/config/sidecar_setup.h"

namespace tenure::config {

struct DirectProblems {
  Problems problems;
  bool usage = false;  // the command line is wrong, whatever the settings are
};

// `for_group`: the command holds a lock or shards. The sockets go in `folder`.
std::expected<SidecarSetup, DirectProblems> MakeDirectSetup(
    LoadedSettings loaded, bool for_group, const std::string& folder,
    const HostFacts& host);

}  // namespace tenure::config

#endif  // TENURE_CONFIG_DIRECT_SETUP_H_
