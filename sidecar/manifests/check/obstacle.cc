#include "sidecar/manifests/check/obstacle.h"

#include <algorithm>
#include <cstdint>

#include "sidecar/manifests/workload/kinds.h"
#include "sidecar/support/base/exit_code.h"
#include "sidecar/support/yaml/node.h"

namespace tenure::check {
namespace {

constexpr std::int64_t kCrashLoopRestarts = 3;

// Whether it has guarded commands, and all their containers are in `state`.
bool CommandsAre(const workload::Subject& pod, const std::string& state) {
  bool any = false;
  for (const workload::Guarded& one : pod.GuardedContainers()) {
    if (one.init) continue;
    const yaml::Node* status = Named(
        Items(pod.object, "status.containerStatuses"), one.exec->container);
    if (status == nullptr || !Has(*status, "state." + state)) return false;
    any = true;
  }
  return any;
}

std::optional<Obstacle> ObstacleOfContainer(const workload::Subject& pod,
                                            const yaml::Node& status) {
  const std::string name(status.TextAt("name"));
  const std::string reason(status.TextAt("state.waiting.reason"));
  // The kubelet retries these for ever, and a Job counts no failure.
  if (reason.contains("Image") || reason.starts_with("CreateContainer")) {
    return Obstacle{"the container " + name + " is in " + reason,
                    kSettlingTime};
  }
  const std::int64_t code = workload::CountAt(
      status, "state.terminated.exitCode",
      workload::CountAt(status, "lastState.terminated.exitCode", kExitOk));
  // A command may end on purpose, and `exec` may give up to wait again.
  if (Has(status, "state.running") || code == kExitOk ||
      code == kExitNotInTime ||
      workload::CountAt(status, "restartCount", 0) < kCrashLoopRestarts) {
    return std::nullopt;
  }
  // Each restart may make the pod ready for a moment, so time says nothing.
  return Obstacle{"the container " + name +
                      " is in a crash loop, with exit code " +
                      std::to_string(code),
                  Duration{0}, !CommandsAre(pod, "running"), name};
}

}  // namespace

std::optional<Obstacle> FindObstacle(const workload::Subject& pod) {
  // A queue such as Kueue holds it back on purpose.
  if (!Items(pod.object, "spec.schedulingGates").empty()) return std::nullopt;
  for (const yaml::Node& one : Items(pod.object, "status.conditions")) {
    if (one.TextAt("reason") != "Unschedulable") continue;
    return Obstacle{
        "it is unschedulable: " + std::string(one.TextAt("message")),
        kProgressDeadline};
  }
  bool started = false;
  for (const char* list :
       {"status.initContainerStatuses", "status.containerStatuses"}) {
    for (const yaml::Node& status : Items(pod.object, list)) {
      if (auto found = ObstacleOfContainer(pod, status)) return found;
      started |=
          !Has(status, "state.waiting") || Has(status, "lastState.terminated");
    }
  }
  const auto statuses = Items(pod.object, "status.containerStatuses");
  if (!started && !statuses.empty()) {
    return Obstacle{"no container has started", kProgressDeadline};
  }
  const auto running = std::ranges::find_if(
      statuses,
      [](const yaml::Node& one) { return Has(one, "state.running"); });
  if (running == statuses.end() || !workload::MakesJobPods(pod.kind, pod.pod) ||
      !CommandsAre(pod, "terminated")) {
    return std::nullopt;
  }
  // It may be a proxy that never ends, or have work of its own.
  return Obstacle{"its command has ended, but the container " +
                      std::string(running->TextAt("name")) +
                      " keeps the Job running",
                  kProgressDeadline, false};
}

}  // namespace tenure::check
