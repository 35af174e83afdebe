#include "tests/sim/rollout/stage.h"

#include <algorithm>

#include "sidecar/authority/policy/trial_times.h"
#include "sidecar/authority/renewal_schedule.h"

namespace tenure::sim::rollout {

LeaseTimes Manifest::Times() const {
  return *(ride_out ? TimesForRideOut(1min, 5s, 2s, LeaseTimes{}.drift_ppm)
                    : TimesForPreset("default"));
}

Duration Manifest::StartLimit() const {
  if (probes == Probes::kStartupAndReadiness) return kStartupProbeAllows;
  return checked() ? kDefaultTrialTimeout : 0s;
}

Duration Manifest::Timeout() const {
  if (stated_timeout > 0s) return stated_timeout;
  return checked() ? StartLimit() : kDefaultTrialTimeout;
}

Duration Manifest::MinReady() const {
  return std::max<Duration>(stated_min_ready,
                            checked() || label_pod ? 20s : 0s);
}

std::string Manifest::Text() const {
  const char* const probe_names[] = {"no probes", "a readiness probe",
                                     "startup and readiness probes"};
  return std::string(stateful_set ? "StatefulSet" : "Deployment") + " of " +
         std::to_string(replicas) + ", " +
         probe_names[static_cast<int>(probes)] + ", minReadySeconds " +
         Seconds(MinReady()) + ", timeout " + Seconds(Timeout()) +
         (label_pod ? ", --label-pod" : "") +
         (ride_out ? ", --ride-out=1m" : "") +
         (waits_for_dependency ? "; waits" : "; exits") +
         " without its dependency" + (keeps_dependency ? "" : " at its start");
}

std::string Release::Text() const {
  const char* const names[] = {"good",
                               "exits with 0",
                               "crashes once",
                               "crashes",
                               "crashes in its proof",
                               "crashes late",
                               "never ready",
                               "no image"};
  return names[static_cast<int>(code)] +
         (", starts in " + Seconds(ready_after)) +
         (lives == Duration::max() ? "" : ", lives " + Seconds(lives)) +
         (breaks_old_code ? ", breaks the old code" : "");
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
