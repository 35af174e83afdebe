#include "sidecar/manifests/workload/completions.h"

#include <algorithm>
#include <string>
#include <vector>

#include "sidecar/config/verb_flags.h"
#include "sidecar/manifests/workload/needs.h"
#include "sidecar/manifests/workload/pod_fields.h"

namespace tenure::workload {
namespace {

// The references, as $(NAME), that may differ between the pods of one Job.
std::vector<std::string> VaryingReferences(const Node& container,
                                           bool indexed) {
  std::vector<std::string> references;
  if (indexed) references.emplace_back("$(JOB_COMPLETION_INDEX)");
  for (const Node& entry : Items(container, "env")) {
    const std::string name(entry.TextAt("name"));
    if (name != "JOB_NAME" && name != "JOB_UID" &&
        (Has(entry, "valueFrom.fieldRef") ||
         entry.TextAt("value").contains("$("))) {
      references.push_back("$(" + name + ")");
    }
  }
  return references;
}

bool RunDiffersBetweenPods(const Process& exec, const Node& container,
                           bool indexed) {
  const bool has_id = exec.flags.given.contains("run-id") ||
                      exec.environment.contains("TENURE_RUN_ID");
  if (!has_id && indexed) return true;
  // Each key and each lease has its own record of runs.
  const std::string run =
      config::FlagValue(exec.flags, "run-id", "$(TENURE_RUN_ID)") +
      config::FlagValue(exec.flags, "lock", "") +
      config::FlagValue(exec.flags, "lease", "");
  return std::ranges::any_of(
      VaryingReferences(container, indexed),
      [&](const std::string& reference) { return run.contains(reference); });
}

bool CompletionsShareRunId(const Node& job, const Node& pod,
                           std::span<const Process> processes) {
  const Node* completions = job.At("completions");
  if (completions == nullptr || completions->Integer().value_or(1) <= 1) {
    return false;
  }
  const bool indexed = job.TextAt("completionMode") == "Indexed";
  for (const auto& [container, path] : ContainersOf(pod)) {
    for (const Process& process : processes) {
      if (process.container == container->TextAt("name") &&
          config::FlagIsOn(process.flags, "once") &&
          !config::FlagIsOn(process.flags, "rerun") &&
          !RunDiffersBetweenPods(process, *container, indexed)) {
        return true;
      }
    }
  }
  return false;
}

}  // namespace

std::optional<Hazard> FindSharedRunId(const Node& object,
                                      std::string_view template_path,
                                      std::span<const Process> processes) {
  const Node* pod = object.At(template_path);
  if (pod == nullptr || !template_path.contains('.')) return std::nullopt;
  const std::string job(template_path.substr(0, template_path.rfind('.')));
  if (!CompletionsShareRunId(*object.At(job), *pod, processes)) {
    return std::nullopt;
  }
  return MakeHazard("shared-run-id", job + ".completions");
}

std::optional<Hazard> FindParallelAskingJob(const Subject& subject) {
  if (!subject.IsAskingJob() || NeedsOf(*subject.Sidecar()).uses_group) {
    return std::nullopt;
  }
  // Nothing orders the old pod's preStop hook before the new pod's query.
  if (subject.object.TextAt("spec.concurrencyPolicy") == "Replace") {
    return MakeHazard(
        "parallel-job", "spec.concurrencyPolicy",
        {"a new one can skip its work for the pod that it replaces",
         "set concurrencyPolicy: Forbid, and end a hung Job with "
         "activeDeadlineSeconds; or name the container in tenure.dev/exec"});
  }
  if (!subject.IsJobWithSeveralPods()) return std::nullopt;
  const std::string_view path = subject.template_path;
  const bool completions = CountAt(subject.Spec(), "completions", 1) > 1;
  return MakeHazard(
      "parallel-job",
      std::string(path.substr(0, path.rfind('.') + 1)) +
          (completions ? "completions" : "parallelism"),
      {"each gets it in turn and repeats the work",
       "set parallelism and completions to 1; if each pod has work of its "
       "own, name the container in tenure.dev/exec"});
}

}  // namespace tenure::workload
