#include "sidecar/manifests/workload/start_check.h"

#include <algorithm>
#include <cstdint>
#include <string_view>
#include <utility>
#include <variant>

#include "sidecar/config/direct_setup.h"
#include "sidecar/config/exec_settings.h"
#include "sidecar/config/flag_rules.h"
#include "sidecar/config/host_facts.h"
#include "sidecar/config/sidecar_setup.h"
#include "sidecar/manifests/workload/kinds.h"
#include "sidecar/manifests/workload/needs.h"
#include "sidecar/manifests/workload/pod_fields.h"
#include "sidecar/support/base/text.h"

namespace tenure::workload {
namespace {

config::HostFacts HostOf(const yaml::Node& pod) {
  config::HostFacts host;
  host.in_pod = true;
  host.revision = "unknown";
  const yaml::Node* shared = pod.At("spec.hostNetwork");
  host.host_network = shared != nullptr && shared->Boolean().value_or(false)
                          ? config::HostNetwork::kYes
                          : config::HostNetwork::kNo;
  return host;
}

std::string ProbeProblem(const Process& sidecar,
                         const config::Settings& settings) {
  if (!sidecar.probed_port ||
      (settings.probe && settings.probe_port == *sidecar.probed_port)) {
    return "";
  }
  const std::string port = std::to_string(*sidecar.probed_port);
  return "the kubelet probes the sidecar on port " + port +
         ", which these flags do not open; " +
         (settings.probe ? "add --probe-port=" + port : "remove --no-probe");
}

// Of the sidecar, or of the one that a direct exec starts.
std::string SetupProblem(const Process& process, const yaml::Node& pod) {
  VisibleSettings visible = ReadVisibleSettings(process);
  config::LoadedSettings& loaded = visible.loaded;
  if (!loaded.problems.empty()) return loaded.problems.front();
  if (visible.from_file || process.has_env_from) return "";
  loaded.refused.insert(visible.unknown.begin(), visible.unknown.end());
  if (visible.unknown.contains("group")) loaded.settings.group = "unknown";
  if (!process.exec) {
    const auto setup = config::MakeSetup(loaded, HostOf(pod));
    if (!setup) return setup.error().front();
    if (visible.unknown.contains("probe") ||
        visible.unknown.contains("probe-port")) {
      return "";
    }
    return ProbeProblem(process, setup->settings);
  }
  // Each of several leases gets an exec of its own.
  if (loaded.settings.lease.size() > 1) loaded.settings.lease.resize(1);
  const auto setup = config::MakeDirectSetup(
      std::move(loaded), process.ExecUsesGroup(), "/tmp", HostOf(pod));
  return setup ? "" : setup.error().problems.front();
}

// The sidecar must have what `tenure exec` is going to ask it for.
std::string SubjectProblem(const config::Subject& subject,
                           const Needs& sidecar) {
  if (!sidecar.incomplete.empty()) return "";
  const auto* leases = std::get_if<config::Leases>(&subject);
  if (leases == nullptr) {
    if (sidecar.uses_group) return "";
    return "--lock and --shards need a group; add tenure.dev/group";
  }
  if (sidecar.leases.empty()) {
    return "the pod has a group and no lease, so say what the command holds: "
           "--lock=KEY or --shards=N";
  }
  for (const std::string& name : leases->names) {
    if (std::ranges::count(sidecar.leases, name) > 0) continue;
    return "--lease: the sidecar has no lease \"" + name + "\"; use one of " +
           Joined(sidecar.leases) + ", or add --direct";
  }
  return "";
}

// Whether the pod, or a Job, waits for the end of this container.
bool MustFinish(const Process& process, const yaml::Node& pod) {
  if (const yaml::Node* init =
          Named(Items(pod, "spec.initContainers"), process.container)) {
    return !IsNativeSidecar(*init);
  }
  return RunsToCompletion(pod);
}

// `sidecar` is null unless the pod has exactly one.
std::string ExecProblem(const Process& exec, const Process* sidecar,
                        const yaml::Node& pod) {
  config::Environment environment = exec.environment;
  if (exec.has_env_from) environment.emplace("TENURE_RUN_ID", "$(envFrom)");
  const Result<config::ExecSettings> settings = config::ReadExecSettings(
      exec.flags, environment, {}, config::ValueSource::kManifest);
  if (!settings) return settings.error().message;
  if (settings->disabled) return "";
  if (settings->job && MustFinish(exec, pod)) {
    return std::string("--schedule: ") + config::kScheduleNeverEnds;
  }
  if (settings->direct) return SetupProblem(exec, pod);
  if (sidecar == nullptr || sidecar->has_unread_words ||
      sidecar->has_env_from) {
    return "";
  }
  return SubjectProblem(settings->subject, NeedsOf(*sidecar));
}

// Null unless the pod has exactly one.
const Process* SidecarAmong(std::span<const Process> processes) {
  if (std::ranges::count(processes, false, &Process::exec) != 1) return nullptr;
  return &*std::ranges::find(processes, false, &Process::exec);
}

std::string ProblemOf(const Process& process, const Process* sidecar,
                      const yaml::Node& pod) {
  if (process.has_unread_words) return "";
  return process.exec ? ExecProblem(process, sidecar, pod)
                      : SetupProblem(process, pod);
}

// The process as it would be if its image set the variables that it may lack.
Process WithImageVariables(Process process) {
  const auto& given = process.flags.given;
  // An injected sidecar runs Tenure's image, which sets none.
  if (!process.exec && process.container == "tenure" &&
      (given.contains("lease") || given.contains("group"))) {
    return process;
  }
  const auto assume = [&](const char* variable) {
    process.environment.emplace(variable, "$(image)");
  };
  assume("TENURE_RUN_ID");
  if (!process.NeedsPermissions()) return process;
  assume(process.ExecUsesGroup() ? "TENURE_GROUP" : "TENURE_LEASE");
  if (given.contains("ride-out")) return process;  // which sets both timings
  assume("TENURE_LEASE_DURATION");
  assume("TENURE_RENEW_DEADLINE");
  return process;
}

bool DeclaresPort(const yaml::Node& container, std::int64_t port) {
  return std::ranges::any_of(
      Items(container, "ports"), [&](const yaml::Node& one) {
        const yaml::Node* number = one.Find("containerPort");
        const std::string_view protocol = one.TextAt("protocol");
        // A Service or a monitor may reach the sidecar by such a name.
        return number != nullptr && number->Integer() == port &&
               !one.TextAt("name").contains("tenure") &&
               (protocol.empty() || protocol == "TCP");
      });
}

}  // namespace

std::optional<StartProblem> FindStartProblem(std::span<const Process> processes,
                                             const yaml::Node& pod) {
  const Process* sidecar = SidecarAmong(processes);
  for (const Process& process : processes) {
    std::string message = ProblemOf(WithImageVariables(process), sidecar, pod);
    if (!message.empty()) return StartProblem{&process, std::move(message)};
  }
  return std::nullopt;
}

std::vector<Hazard> FindStartHazards(std::span<const Process> processes,
                                     const yaml::Node& pod) {
  const Process* sidecar = SidecarAmong(processes);
  std::vector<Hazard> found;
  for (const auto& [container, path] : ContainersOf(pod)) {
    const std::string name(container->TextAt("name"));
    if (sidecar != nullptr && sidecar->probed_port &&
        sidecar->container != name &&
        DeclaresPort(*container, *sidecar->probed_port)) {
      found.push_back(
          MakeHazard("port-conflict", path + ".ports",
                     {name, std::to_string(*sidecar->probed_port)}));
    }
    const auto process =
        std::ranges::find(processes, name, &Process::container);
    if (process == processes.end()) continue;
    const std::string problem = ProblemOf(*process, sidecar, pod);
    if (problem.empty() ||
        !ProblemOf(WithImageVariables(*process), sidecar, pod).empty()) {
      continue;
    }
    found.push_back(
        MakeHazard("image-variable", path + ".env", {name, problem}));
  }
  return found;
}

std::optional<StartProblem> FindOrderProblem(std::span<const Process> processes,
                                             const yaml::Node& pod) {
  const std::span<const yaml::Node> init = Items(pod, "spec.initContainers");
  for (const Process& process : processes) {
    const yaml::Node* own = Named(init, process.container);
    if (own == nullptr || !RunsTenure(*own, "command")) continue;
    for (const std::string name : {"tenure-install", "tenure"}) {
      const yaml::Node* needed = Named(init, name);
      if (needed == nullptr || needed <= own) continue;
      // A native sidecar does not hold up the containers behind it.
      if (name == "tenure" && (IsNativeSidecar(*own) || process.IsDirect())) {
        continue;
      }
      return StartProblem{&process, "it comes before the init container " +
                                        name +
                                        ", which it needs; inject again"};
    }
  }
  return std::nullopt;
}

}  // namespace tenure::workload
