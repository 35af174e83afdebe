#include "sidecar/manifests/workload/side_effects.h"

#include <algorithm>
#include <initializer_list>
#include <string>
#include <string_view>

#include "sidecar/manifests/workload/pod_fields.h"

namespace tenure::workload {
namespace {

const Node* MountAt(const Node& container, const std::string& path) {
  for (const Node& mount : Items(container, "volumeMounts")) {
    const std::string_view there = mount.TextAt("mountPath");
    if (there == path || there == path + "/") return &mount;
  }
  return nullptr;
}

void AddMountHazards(const Subject& subject, std::vector<Hazard>* found) {
  for (const auto& [container, path] : ContainersOf(subject.pod)) {
    const auto mounts = Items(*container, "volumeMounts");
    if (Named(mounts, "tenure-status") == nullptr) continue;
    const std::string_view name = container->TextAt("name");
    // Whether /var/run is a link depends on the image.
    const bool doubtful = subject.IsSeenRunning();
    for (const char* folder : {"/run", "/var/run"}) {
      const Node* mount = MountAt(*container, folder);
      if (mount == nullptr || !IsTrue(*mount, "readOnly")) continue;
      found->push_back(
          MakeHazard("read-only-run", path + ".volumeMounts", {name, folder})
              .NoteUnless(!doubtful));
    }
  }
}

bool IsGuaranteed(const Node& container) {
  return std::ranges::all_of(
      std::initializer_list<std::string>{"cpu", "memory"},
      [&](const std::string& resource) {
        const Node* limit = container.At("resources.limits." + resource);
        const Node* request = container.At("resources.requests." + resource);
        return limit != nullptr &&
               (request == nullptr || request->text == limit->text);
      });
}

bool LosesGuarantee(const Node& pod) {
  bool lost = false;
  for (const auto& [container, path] : ContainersOf(pod)) {
    if (IsGuaranteed(*container)) continue;
    if (!HasReservedName(*container)) return false;
    lost = true;
  }
  return lost && !Has(pod, "spec.resources");
}

// Whether the sidecar's port is the first that two pods cannot share.
bool TakesFirstHostPort(const Subject& subject) {
  const Node* surge = subject.object.At("spec.strategy.rollingUpdate.maxSurge");
  return subject.kind == "Deployment" && subject.Sidecar() != nullptr &&
         IsTrue(subject.pod, "spec.hostNetwork") &&
         subject.object.TextAt("spec.strategy.type") != "Recreate" &&
         (surge == nullptr || !surge->text.starts_with('0')) &&
         std::ranges::none_of(
             Items(subject.pod, "spec.containers"),
             [](const Node& one) { return Has(one, "ports"); });
}

}  // namespace

std::vector<Node> MissingMountsBelowVarRun(const Node& container) {
  std::vector<Node> missing;
  const Node* own = MountAt(container, "/var/run");
  if (own == nullptr || IsTrue(*own, "readOnly")) return missing;
  for (const char* name : {"tenure-status", "tenure-control", "tenure-probe"}) {
    const Node* ours = Named(Items(container, "volumeMounts"), name);
    if (ours == nullptr || !ours->TextAt("mountPath").starts_with("/run/")) {
      continue;
    }
    const std::string path = "/var" + std::string(ours->TextAt("mountPath"));
    if (MountAt(container, path) != nullptr) continue;
    missing.push_back(*ours);
    missing.back().Set("mountPath", Node::String(path));
  }
  return missing;
}

std::vector<Hazard> FindSideEffects(const Subject& subject) {
  std::vector<Hazard> found;
  AddMountHazards(subject, &found);
  const Node* sidecar =
      Named(Items(subject.pod, "spec.initContainers"), "tenure");
  if (sidecar != nullptr && IsTrue(*sidecar, "securityContext.runAsNonRoot") &&
      !Has(*sidecar, "securityContext.runAsUser") &&
      CountAt(subject.pod, "spec.securityContext.runAsUser", 1) == 0) {
    found.push_back(
        MakeHazard("root-sidecar", "spec.securityContext.runAsUser"));
  }
  if (LosesGuarantee(subject.pod)) {
    found.push_back(MakeHazard("burstable", "spec.containers"));
  }
  if (TakesFirstHostPort(subject)) {
    found.push_back(MakeHazard("host-port", "spec.hostNetwork"));
  }
  return found;
}

}  // namespace tenure::workload
