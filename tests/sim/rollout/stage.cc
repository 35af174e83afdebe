#include "tests/sim/rollout/stage.h"

#include <algorithm>

#include "sidecar/core/authority/renewal_schedule.h"

namespace tenure::sim::rollout {
namespace {

probe::ProbeCheck CheckNamed(const char* name, std::chrono::seconds period) {
  probe::ProbeCheck check;
  check.command = {name};
  check.period = period;
  return check;
}

}  // namespace

LeaseTimes Manifest::Times() const {
  return *(ride_out ? TimesForRideOut(1min, 5s, 2s, LeaseTimes{}.drift_ppm)
                    : TimesForPreset("default"));
}

std::optional<probe::ProbeCheck> Manifest::Startup() const {
  if (startup_allows == 0s) return std::nullopt;
  probe::ProbeCheck check = CheckNamed("startup", 5s);
  check.failures = static_cast<std::int32_t>(startup_allows / check.period);
  return check;
}

std::optional<probe::ProbeCheck> Manifest::Readiness() const {
  if (!readiness) return std::nullopt;
  return CheckNamed("readiness", 2s);
}

std::optional<probe::ProbeCheck> Manifest::Liveness() const {
  if (!liveness_delay) return std::nullopt;
  probe::ProbeCheck check = CheckNamed("liveness", 10s);
  check.delay = std::chrono::floor<std::chrono::seconds>(*liveness_delay);
  return check;
}

Duration Manifest::MinReady() const {
  return std::max<Duration>(stated_min_ready,
                            checked() || label_pod ? 20s : 0s);
}

std::string Manifest::Text() const {
  const char* const kinds[] = {"Deployment", "StatefulSet",
                               "Parallel StatefulSet", "DaemonSet"};
  const char* const hooks[] = {"", ", a hook that sleeps", ", a drain file"};
  return kinds[static_cast<int>(kind)] + (" of " + std::to_string(replicas)) +
         (Startup() ? ", startup probe for " + Seconds(startup_allows) : "") +
         (readiness ? ", readiness probe" : "") +
         (liveness_delay ? ", liveness probe after " + Seconds(*liveness_delay)
                         : "") +
         hooks[static_cast<int>(hook)] + ", minReadySeconds " +
         Seconds(MinReady()) + ", timeout " + Seconds(Timeout()) +
         (label_pod ? ", --label-pod" : "") +
         (ride_out ? ", --ride-out=1m" : "") +
         (waits_for_dependency ? "; waits" : "; exits") +
         " without its dependency" + (keeps_dependency ? "" : " at its start");
}

std::string Release::Text() const {
  const char* const names[] = {"good",
                               "exits with 0",
                               "busy",
                               "crashes once",
                               "needs a Secret",
                               "crashes",
                               "crashes in its proof",
                               "crashes late",
                               "never ready",
                               "never listens",
                               "no image"};
  return names[static_cast<int>(code)] +
         (", starts in " + Seconds(listens_after)) + ", warms up for " +
         Seconds(warms_up) +
         (secret_at > 0s ? ", which arrives at " + Seconds(secret_at) : "") +
         (lives == Duration::max() ? "" : ", lives " + Seconds(lives)) +
         (breaks_old_code ? ", breaks the old code" : "");
}

void Surroundings::RevertMigrations() {
  oldest_unbroken = 0;
  for (Release& one : releases) one.breaks_old_code = false;
}

std::string Seconds(Duration time) {
  const std::int64_t tenths = time / 100ms;
  return std::to_string(tenths / 10) + "." + std::to_string(tenths % 10) + " s";
}

std::string RevisionName(int revision) {
  return {static_cast<char>('a' + revision)};
}

void Stage::Log(const std::string& who, const std::string& what) {
  const auto padded = [](const std::string& text, std::size_t width) {
    return text + std::string(width - std::min(text.size(), width - 1), ' ');
  };
  timeline += padded(Seconds(now()), 10) + padded(who, 10) + what + "\n";
}

}  // namespace tenure::sim::rollout
