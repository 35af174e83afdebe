#include "sidecar/manifests/workload/unguarded_work.h"

#include <string_view>

#include "sidecar/config/flag_parser.h"
#include "sidecar/manifests/workload/pod_fields.h"
#include "sidecar/support/base/text.h"

namespace tenure::workload {
namespace {

constexpr char kDefaultKey[] = "kubectl.kubernetes.io/default-container";

void AddWorkOfContainer(const Node& container, const Process& exec,
                        const std::string& path, std::vector<Hazard>* found) {
  const std::string name = OneLine(exec.container, 80);
  const std::string disabled =
      config::Variable(exec.environment, "TENURE_DISABLED");
  const bool certain = config::ReadSwitchVariable(disabled).value_or(false);
  if (certain || disabled.contains("$(")) {
    found->push_back(MakeHazard("disabled", path + ".env",
                                {name, certain ? "runs" : "may run"}));
    if (!certain) found->back().severity = Severity::kWarning;
  }
  if (Has(container, "lifecycle.postStart") &&
      !Has(container, "lifecycle.postStart.sleep")) {
    found->push_back(
        MakeHazard("post-start-hook", path + ".lifecycle.postStart", {name}));
  }
}

}  // namespace

const Node& DefaultContainer(const Node& pod) {
  const std::span<const Node> containers = Items(pod, "spec.containers");
  const Node* named = Named(containers, AnnotationOf(pod, kDefaultKey));
  return named != nullptr ? *named : containers.front();
}

std::string GuessedContainer(const Node& pod) {
  const std::span<const Node> containers = Items(pod, "spec.containers");
  const std::string_view exec = AnnotationOf(pod, "tenure.dev/exec");
  if (containers.size() < 2) return "";
  if (exec == AnnotationOf(pod, kGuessAnnotation)) return std::string(exec);
  // The releases and injectors agree only if the default is also the first.
  if (exec != "true" ||
      AnnotationOf(pod, kDefaultKey) == containers.front().TextAt("name")) {
    return "";
  }
  return std::string(DefaultContainer(pod).TextAt("name"));
}

std::vector<Hazard> FindUnguardedWork(const Node& pod,
                                      std::span<const Process> processes) {
  std::vector<Hazard> found;
  if (const std::string guess = GuessedContainer(pod); !guess.empty()) {
    const std::span<const Node> containers = Items(pod, "spec.containers");
    const Node& other =
        containers[containers[0].TextAt("name") == guess ? 1 : 0];
    found.push_back(MakeHazard("guessed-container",
                               "metadata.annotations[tenure.dev/exec]",
                               {guess, other.TextAt("name")}));
  }
  for (const auto& [container, path] : ContainersOf(pod)) {
    for (const Process& process : processes) {
      if (!process.exec || container->TextAt("name") != process.container) {
        continue;
      }
      AddWorkOfContainer(*container, process, path, &found);
    }
  }
  return found;
}

}  // namespace tenure::workload
