// `tenure probe --state`: a container's probe that passes while `tenure exec`
// waits for the lease, and runs the original check once the command runs.
//
// Thread safety: the main thread of a process that has no other: it forks.
#ifndef TENURE_PROBE_COMMAND_PROBE_H_
#define TENURE_PROBE_COMMAND_PROBE_H_

#include <functional>
#include <vector>

#include "sidecar/config/flag_parser.h"
#include "sidecar/config/load_settings.h"

namespace tenure::probe {

std::vector<config::FlagSpec> CommandProbeFlags();

// Whether any of those flags was given.
bool AsksForCommandProbe(const config::ParsedFlags& flags);

// The exit code.
int RunCommandProbe(const config::ParsedFlags& flags,
                    const config::Environment& environment);

// For exec::CommandTrial: the container's preStop hook, which runs as a check
// does. Empty if it has none.
std::function<int()> PreStopHook(const config::Environment& environment);

}  // namespace tenure::probe

#endif  // TENURE_PROBE_COMMAND_PROBE_H_
