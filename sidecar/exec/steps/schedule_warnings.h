// The warnings with which `tenure exec --schedule` starts.
//
// Thread safety: one thread.
#ifndef TENURE_STEPS_SCHEDULE_WARNINGS_H_
#define TENURE_STEPS_SCHEDULE_WARNINGS_H_

#include <string>
#include <vector>

#include "sidecar/config/exec_settings.h"
#include "sidecar/config/load_settings.h"
#include "sidecar/support/os/descriptor.h"

namespace tenure::steps {

struct ScheduleWarnings {
  std::vector<std::string> lines;
  // While it is open, the other commands of the pod can find this one.
  os::Descriptor registration;
};

// There are none without --schedule. `control_socket` is empty with --direct.
ScheduleWarnings CheckSchedule(const config::ExecSettings& settings,
                               const config::Environment& environment,
                               const std::vector<std::string>& command,
                               const std::string& control_socket);

}  // namespace tenure::steps

#endif  // TENURE_STEPS_SCHEDULE_WARNINGS_H_
