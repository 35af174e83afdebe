#include "sidecar/manifests/workload/standbys.h"

#include <algorithm>
#include <string_view>

#include "sidecar/config/load_settings.h"
#include "sidecar/config/verb_flags.h"
#include "sidecar/manifests/workload/pod_fields.h"
#include "sidecar/manifests/workload/ports.h"
#include "sidecar/manifests/workload/trial_needs.h"
#include "sidecar/support/base/text.h"

namespace tenure::workload {
namespace {

// Whether a pod waits for the lease for long, at least during a rollout.
bool HasStandbys(const Subject& subject) {
  return subject.kind == "DaemonSet" || subject.Replicas() > 1 ||
         (subject.kind == "Deployment" &&
          subject.object.TextAt("spec.strategy.type") != "Recreate");
}

bool HasUnwrapped(const Node& container, const std::string& probe) {
  // A webhook may have put its launcher before the wrapper.
  return Has(container, probe) &&
         std::ranges::count(Items(container, probe + ".exec.command"),
                            std::string_view(kProgram), &Node::text) == 0;
}

bool HasUnwrapped(const Guarded& guarded, const std::string& probe) {
  return !guarded.init && HasUnwrapped(*guarded.container, probe);
}

// The library chart cannot write annotations, so it marks the installer.
bool IsUnreadyOnPurpose(const Node& pod) {
  const Node* installer =
      Named(Items(pod, "spec.initContainers"), "tenure-install");
  const Node* mark = installer == nullptr
                         ? nullptr
                         : Named(Items(*installer, "env"), "STANDBY");
  return (mark != nullptr
              ? mark->TextAt("value")
              : AnnotationOf(pod, "tenure.dev/standby")) == "unready";
}

// Whether its readiness probe fails without the command. A script is taken to
// ask the command, unless it asks Tenure or nothing.
bool ProbeNeedsCommand(const Subject& subject, const Node& container) {
  const auto script = Items(container, "readinessProbe.exec.command");
  if (!script.empty()) {
    return script.back().text != "true" && script.back().text != "/bin/true" &&
           std::ranges::none_of(script, [](const Node& word) {
             return word.text.contains("tenure") ||
                    word.text.contains("TENURE_");
           });
  }
  const std::string port = PortOfProbe(container, "readinessProbe");
  return !port.empty() && PortsOf(subject).OwnerOf(port) != PortOwner::kOther;
}

// `tenure inject` gave it the readiness of one replica, and it has more now.
bool WasScaledUp(const Subject& subject) {
  return subject.Replicas() > 1 &&
         std::ranges::any_of(subject.Leaders(), IsUnreadyOnStandby);
}

bool HasUnwrappedReadiness(const Subject& subject) {
  return std::ranges::any_of(
      subject.GuardedContainers(),
      [](const Guarded& one) { return HasUnwrapped(one, "readinessProbe"); });
}

// Kubernetes ends a rollout once all replicas are new and ready. With OnDelete
// there is no rollout.
bool RolloutNeverFinishes(const Subject& subject, std::int64_t most_ready) {
  return RolloutStalls(subject, most_ready) ||
         (subject.HasRevisions() && most_ready < subject.Replicas() &&
          subject.object.TextAt("spec.updateStrategy.type") != "OnDelete");
}

// Whether ready standbys would come with trials.
bool CanHaveTrials(const Subject& subject) {
  const Process* sidecar = subject.Sidecar();
  if (sidecar == nullptr || !subject.HasRevisions() ||
      !PortsOf(subject).follow_role_label) {
    return false;
  }
  const config::Settings settings =
      ReadVisibleSettings(*sidecar).loaded.settings;
  return settings.slots == 0 && settings.lease.size() <= 1 &&
         settings.trial_timeout != Duration{0};
}

bool HasUnreadyStandbys(const Subject& subject) {
  return HasStandbys(subject) && HasUnwrappedReadiness(subject) &&
         !IsUnreadyOnPurpose(subject.pod);
}

// Whether an init container waits for a lease that a command keeps.
void AddWaitingInitContainer(const Subject& subject,
                             const std::vector<Guarded>& all,
                             std::vector<Hazard>* found) {
  const auto command = std::ranges::find(all, false, &Guarded::init);
  if (command == all.end() || command->exec->ExecUsesGroup()) return;
  for (const Guarded& one : all) {
    if (!one.init || IsNativeSidecar(*one.container) || one.exec->IsDirect() ||
        one.exec->ExecUsesGroup()) {
      continue;
    }
    const Claim waits = ClaimOf(subject, *one.exec);
    const Claim keeps = ClaimOf(subject, *command->exec);
    const bool shared = std::ranges::find_first_of(
                            waits.leases, keeps.leases) != waits.leases.end();
    const bool gives_up = one.exec->flags.given.contains("skip-if-held") ||
                          one.exec->flags.given.contains("timeout") ||
                          one.exec->flags.given.contains("once");
    found->push_back(MakeHazard("waiting-init-container", "spec.initContainers")
                         .NoteUnless(shared && !gives_up &&
                                     RolloutNeverFinishes(subject, 1)));
    if (shared) {
      found->back().annotation = {"exec-flags." + one.exec->container,
                                  "--direct --lease=" + waits.leases.front() +
                                      "-" + one.exec->container};
    }
    return;
  }
}

// By default, a StatefulSet creates a pod only once all earlier ones are ready.
bool LacksReplicas(const Subject& subject) {
  if (subject.kind != "StatefulSet" ||
      subject.object.TextAt("spec.podManagementPolicy") == "Parallel") {
    return false;
  }
  const auto most = MostReadyPods(subject);
  return most && *most < subject.Replicas() - 1;
}

}  // namespace

Claim ClaimOf(const Subject& subject, const Process& exec) {
  Claim claim;
  if (exec.ExecUsesGroup()) {
    const std::string key = config::FlagValue(exec.flags, "lock", "");
    if (!key.empty() && !key.contains("$(") &&
        !exec.flags.given.contains("schedule")) {
      claim.holders = 1;
    }
    return claim;
  }
  const Process* holder = exec.IsDirect() ? &exec : subject.Sidecar();
  if (holder == nullptr || holder->has_env_from) return claim;
  const VisibleSettings visible = ReadVisibleSettings(*holder);
  const std::string own = config::FlagValue(
      exec.flags, "lease", config::Variable(exec.environment, "TENURE_LEASE"));
  if (visible.from_file || own.contains("$(") ||
      visible.unknown.contains("lease") || visible.unknown.contains("slots") ||
      visible.unknown.contains("namespace")) {
    return claim;
  }
  const config::Settings& settings = visible.loaded.settings;
  claim.name_space = settings.name_space;
  claim.holders = std::max<std::int64_t>(settings.slots, 1);
  if (settings.slots == 0) {
    claim.leases = own.empty() ? settings.lease : Split(own, ',');
  }
  return claim;
}

std::optional<std::int64_t> MostReadyPods(const Subject& subject) {
  if (WasScaledUp(subject)) return 1;
  for (const Guarded& one : subject.GuardedContainers()) {
    if (!HasUnwrapped(one, "readinessProbe") ||
        !ProbeNeedsCommand(subject, *one.container)) {
      continue;
    }
    const auto holders = ClaimOf(subject, *one.exec).holders;
    if (holders && subject.ReadyPods() <= *holders) return holders;
  }
  return std::nullopt;
}

bool HasReadyStandbys(const Subject& subject) {
  const std::vector<Guarded> leaders = subject.Leaders();
  if (leaders.empty() || subject.Replicas() <= 1) return false;
  const auto holders = ClaimOf(subject, *leaders.front().exec).holders;
  if (!holders || subject.Replicas() <= *holders) return false;
  if (const Process* sidecar = subject.Sidecar()) {
    const VisibleSettings visible = ReadVisibleSettings(*sidecar);
    if (visible.loaded.settings.readiness_policy == "holder") return false;
  }
  if (subject.IsSeenRunning()) return subject.ReadyPods() > *holders;
  return !WasScaledUp(subject) &&
         std::ranges::none_of(leaders, [](const Guarded& one) {
           return HasUnwrapped(*one.container, "readinessProbe");
         });
}

bool HasReadyStandbyInTrials(const Subject& subject) {
  const std::vector<Guarded> leaders = LeadersOnTrial(subject);
  return subject.kind == "Deployment" && subject.Replicas() == 1 &&
         HasStandbys(subject) && !leaders.empty() &&
         std::ranges::none_of(leaders, IsUnreadyOnStandby);
}

std::optional<std::int64_t> ScaledCount(const Node* value, std::int64_t total,
                                        Rounding rounding) {
  if (value == nullptr) return std::nullopt;
  if (value->Integer()) return CountAt(*value, "", 0);
  std::string_view text = value->text;
  if (!text.ends_with('%')) return std::nullopt;
  const auto percent = ReadNumber<std::uint16_t>(TakeUntil(&text, "%"));
  if (!percent) return std::nullopt;
  return (total * *percent + (rounding == Rounding::kUp ? 99 : 0)) / 100;
}

bool RolloutStalls(const Subject& subject, std::int64_t most_ready) {
  const std::int64_t replicas = subject.Replicas();
  const bool deployment = subject.kind == "Deployment";
  if (!subject.HasRevisions()) return false;
  const std::string strategy =
      deployment ? "spec.strategy." : "spec.updateStrategy.";
  const std::string_view type = subject.object.TextAt(strategy + "type");
  if (type == "Recreate" || type == "OnDelete") return false;
  std::int64_t unavailable =
      ScaledCount(subject.object.At(strategy + "rollingUpdate.maxUnavailable"),
                  replicas, deployment ? Rounding::kDown : Rounding::kUp)
          .value_or(deployment ? replicas / 4 : 1);
  // Without a surge, the controller takes at least one pod away.
  if (ScaledCount(subject.object.At(strategy + "rollingUpdate.maxSurge"),
                  replicas, Rounding::kUp) == 0) {
    unavailable = std::max<std::int64_t>(unavailable, 1);
  }
  return most_ready <= replicas - unavailable;
}

bool MayLabelPod(const Subject& subject) {
  return std::ranges::any_of(subject.processes, [](const Process& process) {
    if (!process.NeedsPermissions()) return false;
    const VisibleSettings visible = ReadVisibleSettings(process);
    return visible.loaded.settings.label_pod || visible.from_file ||
           visible.unknown.contains("label-pod") ||
           (process.has_env_from && !process.exec);
  });
}

std::optional<Hazard> FindUnreadyStandbys(const Subject& subject) {
  if (!HasUnreadyStandbys(subject)) return std::nullopt;
  const auto most = MostReadyPods(subject);
  if (most && !RolloutNeverFinishes(subject, *most)) return std::nullopt;
  Hazard hazard = MakeHazard("unready-standbys", "spec.containers")
                      .NoteUnless(most.has_value());
  hazard.annotation = {"standby", "ready"};
  if (most && !CanHaveTrials(subject)) {
    hazard.problem +=
        ", but this pod has no trials, so with ready standbys a bad release "
        "can replace every pod";
  }
  return hazard;
}

std::vector<Hazard> FindStandbyHazards(const Subject& subject) {
  const std::vector<Guarded> all = subject.GuardedContainers();
  const auto unwrapped = [&](const char* probe) {
    return std::ranges::any_of(
        all, [&](const Guarded& one) { return HasUnwrapped(one, probe); });
  };
  std::vector<Hazard> found;
  if (unwrapped("livenessProbe") || unwrapped("startupProbe")) {
    found.push_back(MakeHazard("unwrapped-probe", "spec.containers"));
  }
  if (all.empty() || !HasStandbys(subject)) return found;
  if (WasScaledUp(subject)) {
    found.push_back(MakeHazard("unready-standbys", "spec.containers"));
    found.back().remedy =
        "inject the manifest again, with this number of replicas";
  } else if (LacksReplicas(subject) && !FindUnreadyStandbys(subject)) {
    found.push_back(MakeHazard("missing-replicas", "spec.containers"));
  }
  AddWaitingInitContainer(subject, all, &found);
  return found;
}

}  // namespace tenure::workload
