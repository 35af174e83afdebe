// Process: a sidecar or a `tenure exec` in a container, as its manifest shows
// it.
//
// Thread safety: values and pure functions.
// Invariants: a value that only the kubelet knows contains "$(".
#ifndef TENURE_WORKLOAD_PROCESS_H_
#define TENURE_WORKLOAD_PROCESS_H_

#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "sidecar/config/flag_parser.h"
#include "sidecar/config/load_settings.h"
#include "sidecar/support/yaml/node.h"

namespace tenure::workload {

struct Process {
  bool IsDirect() const;
  // Whether it writes Leases itself.
  bool NeedsPermissions() const { return !exec || IsDirect(); }
  // Whether an exec has --lock or --shards.
  bool ExecUsesGroup() const;

  bool exec = false;
  std::string container;
  config::ParsedFlags flags;
  bool has_unread_words = false;  // such as flags of another release
  config::Environment environment;
  bool has_env_from = false;
  std::optional<std::int64_t> probed_port;  // where the kubelet probes it
};

// `words` follow the subcommand. `container` may have any shape.
Process MakeProcess(bool exec, const std::vector<std::string>& words,
                    const yaml::Node& container);

// The processes in the containers of a pod, which may have any shape.
std::vector<Process> ReadProcesses(const yaml::Node& pod);

// The settings of `tenure run` that the manifest shows.
struct VisibleSettings {
  config::LoadedSettings loaded;
  std::set<std::string> unknown;  // flags, which have their defaults
  bool from_file = false;         // --config may set others
};
VisibleSettings ReadVisibleSettings(const Process& process);

}  // namespace tenure::workload

#endif  // TENURE_WORKLOAD_PROCESS_H_
