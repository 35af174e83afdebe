#include "sidecar/manifests/workload/subject.h"

#include <algorithm>
#include <cstddef>
#include <limits>

#include "sidecar/config/verb_flags.h"
#include "sidecar/manifests/workload/kinds.h"
#include "sidecar/manifests/workload/pod_fields.h"

namespace tenure::workload {

std::int64_t CountAt(const Node& node, std::string_view path,
                     std::int64_t fallback) {
  const Node* value = node.At(path);
  if (value == nullptr) return fallback;
  return std::clamp<std::int64_t>(value->Integer().value_or(fallback), 0,
                                  std::numeric_limits<std::int32_t>::max());
}

std::vector<Guarded> Subject::GuardedContainers() const {
  std::vector<Guarded> all;
  for (const auto& [container, path] : ContainersOf(pod)) {
    const auto exec = std::ranges::find(processes, container->TextAt("name"),
                                        &Process::container);
    if (exec == processes.end() || !exec->exec) continue;
    all.push_back({container, &*exec, path, path.starts_with("spec.init")});
  }
  return all;
}

std::vector<Guarded> Subject::Leaders() const {
  std::vector<Guarded> all = GuardedContainers();
  std::erase_if(all, [](const Guarded& one) {
    const config::ParsedFlags& flags = one.exec->flags;
    return (one.init && !IsNativeSidecar(*one.container)) ||
           flags.given.contains("shards") || flags.given.contains("schedule") ||
           config::FlagValue(flags, "lock", "").contains("$(");
  });
  return all;
}

const Process* Subject::Sidecar() const {
  const auto found = std::ranges::find(processes, false, &Process::exec);
  return found == processes.end() ? nullptr : &*found;
}

std::string Subject::FieldPrefix() const {
  return template_path.empty() ? "" : std::string(template_path) + ".";
}

const Node& Subject::Spec() const {
  const std::size_t dot = template_path.rfind('.');
  const Node* spec = dot == std::string_view::npos
                         ? nullptr
                         : object.At(template_path.substr(0, dot));
  return spec != nullptr ? *spec : object;
}

// Only a container that uses the control socket needs the installer.
bool Subject::IsAskingJob() const {
  return MakesJobPods(kind, pod) && Sidecar() != nullptr &&
         !HasInstaller(pod) && GuardedContainers().empty();
}

bool Subject::IsJobWithSeveralPods() const {
  return std::max(CountAt(Spec(), "parallelism", 1),
                  CountAt(Spec(), "completions", 1)) > 1;
}

bool Subject::HasRevisions() const {
  return kind == "Deployment" || kind == "StatefulSet" || kind == "DaemonSet";
}

std::int64_t Subject::Replicas() const {
  return kind == "DaemonSet"
             ? CountAt(object, "status.desiredNumberScheduled", 2)
             : scaled_to.value_or(CountAt(object, "spec.replicas", 1));
}

std::int64_t Subject::ReadyPods() const {
  return CountAt(object, "status.readyReplicas",
                 CountAt(object, "status.numberReady", 0));
}

bool Subject::IsSeenRunning() const {
  if (kind == "Pod") {
    const auto statuses = Items(object, "status.containerStatuses");
    return !statuses.empty() &&
           std::ranges::all_of(statuses, [](const Node& status) {
             return Has(status, "state.running");
           });
  }
  const std::int64_t updated =
      CountAt(object, "status.updatedReplicas",
              CountAt(object, "status.updatedNumberScheduled", 0));
  return ReadyPods() > 0 &&
         updated >= CountAt(object, "status.replicas", Replicas());
}

}  // namespace tenure::workload
