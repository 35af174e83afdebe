#include "sidecar/manifests/workload/schedules.h"

#include <string>
#include <utility>
#include <vector>

#include "sidecar/config/load_settings.h"
#include "sidecar/config/verb_flags.h"
#include "sidecar/manifests/workload/hazard.h"
#include "sidecar/manifests/workload/process.h"
#include "sidecar/manifests/workload/subject.h"
#include "sidecar/support/base/error.h"
#include "sidecar/support/cron/schedule.h"
#include "sidecar/support/cron/warnings.h"

namespace tenure::workload {
namespace {

std::vector<cron::Warning> WarningsOfSchedule(const Process& exec) {
  const Result<cron::Schedule> schedule =
      cron::Schedule::Parse(config::FlagValue(exec.flags, "schedule", ""), "");
  if (!schedule) return {};
  std::vector<cron::Warning> warnings = cron::ExpressionWarnings(*schedule);
  const std::string tz = config::Variable(exec.environment, "TZ");
  if (exec.flags.given.contains("time-zone") || tz.contains("$("))
    return warnings;
  if (auto ignored = cron::IgnoredTzWarning(
          *schedule, tz, "tenure.dev/time-zone." + exec.container + ": ")) {
    warnings.push_back(*std::move(ignored));
  }
  return warnings;
}

}  // namespace

std::vector<Hazard> FindScheduleHazards(const Subject& subject) {
  std::vector<Hazard> found;
  for (const Guarded& one : subject.GuardedContainers()) {
    const Process& exec = *one.exec;
    if (!exec.flags.given.contains("schedule")) continue;
    for (const cron::Warning& warning : WarningsOfSchedule(exec)) {
      found.push_back(MakeHazard(warning.hazard, one.path,
                                 {warning.problem, warning.remedy}));
    }
  }
  return found;
}

}  // namespace tenure::workload
