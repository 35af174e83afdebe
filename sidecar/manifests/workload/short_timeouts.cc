#include "sidecar/manifests/workload/short_timeouts.h"

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <optional>
#include <string>
#include <utility>

#include "sidecar/config/exec_settings.h"
#include "sidecar/config/host_facts.h"
#include "sidecar/config/sidecar_setup.h"
#include "sidecar/core/authority/renewal_schedule.h"
#include "sidecar/manifests/workload/pod_fields.h"
#include "sidecar/support/base/duration_text.h"

namespace tenure::workload {
namespace {

// As many pods fail with the default timings and --timeout=0.
constexpr std::int64_t kUsualFailures = 2;

std::optional<Duration> TimeoutOf(const Process& exec) {
  const auto settings = config::ReadExecSettings(
      exec.flags, exec.environment, {}, config::ValueSource::kManifest);
  if (!settings || settings->disabled) return std::nullopt;
  // A try at a lock waits for the whole proof.
  if (settings->UsesGroup() && settings->timeout == Duration{0}) {
    return std::nullopt;
  }
  return settings->timeout;
}

std::optional<Hazard> JudgeTimeout(const Process& exec, const Process& sidecar,
                                   const std::string& path) {
  const std::optional<Duration> timeout = TimeoutOf(exec);
  const auto timings = timeout ? TimingsOf(sidecar) : std::nullopt;
  if (!timings) return std::nullopt;
  const Duration wait = TakeOverWait(timings->times.lease_duration_seconds,
                                     timings->times.drift_ppm);
  const Duration each = std::max(*timeout, timings->least_observation);
  const std::string enough =
      TimeText(std::chrono::ceil<std::chrono::seconds>(wait));
  if (each == Duration{0}) {
    return MakeHazard("no-recovery", path, {exec.container, enough});
  }
  const std::int64_t failures = (wait - *timeout + each - Duration{1}) / each;
  if (failures <= kUsualFailures) return std::nullopt;
  return MakeHazard("slow-recovery", path,
                    {exec.container, enough, std::to_string(failures)});
}

}  // namespace

std::optional<AuthorityOptions> TimingsOf(const Process& sidecar) {
  const VisibleSettings visible = ReadVisibleSettings(sidecar);
  if (visible.from_file || sidecar.has_env_from) return std::nullopt;
  config::HostFacts host;
  host.in_pod = true;
  host.revision = "any";
  const auto setup = config::MakeSetup(visible.loaded, host);
  if (!setup) return std::nullopt;
  return setup->authority;
}

std::vector<Hazard> FindShortTimeouts(std::span<const Process> processes,
                                      const yaml::Node& pod) {
  // In any other pod, the sidecar outlives the command's restarts.
  const bool pod_ends = pod.TextAt("spec.restartPolicy") == "Never";
  const auto shared = std::ranges::find(processes, false, &Process::exec);
  std::vector<Hazard> found;
  for (const auto& [container, path] : ContainersOf(pod)) {
    const auto exec = std::ranges::find(processes, container->TextAt("name"),
                                        &Process::container);
    if (exec == processes.end() || !exec->exec) continue;
    if (!exec->IsDirect() && (!pod_ends || shared == processes.end())) continue;
    if (auto hazard =
            JudgeTimeout(*exec, exec->IsDirect() ? *exec : *shared, path)) {
      found.push_back(*std::move(hazard));
    }
  }
  return found;
}

}  // namespace tenure::workload
