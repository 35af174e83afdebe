#include "sidecar/manifests/workload/run_ids.h"

#include <cstddef>
#include <map>
#include <string>
#include <string_view>

#include "sidecar/config/verb_flags.h"
#include "sidecar/manifests/workload/pod_fields.h"

namespace tenure::workload {
namespace {

// What the kubelet's expansion of $(NAME) makes of a text.
struct Expansion {
  bool may_vary = false;
  std::string undefined;  // a reference that stays in the text
};

// A container's variables. Each value can refer only to earlier ones.
class Variables {
 public:
  explicit Variables(const Node& container)
      : has_env_from_(!Items(container, "envFrom").empty()) {
    for (const Node& entry : Items(container, "env")) {
      Expansion value = Expand(entry.TextAt("value"));
      value.may_vary |=
          Has(entry, "valueFrom") &&
          entry.TextAt("valueFrom.fieldRef.fieldPath") != "metadata.namespace";
      known_[std::string(entry.TextAt("name"))] = value;
    }
  }

  Expansion Expand(std::string_view text) const {
    Expansion all;
    for (std::size_t at = text.find("$("); at != std::string_view::npos;
         at = text.find("$(")) {
      const std::size_t end = text.find(')', at);
      if (end == std::string_view::npos) break;
      const Expansion one =
          ValueOf(std::string(text.substr(at + 2, end - at - 2)));
      all.may_vary |= one.may_vary;
      if (all.undefined.empty()) all.undefined = one.undefined;
      text.remove_prefix(end + 1);
    }
    return all;
  }

 private:
  Expansion ValueOf(const std::string& name) const {
    if (const auto found = known_.find(name); found != known_.end()) {
      return found->second;
    }
    // Kubernetes adds the index, and variables for Services.
    if (has_env_from_ || name == "JOB_COMPLETION_INDEX" ||
        name.ends_with("_SERVICE_HOST") || name.contains("_PORT")) {
      return {true, ""};
    }
    return {false, "$(" + name.substr(0, 80) + ")"};
  }

  const bool has_env_from_;
  std::map<std::string, Expansion> known_;
};

// The id before expansion; "" if the manifest has none.
std::string RunIdOf(const Process& exec) {
  const char* const fallback =
      exec.environment.contains("TENURE_RUN_ID") ? "$(TENURE_RUN_ID)" : "";
  return config::FlagValue(exec.flags, "run-id", fallback);
}

}  // namespace

std::vector<Hazard> FindRunIdHazards(const Subject& subject) {
  std::vector<Hazard> found;
  for (const Guarded& guarded : subject.GuardedContainers()) {
    const Process& exec = *guarded.exec;
    const std::string id = RunIdOf(exec);
    if (id.empty()) continue;
    const Variables variables(*guarded.container);
    const Expansion expanded = variables.Expand(id);
    // Each key and each lease has its own record of runs.
    const bool constant =
        !variables
             .Expand(id + config::FlagValue(exec.flags, "lock", "") +
                     config::FlagValue(exec.flags, "lease", ""))
             .may_vary;
    const bool rerun = config::FlagIsOn(exec.flags, "rerun");
    if (!rerun && !exec.flags.given.contains("once")) {
      if (!exec.flags.given.contains("run-id")) continue;
      // Replicas may run a daemon, whose id is only a name.
      found.push_back(
          MakeHazard("run-id-without-once", guarded.path, {exec.container})
              .NoteUnless(constant && subject.IsJobWithSeveralPods()));
    } else if (!rerun && !config::FlagIsOn(exec.flags, "once")) {
      continue;
    } else if (!expanded.undefined.empty()) {
      // A webhook may define it.
      found.push_back(MakeHazard("undefined-variable", guarded.path + ".env",
                                 {exec.container, expanded.undefined})
                          .NoteUnless(!subject.IsSeenRunning()));
    } else if (constant && !rerun && subject.kind == "CronJob") {
      // A suspended CronJob often serves as the template of a single Job.
      found.push_back(
          MakeHazard("constant-run-id", guarded.path, {exec.container})
              .NoteUnless(!IsTrue(subject.object, "spec.suspend")));
    }
  }
  return found;
}

}  // namespace tenure::workload
