#include "sidecar/manifests/inject/gate.h"

#include <algorithm>
#include <vector>

#include "sidecar/manifests/inject/marker.h"
#include "sidecar/manifests/workload/neighbors.h"
#include "sidecar/manifests/workload/pod_fields.h"
#include "sidecar/manifests/workload/process.h"

namespace tenure::inject {

bool ReliesOnInjection(const Object& object, const Node& input,
                       const workload::Subject& subject) {
  const Node& pod = *input.At(subject.template_path);
  const auto by_flag = [&](const char* name) {
    return std::ranges::count(object.annotations, name,
                              &workload::Annotation::name) > 0;
  };
  const auto in_input = [&](const std::string& name) {
    return !workload::AnnotationOf(pod, workload::kAnnotationPrefix + name)
                .empty();
  };
  if (by_flag("exec") ||
      ((by_flag("lease") || by_flag("group")) && !in_input("lease") &&
       !in_input("group") && !in_input("exec"))) {
    return false;
  }
  const std::vector<workload::Process> present = workload::ReadProcesses(pod);
  const std::vector<workload::Guarded> guarded = subject.GuardedContainers();
  return present.empty() ||
         std::ranges::any_of(guarded, [&](const workload::Guarded& one) {
           return std::ranges::count(present, one.exec->container,
                                     &workload::Process::container) == 0;
         });
}

bool HasHelmLabels(const Node& object) {
  workload::Labels labels = workload::LabelsAt(object, "metadata.labels");
  return labels["app.kubernetes.io/managed-by"] == "Helm" ||
         labels["heritage"] == "Helm";
}

std::optional<workload::Hazard> FindMissingGate(const Node& input,
                                                const Node& pod) {
  if (HasHelmLabels(input)) {
    return workload::MakeHazard(
        "missing-gate", "spec",
        {"Helm deletes its Role, which stops the guarded pods",
         std::string("add to the chart, or to a value such as extraObjects, "
                     "the document ") +
             kMarkerDocument});
  }
  if (workload::HasGate(*pod.Find("spec"))) return std::nullopt;
  return workload::MakeHazard(
      "missing-gate", "spec",
      {"its pods run without Tenure",
       std::string("add schedulingGates: [{name: ") + workload::kGate +
           "}] to the pod's spec, or to a Helm chart the document " +
           kMarkerDocument});
}

workload::Hazard MissingSelector(const std::string& service) {
  return workload::MakeHazard(
      "missing-gate", "metadata.annotations",
      {"the Service " + service + " sends requests to the standbys",
       "add tenure.dev/role: holder to the Service's selector"});
}

}  // namespace tenure::inject
