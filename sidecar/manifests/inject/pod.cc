#include "sidecar/manifests/inject/pod.h"

#include <algorithm>
#include <cstddef>
#include <span>
#include <string_view>
#include <utility>

#include "sidecar/manifests/inject/probes.h"
#include "sidecar/manifests/workload/annotations.h"
#include "sidecar/manifests/workload/kinds.h"
#include "sidecar/manifests/workload/pod_fields.h"
#include "sidecar/manifests/workload/pod_parts.h"
#include "sidecar/manifests/workload/side_effects.h"
#include "sidecar/manifests/workload/unguarded_work.h"
#include "sidecar/support/base/text.h"
#include "sidecar/support/base/trial_variable.h"

namespace tenure::inject {
namespace {

bool Mounts(const Node& container, std::string_view volume) {
  return Named(Items(container, "volumeMounts"), volume) != nullptr;
}

// Whether an init container comes from an earlier injection.
bool IsInjected(const Node& container) {
  const std::string_view name = container.TextAt("name");
  return (name == "tenure" && workload::IsNativeSidecar(container) &&
          Mounts(container, "tenure-status")) ||
         (name == "tenure-install" && Mounts(container, "tenure-bin"));
}

void AddIfMissing(const Node& item, const char* list, Node* parent) {
  if (Named(Items(*parent, list), item.TextAt("name")) == nullptr) {
    parent->Ensure(list).Append(item);
  }
}

// The kubelet expands $(NAME) only from earlier variables. Otherwise ours goes
// last, so that patches which address variables by index keep working.
void AddVariable(const Node& ours, Node* container) {
  const std::string name(ours.TextAt("name"));
  const std::span<const Node> own = Items(*container, "env");
  if (Named(own, name) != nullptr) return;
  const bool referenced = std::ranges::any_of(own, [&](const Node& one) {
    return one.TextAt("value").contains("$(" + name + ")");
  });
  Node& env = container->Ensure("env");
  env.Append(ours);
  if (referenced) std::ranges::rotate(env.items, env.items.end() - 1);
}

void AddVariable(std::string_view name, Node* container) {
  AddVariable(workload::InjectedVariable(name), container);
}

// They follow the probes and the hook, also when a manifest is injected again.
void SetTrialVariables(Node* container) {
  for (const TrialVariable& wanted : TrialVariablesOf(*container)) {
    const Node ours = workload::Variable(wanted.name, wanted.value);
    std::erase_if(container->Ensure("env").items, [&](const Node& one) {
      return one.TextAt("name") == wanted.name && one != ours;
    });
    if (!wanted.value.empty()) AddVariable(ours, container);
  }
}

Result<void> AddMount(const Node& ours, Node* container) {
  const std::string path(ours.TextAt("mountPath"));
  for (const Node& mount : Items(*container, "volumeMounts")) {
    const std::string_view there = mount.TextAt("mountPath");
    if (there != path && there != path + "/") continue;
    if (mount.TextAt("name") == ours.TextAt("name")) return {};
    return workload::FieldError(
        "volumeMounts", "the volume " + workload::Quoted(mount.TextAt("name")) +
                            " is at " + path +
                            ", which Tenure needs; mount it "
                            "elsewhere");
  }
  container->Ensure("volumeMounts").Append(ours);
  return {};
}

// The pod or its account may have turned off the usual mount.
void AddToken(Node* container) {
  const Node& ours = workload::InjectedMount("tenure-token");
  const std::string path(ours.TextAt("mountPath"));
  for (const Node& mount : Items(*container, "volumeMounts")) {
    if (mount.TextAt("mountPath").starts_with(path)) return;
  }
  container->Ensure("volumeMounts").Append(ours);
}

// A wrapper from an earlier pass, or written by hand, stays as it is. It must
// not contradict the annotations.
Result<void> CheckWrapper(const workload::ExecRequest& exec,
                          const Node& container) {
  const std::vector<std::string> command =
      workload::WordsBehindLauncher(container);
  const std::span<const Node> own = Items(container, "command");
  if (workload::RunsTenure(container, "command") &&
      (own.size() < 2 || own[1].text != "exec")) {
    return workload::FieldError(
        "command",
        "it runs /tenure/tenure without exec, so it would not "
        "wait for the lease; use tenure.dev/control instead");
  }
  std::vector<std::string> flags;
  for (const std::string& word : std::span(command).subspan(2)) {
    if (word == "--") break;
    if (!word.starts_with("--probe-state=")) flags.push_back(word);
  }
  if (exec.flags.empty() || flags == exec.flags) return {};
  return workload::FieldError(
      "command",
      "it already runs tenure exec with other flags than the "
      "annotations give; inject the original manifest instead");
}

Result<void> WrapCommand(const PodInjection& injection,
                         const workload::ExecRequest& exec, Node* container) {
  const std::span<const Node> own = Items(*container, "command");
  if (own.empty() == exec.command.empty()) {
    return workload::FieldError(
        "command",
        own.empty()
            ? "it is missing, and a manifest does not show what the image "
              "runs; write the image's ENTRYPOINT (`docker inspect IMAGE`) "
              "here or in tenure.dev/command, and without `args` its CMD too"
            : "the annotation tenure.dev/command also applies to this "
              "container; remove one of them");
  }
  std::vector<std::string> words = {workload::kProgram, "exec"};
  words.insert(words.end(), exec.flags.begin(), exec.flags.end());
  const bool probed = HasProbeToWrap(*container, injection.request);
  if (probed) {
    words.insert(words.begin() + (exec.names_leases ? 4 : 2),
                 "--probe-state=" + ProbeStatePath(*container));
  }
  words.emplace_back("--");
  words.insert(words.end(), exec.command.begin(), exec.command.end());
  Node command = Node::Strings(words);
  command.items.insert(command.items.end(), own.begin(), own.end());
  container->Set("command", std::move(command));
  if (exec.needs_token) AddToken(container);
  if (!probed) return {};
  AddVariable("TENURE_POD_IP", container);
  if (IsOnTrial(*container, injection.request)) {
    const std::string grace = std::to_string(injection.request.grace_seconds);
    AddVariable(workload::Variable(kTrialVariable, grace), container);
  }
  const auto ok = AddMount(workload::InjectedMount("tenure-probe"), container);
  return ok ? WrapProbes(injection.request, container) : ok;
}

// Only in a pod that is injected already can a launcher precede our wrapper.
// Elsewhere, such an exec is the application's own.
Result<void> InjectContainer(const PodInjection& injection, bool again,
                             Node* container, std::string* warning) {
  const std::string name(container->TextAt("name"));
  AddVariable("TENURE_SOCKET", container);
  Result<void> ok =
      AddMount(workload::InjectedMount("tenure-status"), container);
  if (!injection.request.controllers.contains(name)) return ok;
  if (ok) ok = AddMount(workload::InjectedMount("tenure-bin"), container);
  if (ok) ok = AddMount(workload::InjectedMount("tenure-control"), container);
  AddVariable("TENURE_SIGNAL_SCOPE", container);
  if (injection.job) AddVariable("JOB_UID", container);
  const auto exec = injection.request.exec.find(name);
  if (!ok || exec == injection.request.exec.end()) return ok;
  if (injection.job) AddVariable("JOB_NAME", container);
  if (!workload::RunsTenure(*container, "command")) {
    if (again && !workload::WordsBehindLauncher(*container).empty()) {
      return CheckWrapper(exec->second, *container);
    }
    return WrapCommand(injection, exec->second, container);
  }
  if (HasProbeToWrap(*container, injection.request)) {
    *warning =
        "command: it already runs tenure exec, so its probes are not wrapped "
        "and may fail on a standby; inject the original manifest instead";
  }
  return CheckWrapper(exec->second, *container);
}

Result<void> InjectContainers(const PodInjection& injection,
                              const std::string& list, Node* pod,
                              std::vector<std::string>* warnings) {
  const bool init = list == "initContainers";
  const bool again = workload::HasInstaller(*pod);
  Node* spec = pod->Find("spec");
  for (std::size_t i = 0; i < Items(*spec, list).size(); ++i) {
    Node& container = spec->Find(list)->items[i];
    const std::string path = "spec." + list + "[" + std::to_string(i) + "].";
    const std::string name(container.TextAt("name"));
    if (workload::HasReservedName(container) &&
        !(init && IsInjected(container))) {
      return workload::FieldError(path + "name",
                                  "injection adds a container named " + name +
                                      "; rename or remove this one");
    }
    if (init && !injection.request.controllers.contains(name)) continue;
    std::string warning;
    if (const auto ok = InjectContainer(injection, again, &container, &warning);
        !ok) {
      return Fail(ok.error().code, path + ok.error().message);
    }
    if (IsOnTrial(container, injection.request)) SetTrialVariables(&container);
    // A container on trial has a readiness probe by now.
    if (!init && !workload::RunsToCompletion(*pod) &&
        injection.request.exec.contains(name) &&
        !Has(container, "readinessProbe")) {
      AddVariable("TENURE_REQUIRE_EXECUTABLE", &container);
      if (!Has(container, "startupProbe")) {
        container.Set("startupProbe", workload::RunningProbe());
      }
    }
    for (Node& mount : workload::MissingMountsBelowVarRun(container)) {
      container.Ensure("volumeMounts").Append(std::move(mount));
    }
    if (!warning.empty()) warnings->push_back(path + warning);
  }
  return {};
}

// The sidecar starts behind the native sidecars, so that a mesh proxy outlives
// it, but before the first init container that uses it. Within that
// rule it does not move forward from `current`.
std::size_t SidecarPosition(std::span<const Node> others, std::size_t current) {
  std::size_t position = 0;
  for (std::size_t i = 0; i < others.size(); ++i) {
    if (Mounts(others[i], "tenure-status") || Mounts(others[i], "tenure-bin") ||
        Mounts(others[i], "tenure-control")) {
      break;
    }
    if (workload::IsNativeSidecar(others[i]) || i < current) position = i + 1;
  }
  return position;
}

// Containers from an earlier injection are replaced, so that they follow the
// annotations and the image.
void AddSidecar(const PodInjection& injection, Node* pod,
                std::vector<std::string>* warnings) {
  Node* spec = pod->Find("spec");
  const workload::PodRequest& request = injection.request;
  const std::span<const Node> before = Items(*spec, "initContainers");
  const Node* old = Named(before, "tenure");
  workload::SidecarImage image{injection.options.image,
                               injection.options.pull_policy};
  if (old != nullptr && image.reference.empty()) {
    image.reference = old->TextAt("image");
  }
  if (old != nullptr && image.pull_policy.empty()) {
    image.pull_policy = old->TextAt("imagePullPolicy");
  }
  if (image.pull_policy.empty()) image.pull_policy = "IfNotPresent";
  std::vector<Node> ours = {
      workload::SidecarContainer(request, image, request.grace_seconds)};
  if (request.trial) {
    AddVariable("POD_TEMPLATE_HASH", &ours.front());
    AddVariable("CONTROLLER_REVISION_HASH", &ours.front());
  }
  if (workload::RunsToCompletion(*pod) && request.controllers.empty()) {
    AddVariable("TENURE_AWAIT_DECISION", &ours.front());
    AddVariable("JOB_NAME", &ours.front());
    ours.front().Ensure("lifecycle").Set("preStop", workload::StopHook());
  }
  if (old != nullptr && *old != ours.front()) {
    warnings->emplace_back(
        "spec.initContainers: replaced the container tenure, which differed "
        "from what the annotations and flags give");
  }
  if (!request.controllers.empty() ||
      Named(before, "tenure-install") != nullptr) {
    ours.push_back(workload::InstallerContainer(request, image));
  }
  std::vector<Node> all;
  std::size_t position = 0;
  for (const Node& container : before) {
    if (&container == old) position = all.size();
    if (!IsInjected(container)) all.push_back(container);
  }
  position = SidecarPosition(all, position);
  all.insert(all.begin() + static_cast<std::ptrdiff_t>(position), ours.begin(),
             ours.end());
  spec->Set("initContainers", Node::List(std::move(all)));
}

// Adds each of our volumes that a container mounts.
Result<void> AddVolumes(Node* spec) {
  for (const char* name : {"tenure-status", "tenure-control", "tenure-bin",
                           "tenure-token", "tenure-probe"}) {
    const Node& ours = workload::InjectedVolume(name);
    const Node* own = Named(Items(*spec, "volumes"), name);
    if (own != nullptr && !Has(*own, ours.keys.back().text)) {
      return workload::FieldError(
          "spec.volumes", "injection adds a volume named " +
                              workload::Quoted(name) + "; rename this one");
    }
    const auto uses = [&](const Node& one) { return Mounts(one, name); };
    if (std::ranges::any_of(Items(*spec, "initContainers"), uses) ||
        std::ranges::any_of(Items(*spec, "containers"), uses)) {
      AddIfMissing(ours, "volumes", spec);
    }
  }
  return {};
}

void ExtendAnnotations(Node* pod) {
  const Node& ours = workload::InjectedAnnotations();
  for (std::size_t i = 0; i < ours.keys.size(); ++i) {
    const std::string& key = ours.keys[i].text;
    std::string list(workload::AnnotationOf(*pod, key));
    for (const Node& item : ours.items[i].items) {
      if (std::ranges::count(Split(list, ','), item.text) > 0) continue;
      list += (list.empty() ? "" : ",") + item.text;
      pod->At("metadata.annotations")->Set(key, Node::String(list));
    }
  }
}

void RemoveGate(Node* spec) {
  if (!workload::HasGate(*spec)) return;
  std::vector<Node>& gates = spec->Find("schedulingGates")->items;
  std::erase_if(gates, [](const Node& gate) {
    return gate.TextAt("name") == workload::kGate;
  });
  if (gates.empty()) spec->Erase("schedulingGates");
}

}  // namespace

Result<void> CheckImage(const PodInjection& injection, const Node& pod) {
  const Node* old = Named(Items(pod, "spec.initContainers"), "tenure");
  if (!injection.options.image.empty() ||
      (old != nullptr && !old->TextAt("image").empty())) {
    return {};
  }
  return workload::AnnotationError(
      injection.request.annotations.contains("lease") ? "lease" : "group",
      "the sidecar needs an image; pass --image=REGISTRY/tenure:TAG or set "
      "TENURE_IMAGE");
}

Result<void> InjectPod(const PodInjection& injection, Node* pod,
                       std::vector<std::string>* warnings) {
  if (const std::string guess = workload::GuessedContainer(*pod);
      !guess.empty()) {
    pod->At("metadata.annotations")
        ->Set(workload::kGuessAnnotation, Node::String(guess));
  }
  // "true" would mean another container once a webhook puts one first.
  for (const auto& [name, value] : injection.request.annotations) {
    Node& annotation = pod->At("metadata.annotations")
                           ->Ensure(workload::kAnnotationPrefix + name);
    if (annotation.text != value) annotation = Node::String(value);
    // The chart's policy refuses a list, which the wrapped command has anyway.
    if (name.starts_with("command") && value.starts_with('[')) {
      pod->At("metadata.annotations")
          ->Erase(workload::kAnnotationPrefix + name);
    }
  }
  ExtendAnnotations(pod);
  Node* spec = pod->Find("spec");
  Result<void> ok = InjectContainers(injection, "containers", pod, warnings);
  if (ok) ok = InjectContainers(injection, "initContainers", pod, warnings);
  if (ok) AddSidecar(injection, pod, warnings);
  if (ok) ok = AddVolumes(spec);
  for (const std::string& secret : injection.options.pull_secrets) {
    AddIfMissing(Node::Map({{"name", Node::String(secret)}}),
                 "imagePullSecrets", spec);
  }
  RemoveGate(spec);
  return ok;
}

}  // namespace tenure::inject
