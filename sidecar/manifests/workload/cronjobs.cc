#include "sidecar/manifests/workload/cronjobs.h"

#include <algorithm>
#include <chrono>
#include <utility>

#include "sidecar/manifests/workload/standbys.h"

namespace tenure::workload {
namespace {

// Each schedule in turn skips ahead to the other's next firing.
bool FireTogether(const cron::Schedule& one, const cron::Schedule& other) {
  WallTime time{std::chrono::sys_days(std::chrono::year(2030) / 1 / 1)
                    .time_since_epoch()};
  for (int step = 0; step < 100; ++step) {
    const auto first = one.Next(time);
    const auto second = other.Next(time);
    if (!first || !second) return false;
    if (first == second) return true;
    time = std::max(*first, *second);
    time.since_epoch -= std::chrono::seconds(1);
  }
  return false;
}

}  // namespace

bool CronJobWork::LosesWorkTo(const CronJobWork& other) const {
  return asks && programs != other.programs &&
         FireTogether(schedule, other.schedule);
}

std::optional<CronJobWork> CronJobWorkOf(const Subject& subject) {
  const Process* sidecar = subject.Sidecar();
  if (subject.kind != "CronJob" || sidecar == nullptr) return std::nullopt;
  auto schedule = cron::Schedule::Parse(subject.object.TextAt("spec.schedule"),
                                        subject.object.TextAt("spec.timeZone"));
  if (!schedule) return std::nullopt;
  Claim claim = ClaimOf(subject, *sidecar);
  CronJobWork work{.asks = subject.IsAskingJob(),
                   .name_space = std::move(claim.name_space),
                   .leases = std::move(claim.leases),
                   .schedule = *std::move(schedule),
                   .programs = {}};
  for (const yaml::Node& container : Items(subject.pod, "spec.containers")) {
    Program& program =
        work.programs.emplace_back(ConfiguredProgramOf(container));
    for (const yaml::Node& source : Items(container, "envFrom")) {
      program.emplace_back(source.TextAt("configMapRef.name"));
      program.emplace_back(source.TextAt("secretRef.name"));
    }
  }
  return work;
}

}  // namespace tenure::workload
