#include "sidecar/manifests/workload/needs.h"

#include "sidecar/config/lease_name.h"

namespace tenure::workload {

Needs NeedsOf(const Process& process) {
  const VisibleSettings visible = ReadVisibleSettings(process);
  const config::Settings& settings = visible.loaded.settings;
  const auto hidden = [&](const char* flag) {
    return visible.unknown.contains(flag) ||
           visible.loaded.refused.contains(flag);
  };
  Needs needs;
  if (hidden("namespace") || (!settings.name_space.empty() &&
                              !config::CheckNamespace(settings.name_space))) {
    needs.incomplete =
        "its manifest does not show a valid namespace for its leases";
    return needs;
  }
  needs.name_space = settings.name_space;
  needs.min_generation = settings.min_generation;
  needs.uses_group = process.exec ? process.ExecUsesGroup()
                                  : !settings.group.empty() || hidden("group");
  if (needs.uses_group && config::CheckGroupName(settings.group)) {
    needs.group = settings.group;
  }
  // A direct exec holds either leases or something of a group.
  if (process.exec && needs.uses_group) {
    needs.leases = {};
  } else if (hidden("lease") || hidden("slots")) {
    needs.incomplete = "its manifest does not show valid names for its leases";
  } else if (settings.slots == 0) {
    needs.leases = settings.lease;
  } else if (!settings.lease.empty()) {
    needs.leases = config::SlotNames(settings.lease.front(), settings.slots);
  }
  std::erase_if(needs.leases, [](const std::string& name) {
    return !config::CheckLeaseName(name);
  });
  // Only a lease has a holder to label.
  needs.label_pod = settings.label_pod && !needs.leases.empty();
  if (visible.from_file || !settings.kubeconfig.empty() ||
      hidden("kubeconfig")) {
    needs.incomplete = "it takes its settings or its credentials from a file";
  }
  if (needs.incomplete.empty() && needs.leases.empty() && !needs.uses_group) {
    needs.incomplete = "its manifest names no lease";
  }
  return needs;
}

}  // namespace tenure::workload
