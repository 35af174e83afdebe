#include "sidecar/manifests/workload/pod_parts.h"

#include "sidecar/manifests/workload/pod_fields.h"
#include "sidecar/support/base/check.h"
#include "sidecar/support/yaml/parse.h"

namespace tenure::workload {

extern const char kPodPartsYaml[];  // embedded_parts.cc.in

namespace {

const Node& Parts() {
  static const Node kParts = yaml::Literal(kPodPartsYaml);
  return kParts;
}

const Node& Part(std::string_view list, std::string_view name) {
  const Node* part = Named(Items(Parts(), list), name);
  CHECK(part != nullptr);
  return *part;
}

Node Container(std::string_view name, const PodRequest& request,
               const SidecarImage& image) {
  Node container = Part("containers", name);
  container.Set("image", Node::String(image.reference));
  container.Set("imagePullPolicy", Node::String(image.pull_policy));
  container.Set("resources", request.resources);
  Node& security =
      container.Set("securityContext", *Parts().Find("securityContext"));
  if (request.user == "auto") {
    security.Erase("runAsUser");
    security.Erase("runAsGroup");
  } else {
    security.Set("runAsUser", Node::Unquoted(request.user));
  }
  return container;
}

}  // namespace

Node SidecarContainer(const PodRequest& request, const SidecarImage& image,
                      std::int64_t grace_seconds) {
  Node sidecar = Container("tenure", request, image);
  const Node port = Node::Number(request.probe_port);
  sidecar.Ensure("ports").items.front().Set("containerPort", port);
  for (const char* probe : {"livenessProbe", "readinessProbe"}) {
    sidecar.Ensure(probe).Ensure("httpGet").Set("port", port);
  }
  for (Node& word : sidecar.At("lifecycle.postStart.exec.command")->items) {
    if (!word.text.starts_with("--probe-port=")) continue;
    word = Node::String("--probe-port=" + port.text);
  }
  sidecar.Set("args", Node::Strings(request.sidecar_arguments));
  // Settings are variables, so that the pod's own flags override them.
  const auto setting = [&](const char* name, const std::string& value) {
    sidecar.Ensure("env").Append(Variable(name, value));
  };
  if (request.controllers.empty()) {
    setting("TENURE_CONTROL_SOCKET", "none");
    std::erase_if(sidecar.Ensure("volumeMounts").items, [](const Node& mount) {
      return mount.TextAt("name") == "tenure-control";
    });
  } else {
    setting("TENURE_CONTROL_SOCKET", "/run/tenure-control/control.sock");
    setting("TENURE_CONTROL_SOCKET_MODE", "0666");
  }
  // Draining must end before the kubelet kills the pod.
  const std::int64_t drain =
      grace_seconds >= 20 ? grace_seconds - 10 : (grace_seconds / 2) + 1;
  setting("TENURE_DRAIN_TIMEOUT", std::to_string(drain) + "s");
  setting("TENURE_READER_GRACE", "250ms");
  setting("TENURE_STATUS_TCP", "false");
  return sidecar;
}

Node InstallerContainer(const PodRequest& request, const SidecarImage& image) {
  return Container("tenure-install", request, image);
}

const Node& InjectedVolume(std::string_view name) {
  return Part("volumes", name);
}

const Node& InjectedMount(std::string_view name) {
  return Part("mounts", name);
}

const Node& InjectedVariable(std::string_view name) {
  return Part("variables", name);
}

Node Variable(const std::string& name, const std::string& value) {
  return Node::Map(
      {{"name", Node::String(name)}, {"value", Node::String(value)}});
}

const Node& RunningProbe() { return *Parts().Find("runningProbe"); }

const Node& StopHook() { return *Parts().Find("stopHook"); }

const Node& InjectedAnnotations() { return *Parts().Find("annotations"); }

Node PermissionRule(std::string_view purpose,
                    const std::vector<std::string>& names) {
  const Node* defined = Parts().Find("permissions")->Find(purpose);
  CHECK(defined != nullptr);
  Node rule = *defined;
  if (names.empty()) return rule;
  rule.Erase("verbs");
  rule.Set("resourceNames", Node::Strings(names));
  rule.Set("verbs", *defined->Find("verbs"));
  return rule;
}

std::vector<std::string> PermissionVerbs(std::string_view purpose) {
  const Node rule = PermissionRule(purpose);
  std::vector<std::string> verbs;
  for (const Node& verb : Items(rule, "verbs")) verbs.push_back(verb.text);
  return verbs;
}

}  // namespace tenure::workload
