// The check at the start of a schedule that its fence exists. Without it, a
// mistake would show only at the first firing, long after the rollout.
//
// Thread safety: the main thread of a process that has no other: it forks.
#ifndef TENURE_STEPS_FENCE_PREFLIGHT_H_
#define TENURE_STEPS_FENCE_PREFLIGHT_H_

#include <string>

#include "sidecar/config/exec_settings.h"

namespace tenure::steps {

// False, after a message, if the fence would fail every firing. A database or
// sidecar that does not answer stops no schedule.
bool ScheduleMayStart(const config::ExecSettings& settings,
                      const config::ParsedFlags& flags,
                      const config::Environment& environment,
                      const std::string& control_socket);

}  // namespace tenure::steps

#endif  // TENURE_STEPS_FENCE_PREFLIGHT_H_
