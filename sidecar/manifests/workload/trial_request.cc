#include "sidecar/manifests/workload/trial_request.h"

#include <algorithm>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "sidecar/config/flag_rules.h"
#include "sidecar/config/verb_flags.h"
#include "sidecar/manifests/workload/annotations.h"
#include "sidecar/manifests/workload/kinds.h"
#include "sidecar/manifests/workload/pod_fields.h"
#include "sidecar/support/base/duration_text.h"
#include "sidecar/support/base/text.h"
#include "sidecar/support/base/trial_variable.h"

namespace tenure::workload {
namespace {

// A guarded container that keeps running.
struct LongRunning {
  const Node* container;
  const Process* exec;
};

std::vector<LongRunning> LongRunningOf(const Node& pod,
                                       const PodRequest& request) {
  std::vector<LongRunning> running;
  if (RunsToCompletion(pod)) return running;
  for (const Process& exec : request.processes) {
    if (!exec.exec) continue;
    const Node* init = Named(Items(pod, "spec.initContainers"), exec.container);
    if (init != nullptr && !IsNativeSidecar(*init)) continue;
    const Node* regular = Named(Items(pod, "spec.containers"), exec.container);
    running.push_back({init != nullptr ? init : regular, &exec});
  }
  return running;
}

// A probe that an earlier pass has wrapped passes on a standby. That of a shard
// worker is always wrapped, because a rollout needs ready pods without a shard.
bool ProbeRoutesRequests(const LongRunning& one) {
  return !one.exec->flags.given.contains("shards") &&
         Has(*one.container, "readinessProbe") &&
         std::ranges::count(
             Items(*one.container, "readinessProbe.exec.command"),
             std::string_view("--for=readiness"), &Node::text) == 0;
}

// Whether the command runs for good under the sidecar's lease or shards.
bool CanBeTried(const Process& exec) {
  return !exec.IsDirect() && !config::FlagIsOn(exec.flags, "once") &&
         !exec.flags.given.contains("lock");
}

// Injection leaves such a wrapper as it is, so its command would not give way
// to a new revision.
bool IsWrappedWithoutTrial(const Node& pod, const Node& container) {
  return (RunsTenure(container, "command") ||
          (HasInstaller(pod) && !WordsBehindLauncher(container).empty())) &&
         Named(Items(container, "env"), kTrialVariable) == nullptr;
}

// Why the pod can have no trials; null if it can.
const char* ObstacleToTrials(const Node& pod, std::string_view kind,
                             const PodRequest& request) {
  if (kind == "Rollout" || RunsToCompletion(pod) ||
      Has(pod, "metadata.labels.rollouts-pod-template-hash")) {
    return config::kTrialNeedsRevision;
  }
  if (request.exec.empty() || !request.wrap_probes ||
      AnnotationOf(pod, "tenure.dev/standby") == "unready") {
    return config::kTrialNeedsWrapper;
  }
  const std::string slots =
      config::FlagValue(request.processes.front().flags, "slots", "0");
  if (ReadNumber<int>(slots) != 0 ||
      AnnotationOf(pod, "tenure.dev/lease").contains(',')) {
    return config::kTrialNeedsOneLease;
  }
  return nullptr;
}

}  // namespace

Result<void> ReadRollout(const Node& pod, std::string_view kind,
                         PodRequest* request) {
  const config::ParsedFlags& flags = request->processes.front().flags;
  const bool off = ParseDuration(config::FlagValue(flags, "trial-timeout",
                                                   "")) == Duration{0};
  const bool asked = flags.given.contains("trial-timeout") && !off;
  const char* const obstacle = ObstacleToTrials(pod, kind, *request);
  if (asked && obstacle != nullptr) {
    return AnnotationError("flags",
                           std::string("--trial-timeout: ") + obstacle);
  }
  const std::vector<LongRunning> running = LongRunningOf(pod, *request);
  if (request->wrap_probes && !request->exec.empty() &&
      !request->annotations.contains("standby")) {
    // Every replica of a scheduled job is idle between firings.
    request->standby_ready =
        asked || config::FlagIsOn(flags, "label-pod") ||
        request->OnlySchedules() ||
        (!running.empty() &&
         std::ranges::none_of(running, ProbeRoutesRequests));
  }
  if (off || obstacle != nullptr || !request->standby_ready) return {};
  std::set<std::string> tried;
  for (const auto& [container, exec] : running) {
    if (!asked && !CanBeTried(*exec)) continue;
    if (!asked && IsWrappedWithoutTrial(pod, *container)) return {};
    tried.insert(exec->container);
  }
  request->on_trial = std::move(tried);
  request->trial = asked || !request->on_trial.empty();
  return {};
}

}  // namespace tenure::workload
