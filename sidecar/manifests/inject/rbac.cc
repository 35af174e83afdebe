#include "sidecar/manifests/inject/rbac.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <utility>

#include "sidecar/manifests/workload/annotations.h"
#include "sidecar/manifests/workload/needs.h"
#include "sidecar/manifests/workload/pod_parts.h"
#include "sidecar/support/base/text.h"

namespace tenure::inject {
namespace {

constexpr char kRbacGroup[] = "rbac.authorization.k8s.io";

// By namespace. RBAC lets users grant only what they have, and the role `admin`
// has nothing in tenure.dev, so such rules need Rbac::kFull.
std::map<std::string, Node> RulesFor(const Permissions& permissions, Rbac rbac,
                                     const std::string& pod_namespace) {
  using workload::PermissionRule;
  std::map<std::string, Node> rules;
  for (const auto& [name_space, leases] : permissions.leases) {
    Node& list = rules[name_space.empty() ? pod_namespace : name_space];
    const std::vector<std::string> names(leases.begin(), leases.end());
    list.Append(PermissionRule("lease", names));
    if (rbac != Rbac::kFull) continue;
    list.Append(PermissionRule("tenure", names));
    list.Append(PermissionRule("events"));
  }
  for (const std::string& name_space : permissions.groups) {
    Node& list = rules[name_space.empty() ? pod_namespace : name_space];
    list.Append(PermissionRule("group"));
  }
  if (permissions.label_pod) {
    rules[pod_namespace].Append(PermissionRule("label"));
    if (rbac == Rbac::kFull)
      rules[pod_namespace].Append(PermissionRule("labelMark"));
  }
  return rules;
}

// The permissions must exist before a hook or an early sync wave starts.
Node LifecycleAnnotations(const Node& object, bool keep) {
  Node ours = Node::Map();
  const Node* own = object.At("metadata.annotations");
  for (const char* key : {"helm.sh/hook", "argocd.argoproj.io/hook",
                          "argocd.argoproj.io/sync-wave"}) {
    const Node* value = own != nullptr ? own->Find(key) : nullptr;
    if (value != nullptr) ours.Set(key, *value);
  }
  // Argo CD does not prune hooks. It applies this policy after the whole sync.
  if (ours.Find("argocd.argoproj.io/hook") != nullptr &&
      object.TextAt("kind") == "Job") {
    ours.Set("argocd.argoproj.io/hook-delete-policy",
             Node::String("BeforeHookCreation,HookSucceeded"));
  }
  if (own != nullptr && ours.Find("helm.sh/hook") != nullptr) {
    const Node* weight = own->Find("helm.sh/hook-weight");
    const std::int64_t before =
        ReadNumber<std::int32_t>(weight != nullptr ? weight->text : "")
            .value_or(0) -
        std::int64_t{1};
    ours.Set("helm.sh/hook-weight", Node::String(std::to_string(before)));
  } else if (keep) {
    // As in the charts: a terminating sidecar needs the Role to release the
    // lease. With a capital K, Helm keeps it on uninstall but not on upgrade.
    ours.Set("helm.sh/resource-policy", Node::String("Keep"));
    ours.Set("argocd.argoproj.io/sync-options", Node::String("Delete=false"));
  }
  return ours;
}

Node Subject(const Node& pod, const std::string& name_space) {
  Node subject = Node::Map({{"kind", Node::String("ServiceAccount")},
                            {"name", Node::String(AccountOf(pod))}});
  // Without a namespace it means the RoleBinding's, as `kubectl -n` sets it.
  if (!name_space.empty()) subject.Set("namespace", Node::String(name_space));
  return subject;
}

// "" sorts first.
bool NamesNamespace(const Permissions& permissions) {
  return permissions.leases.upper_bound("") != permissions.leases.end() ||
         permissions.groups.upper_bound("") != permissions.groups.end();
}

Node RbacObject(const char* kind, const Node& metadata) {
  return Node::Map(
      {{"apiVersion", Node::String(std::string(kRbacGroup) + "/v1")},
       {"kind", Node::String(kind)},
       {"metadata", metadata}});
}

// The Helm release that the object's labels name, or "".
std::string HelmRelease(const Node& object) {
  const Node* labels = object.At("metadata.labels");
  for (const auto& [manager, release] :
       {std::pair{"app.kubernetes.io/managed-by", "app.kubernetes.io/instance"},
        std::pair{"heritage", "release"}}) {
    if (labels != nullptr && labels->Find(manager) != nullptr &&
        labels->Find(manager)->text == "Helm" &&
        labels->Find(release) != nullptr) {
      return labels->Find(release)->text;
    }
  }
  return "";
}

// Helm refuses to install an object that another release has left behind. So
// only a copy with the release in its name survives `helm uninstall`.
void KeepCopiesForRelease(const std::string& release,
                          std::vector<Node>* objects) {
  constexpr char kPolicy[] = "helm.sh/resource-policy";
  for (std::size_t i = 0, count = objects->size(); i < count; ++i) {
    Node* annotations = (*objects)[i].At("metadata.annotations");
    if (annotations == nullptr || annotations->Find(kPolicy) == nullptr)
      continue;
    Node copy = (*objects)[i];
    annotations->Erase(kPolicy);
    for (const char* path : {"metadata.name", "roleRef.name"}) {
      if (Node* name = copy.At(path)) name->text += ":release:" + release;
    }
    objects->push_back(std::move(copy));
  }
}

}  // namespace

std::string AccountOf(const Node& pod) {
  std::string account(pod.TextAt("spec.serviceAccountName"));
  if (account.empty()) account = pod.TextAt("spec.serviceAccount");
  return account.empty() ? "default" : account;
}

Node MetadataBeside(const Node& object, const std::string& name,
                    const std::string& name_space, bool keep) {
  Node metadata = Node::Map({{"name", Node::String(name)}});
  if (!name_space.empty()) metadata.Set("namespace", Node::String(name_space));
  metadata.Set(
      "labels",
      Node::Map({{"app.kubernetes.io/part-of", Node::String("tenure")}}));
  if (Node lifecycle = LifecycleAnnotations(object, keep);
      !lifecycle.items.empty()) {
    metadata.Set("annotations", std::move(lifecycle));
  }
  return metadata;
}

Result<Permissions> RequiredPermissions(const workload::PodRequest& request,
                                        Rbac rbac) {
  Permissions all;
  for (const workload::Process& process : request.processes) {
    if (!process.NeedsPermissions()) continue;
    for (const std::string flag :
         {"lease", "slots", "namespace", "label-pod"}) {
      const auto given = process.flags.given.find(flag);
      if (rbac == Rbac::kNone || given == process.flags.given.end() ||
          !Joined(given->second).contains("$(")) {
        continue;
      }
      return workload::AnnotationError(
          request.FlagsAnnotation(process),
          "--" + flag +
              ": the Role depends on this value, so write "
              "it without $(NAME), or pass --rbac=none");
    }
    const workload::Needs needs = workload::NeedsOf(process);
    for (const std::string& lease : needs.leases) {
      all.leases[needs.name_space].insert(lease);
    }
    if (needs.uses_group) all.groups.insert(needs.name_space);
    all.label_pod |= needs.label_pod;
  }
  return all;
}

Result<std::vector<Node>> RbacObjects(const Workload& workload,
                                      const Node& object,
                                      const workload::PodRequest& request,
                                      const Permissions& permissions,
                                      const Options& options) {
  std::vector<Node> objects;
  if (options.rbac == Rbac::kNone) return objects;
  std::string home = workload.name_space;
  if (home.empty() && NamesNamespace(permissions)) {
    home = options.name_space;
    if (home.empty()) {
      return workload::FieldError(
          "metadata.namespace",
          "an annotation has --namespace, so the RoleBinding "
          "needs the workload's namespace; set it, or pass "
          "--namespace to tenure inject");
    }
  }
  std::string name = kRbacNamePrefix + workload.kind + ":" + workload.name;
  std::ranges::transform(name, name.begin(), LowerCase);
  // Different workloads may have the same generateName.
  if (object.TextAt("metadata.name").empty()) {
    name += ":" + request.annotations.at(request.annotations.contains("lease")
                                             ? "lease"
                                             : "group");
  }
  for (auto& [name_space, rules] : RulesFor(permissions, options.rbac, home)) {
    const bool foreign = name_space != home;
    const Node role_name =
        Node::String(foreign ? Joined({name, home}, ":") : name);
    const Node metadata = MetadataBeside(object, role_name.text, name_space,
                                         !permissions.label_pod);
    objects.push_back(RbacObject("Role", metadata));
    objects.back().Set("rules", std::move(rules));
    objects.push_back(RbacObject("RoleBinding", metadata));
    objects.back().Set("roleRef",
                       Node::Map({{"apiGroup", Node::String(kRbacGroup)},
                                  {"kind", Node::String("Role")},
                                  {"name", role_name}}));
    objects.back()
        .Ensure("subjects")
        .Append(Subject(*object.At(workload.template_path.value_or("")),
                        foreign ? home : ""));
  }
  if (const std::string release = HelmRelease(object); !release.empty()) {
    KeepCopiesForRelease(release, &objects);
  }
  return objects;
}

}  // namespace tenure::inject
