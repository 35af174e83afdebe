#include "sidecar/workload/schedules.h"

#include <algorithm>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "sidecar/base/error.h"
#include "sidecar/config/load_settings.h"
#include "sidecar/config/verb_flags.h"
#include "sidecar/cron/schedule.h"
#include "sidecar/cron/warnings.h"
#include "sidecar/workload/hazard.h"
#include "sidecar/workload/needs.h"
#include "sidecar/workload/process.h"
#include "sidecar/workload/subject.h"
#include "sidecar/yaml/node.h"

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

// The words after the flags of `tenure exec`, and the image.
std::vector<std::string> ScheduledCommand(const yaml::Node& container) {
  std::vector<std::string> words;
  for (const char* field : {"command", "args"}) {
    for (const yaml::Node& word : Items(container, field))
      words.push_back(word.text);
  }
  words.erase(words.begin(), std::ranges::find(words, "--"));
  words.emplace_back(container.TextAt("image"));
  return words;
}

}  // namespace

std::vector<Hazard> FindScheduleHazards(const Subject& subject) {
  std::vector<Hazard> found;
  std::map<std::pair<std::string, std::string>, const yaml::Node*> first_of_key;
  for (const Guarded& one : subject.GuardedContainers()) {
    const Process& exec = *one.exec;
    if (!exec.flags.given.contains("schedule")) continue;
    for (const cron::Warning& warning : WarningsOfSchedule(exec)) {
      found.push_back(MakeHazard(warning.hazard, one.path,
                                 {warning.problem, warning.remedy}));
    }
    const std::string key = config::FlagValue(exec.flags, "lock", "");
    const Process* member = exec.IsDirect() ? &exec : subject.Sidecar();
    if (member == nullptr || key.contains("$(")) continue;
    const yaml::Node& first =
        *first_of_key.try_emplace({NeedsOf(*member).group, key}, one.container)
             .first->second;
    if (ScheduledCommand(first) != ScheduledCommand(*one.container)) {
      found.push_back(MakeHazard("shared-key", one.path,
                                 {first.TextAt("name"), exec.container, key}));
    }
  }
  return found;
}

}  // namespace tenure::workload
