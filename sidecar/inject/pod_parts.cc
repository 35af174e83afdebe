#include "sidecar/inject/pod_parts.h"

#include "sidecar/base/check.h"
#include "sidecar/inject/pod_fields.h"
#include "sidecar/yaml/parse.h"

namespace tenure::inject {
namespace {

// Null fields are filled in for each pod; they fix the order of the output.
constexpr char kParts[] = R"(
containers:
- name: tenure
  image:
  imagePullPolicy:
  restartPolicy: Always
  args:
  env:
  - {name: POD_NAME, valueFrom: {fieldRef: {fieldPath: metadata.name}}}
  - {name: POD_UID, valueFrom: {fieldRef: {fieldPath: metadata.uid}}}
  - {name: POD_NAMESPACE, valueFrom: {fieldRef: {fieldPath: metadata.namespace}}}
  - {name: POD_IP, valueFrom: {fieldRef: {fieldPath: status.podIP}}}
  - {name: HOST_IP, valueFrom: {fieldRef: {fieldPath: status.hostIP}}}
  ports:
  - {name: tenure-probe, containerPort: 7422}
  startupProbe: {httpGet: {path: /livez, port: 7422}, periodSeconds: 1, failureThreshold: 60}
  livenessProbe: {httpGet: {path: /livez, port: 7422}, periodSeconds: 10, timeoutSeconds: 5}
  readinessProbe:
    {httpGet: {path: /readyz, port: 7422}, periodSeconds: 2, timeoutSeconds: 1, failureThreshold: 2}
  volumeMounts:
  - {name: tenure-status, mountPath: /run/tenure}
  - {name: tenure-control, mountPath: /run/tenure-control}
  - {name: tenure-token, mountPath: /var/run/secrets/kubernetes.io/serviceaccount, readOnly: true}
- name: tenure-install
  image:
  imagePullPolicy:
  args: [install, /tenure-bin]
  volumeMounts:
  - {name: tenure-bin, mountPath: /tenure-bin}
securityContext:
  runAsNonRoot: true
  runAsUser:
  runAsGroup: 65532
  allowPrivilegeEscalation: false
  readOnlyRootFilesystem: true
  capabilities: {drop: [ALL]}
  seccompProfile: {type: RuntimeDefault}
volumes:
- {name: tenure-status, emptyDir: {}}
- {name: tenure-control, emptyDir: {}}
- {name: tenure-bin, emptyDir: {}}
- {name: tenure-probe, emptyDir: {}}
- name: tenure-token
  projected:
    sources:
    - serviceAccountToken: {path: token, expirationSeconds: 3600}
    - configMap: {name: kube-root-ca.crt, items: [{key: ca.crt, path: ca.crt}]}
    - downwardAPI: {items: [{path: namespace, fieldRef: {fieldPath: metadata.namespace}}]}
mounts:
- {name: tenure-status, mountPath: /run/tenure, readOnly: true}
- {name: tenure-bin, mountPath: /tenure, readOnly: true}
- {name: tenure-control, mountPath: /run/tenure-control, readOnly: true}
- {name: tenure-probe, mountPath: /run/tenure-probe}
variables:
- {name: TENURE_SOCKET, value: /run/tenure/tenure.sock}
- {name: TENURE_SIGNAL_SCOPE, value: command}
- {name: TENURE_POD_IP, valueFrom: {fieldRef: {fieldPath: status.podIP}}}
- name: JOB_NAME
  valueFrom: {fieldRef: {fieldPath: "metadata.labels['batch.kubernetes.io/job-name']"}}
- name: JOB_UID
  valueFrom: {fieldRef: {fieldPath: "metadata.labels['batch.kubernetes.io/controller-uid']"}}
)";

}  // namespace

PodParts::PodParts() : parts_(yaml::Literal(kParts)) {}

Node PodParts::Sidecar(const Request& request, const SidecarImage& image,
                       std::int64_t grace_seconds) const {
  Node sidecar = Container("tenure", request, image);
  sidecar.Set("args", Node::Strings(request.sidecar_arguments));
  // Settings are variables, so that the pod's own flags override them.
  const auto setting = [&](const char* name, const std::string& value) {
    sidecar.Ensure("env").Append(Node::Map(
        {{"name", Node::String(name)}, {"value", Node::String(value)}}));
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

Node PodParts::Installer(const Request& request,
                         const SidecarImage& image) const {
  return Container("tenure-install", request, image);
}

const Node& PodParts::Volume(std::string_view name) const {
  return Part("volumes", name);
}

const Node& PodParts::Mount(std::string_view name) const {
  return Part("mounts", name);
}

const Node& PodParts::Variable(std::string_view name) const {
  return Part("variables", name);
}

Node PodParts::Container(std::string_view name, const Request& request,
                         const SidecarImage& image) const {
  Node container = Part("containers", name);
  container.Set("image", Node::String(image.reference));
  container.Set("imagePullPolicy", Node::String(image.pull_policy));
  container.Set("resources", request.resources);
  Node& security =
      container.Set("securityContext", *parts_.Find("securityContext"));
  if (request.user == "auto") {
    security.Erase("runAsUser");
    security.Erase("runAsGroup");
  } else {
    security.Set("runAsUser", Node::Unquoted(request.user));
  }
  return container;
}

const Node& PodParts::Part(std::string_view list, std::string_view name) const {
  const Node* part = Named(Items(parts_, list), name);
  CHECK(part != nullptr);
  return *part;
}

}  // namespace tenure::inject
