#include "sidecar/manifests/inject/kustomize.h"

#include <algorithm>
#include <cstddef>
#include <map>
#include <set>
#include <span>
#include <string_view>
#include <utility>

#include "sidecar/manifests/workload/annotations.h"
#include "sidecar/manifests/workload/pod_fields.h"
#include "sidecar/support/base/trial_variable.h"
#include "sidecar/support/yaml/write.h"

namespace tenure::inject {
namespace {

bool ContainsNull(const Node& node) {
  return node.IsNull() || std::ranges::any_of(node.items, ContainsNull);
}

// Collects the operations of a JSON patch (RFC 6902).
class JsonPatch {
 public:
  void NeverTest(std::string path) { untested_ = std::move(path); }

  void Diff(const Node& before, const Node& after, const std::string& path) {
    if (before == after) return;
    if (before.IsMap() && after.IsMap()) {
      DiffMaps(before, after, path);
    } else if (!before.IsList() || !after.IsList() ||
               !(DiffContainers(before, after, path) ||
                 DiffAppended(before, after, path))) {
      Test(path, before);
      Add(before.IsNull() ? "add" : "replace", path, after);
    }
  }

  // Fails if the member, or its absence, changes.
  void Require(const Node& parent, const std::string& path,
               std::string_view key) {
    const Node* value = parent.Find(key);
    Test(Child(path, key), value != nullptr ? *value : Node());
  }

  const Node& operations() const { return operations_; }

 private:
  static std::string Child(const std::string& path, std::string_view key) {
    std::string child = path + "/";
    for (const char c : key) {
      if (c == '~' || c == '/') {
        child += c == '~' ? "~0" : "~1";
      } else {
        child += c;
      }
    }
    return child;
  }

  void Add(const char* op, const std::string& path, const Node& value) {
    operations_.Append(Node::Map({{"op", Node::String(op)},
                                  {"path", Node::String(path)},
                                  {"value", value}}));
  }

  // Kustomize drops a field without a value, but keeps one with `null`. A test
  // of that field alone passes in both cases.
  void Test(const std::string& path, const Node& value) {
    if (path == untested_) return;
    if (value.IsNull() || !ContainsNull(value)) return Add("test", path, value);
    for (std::size_t i = 0; i < value.items.size(); ++i) {
      Test(Child(path, value.IsMap() ? value.keys[i].text : std::to_string(i)),
           value.items[i]);
    }
  }

  void DiffMaps(const Node& before, const Node& after,
                const std::string& path) {
    std::map<std::string_view, const Node*> left;
    for (std::size_t i = 0; i < before.keys.size(); ++i) {
      left.emplace(before.keys[i].text, &before.items[i]);
    }
    for (std::size_t i = 0; i < after.keys.size(); ++i) {
      const std::string child = Child(path, after.keys[i].text);
      if (const auto old = left.extract(after.keys[i].text)) {
        Diff(*old.mapped(), after.items[i], child);
      } else {
        // In Kustomize, a test for null also passes if the field is absent.
        Add("test", child, Node());
        Add("add", child, after.items[i]);
      }
    }
    for (const auto& [key, value] : left) {
      Test(Child(path, key), *value);
      if (value->IsNull()) continue;
      Add("remove", Child(path, key), Node());
      operations_.items.back().Erase("value");
    }
  }

  // Patches each container in place, so that a new image tag needs no new
  // patch. False if the list is another one, or its order has changed.
  bool DiffContainers(const Node& before, const Node& after,
                      const std::string& path) {
    if (!path.ends_with("/containers") && !path.ends_with("/initContainers")) {
      return false;
    }
    std::vector<const Node*> originals;
    std::size_t kept = 0;
    for (const Node& container : after.items) {
      const Node* old = Named(before.items, container.TextAt("name"));
      if (old != nullptr) {
        if (kept == before.items.size() || old != &before.items[kept])
          return false;
        ++kept;
      }
      originals.push_back(old);
    }
    if (kept != before.items.size()) return false;
    for (std::size_t i = 0; i < originals.size(); ++i) {
      const std::string child = Child(path, std::to_string(i));
      if (originals[i] == nullptr) {
        Add("add", child, after.items[i]);
        continue;
      }
      Add("test", child + "/name", *originals[i]->Find("name"));
      Diff(*originals[i], after.items[i], child);
    }
    return true;
  }

  bool DiffAppended(const Node& before, const Node& after,
                    const std::string& path) {
    const auto [old, added] = std::ranges::mismatch(before.items, after.items);
    if (old != before.items.end() || path.ends_with("/command")) return false;
    std::for_each(added, after.items.end(),
                  [&](const Node& item) { Add("add", path + "/-", item); });
    return true;
  }

  Node operations_ = Node::List();
  std::string untested_;
};

// A wrapped probe has a copy of its port's number, and a probe that is added
// later would not be wrapped. A container on trial has a copy of its hook.
void RequireWrapperInputs(const Node& pod, const Node& injected,
                          const std::string& path, JsonPatch* patch) {
  for (const char* list : {"initContainers", "containers"}) {
    const std::span<const Node> containers = Items(*pod.Find("spec"), list);
    for (std::size_t i = 0; i < containers.size(); ++i) {
      const Node* after = Named(Items(*injected.Find("spec"), list),
                                containers[i].TextAt("name"));
      if (after == nullptr || !workload::RunsTenure(*after, "command"))
        continue;
      const std::string at = path + "/spec/" + list + "/" + std::to_string(i);
      for (const char* probe : {"livenessProbe", "startupProbe"}) {
        if (!Has(containers[i], probe))
          patch->Require(containers[i], at, probe);
      }
      if (Named(Items(*after, "env"), kTrialVariable) != nullptr) {
        patch->Require(containers[i], at, "lifecycle");
      }
      if (workload::RunsTenure(*after, "livenessProbe.exec.command") ||
          workload::RunsTenure(*after, "readinessProbe.exec.command")) {
        patch->Require(containers[i], at, "ports");
      }
    }
  }
}

// The sidecar and the Role depend on these fields, although the patch may not
// change them.
void RequireInputs(const Workload& workload, const Node& before,
                   const Node& after, bool test_account, JsonPatch* patch) {
  const std::string dotted = workload.template_path.value_or("");
  std::string path = dotted.empty() ? "" : "/" + dotted;
  std::ranges::replace(path, '.', '/');
  const Node& pod = *before.At(dotted);
  if (!test_account) patch->NeverTest(path + "/spec/serviceAccountName");
  patch->Require(*pod.Find("spec"), path + "/spec", "serviceAccountName");
  for (const char* field : {"terminationGracePeriodSeconds", "resources"}) {
    patch->Require(*pod.Find("spec"), path + "/spec", field);
  }
  RequireWrapperInputs(pod, *after.At(dotted), path, patch);
  if (!Has(pod, "metadata.annotations")) return;
  const Node& annotations = *pod.At("metadata.annotations");
  std::set<std::string> keys;
  for (const workload::AnnotationSpec& spec : workload::AnnotationTable()) {
    keys.insert(workload::kAnnotationPrefix + std::string(spec.name));
  }
  for (const Node& key : annotations.keys) {
    if (key.text.starts_with(workload::kAnnotationPrefix))
      keys.insert(key.text);
  }
  path += "/metadata/annotations";
  for (const std::string& key : keys) patch->Require(annotations, path, key);
}

// Kustomize reads a target's name as a regular expression.
std::string ExactPattern(std::string_view name) {
  std::string pattern;
  for (const char c : name) pattern += c == '.' ? "[.]" : std::string(1, c);
  return pattern;
}

// Kustomize ignores a target that matches nothing. This empty patch has no
// target, so it fails if the object was renamed or removed.
Node PresencePatch(const Workload& object) {
  Node metadata = Node::Map({{"name", Node::String(object.name)}});
  if (!object.name_space.empty()) {
    metadata.Set("namespace", Node::String(object.name_space));
  }
  const Node presence =
      Node::Map({{"apiVersion", Node::String(object.api_version)},
                 {"kind", Node::String(object.kind)},
                 {"metadata", metadata}});
  return Node::Map({{"patch", Node::String(WriteYaml(presence))}});
}

}  // namespace

void AppendPatches(const Workload& workload, const Workload* account,
                   Node before, const Node& after, std::vector<Node>* patches) {
  if (before == after) return;
  // During a build, Kustomize keeps annotations of its own on every object.
  if (Has(after, "metadata.annotations") &&
      !Has(before, "metadata.annotations")) {
    before.Ensure("metadata").Set("annotations", Node::Map());
  }
  JsonPatch patch;
  // A name prefix or suffix reaches the pod's reference to its account only
  // after all patches, so no test of that field could pass.
  if (account != nullptr) patches->push_back(PresencePatch(*account));
  if (workload.template_path) {
    RequireInputs(workload, before, after, account == nullptr, &patch);
  }
  patch.Diff(before, after, "");
  Node target =
      Node::Map({{"kind", Node::String(workload.kind)},
                 {"name", Node::String(ExactPattern(workload.name))}});
  if (!workload.Group().empty()) {
    target.Set("group", Node::String(workload.Group()));
  }
  if (!workload.name_space.empty()) {
    target.Set("namespace", Node::String(workload.name_space));
  }
  patches->push_back(PresencePatch(workload));
  patches->push_back(
      Node::Map({{"target", target},
                 {"patch", Node::String(WriteYaml(patch.operations()))}}));
}

Node DeletionPatch(const Workload& object) {
  // With a target, Kustomize ignores the patch's own name.
  const Node patch =
      Node::Map({{"apiVersion", Node::String(object.api_version)},
                 {"kind", Node::String(object.kind)},
                 {"metadata", Node::Map({{"name", Node::String("any")}})},
                 {"$patch", Node::String("delete")}});
  const Node target = Node::Map({{"group", Node::String(object.Group())},
                                 {"kind", Node::String(object.kind)}});
  return Node::Map(
      {{"target", target}, {"patch", Node::String(WriteYaml(patch))}});
}

std::string KustomizeComponent(std::vector<Node> patches, bool rbac) {
  Node component = Node::Map(
      {{"apiVersion", Node::String("kustomize.config.k8s.io/v1alpha1")},
       {"kind", Node::String("Component")}});
  if (rbac) component.Set("resources", Node::Strings({"rbac.yaml"}));
  component.Set("patches", Node::List(std::move(patches)));
  return std::string("# Generated by `tenure inject -o kustomize`.\n") +
         (rbac ? "# `tenure inject -o rbac` prints rbac.yaml.\n" : "") +
         WriteYaml(component);
}

std::string KustomizeTransformers(const std::vector<Node>& patches) {
  std::string text = "# Generated by `tenure inject -o transformer`.\n";
  for (std::size_t i = 0; i < patches.size(); ++i) {
    const Node name = Node::String("tenure-" + std::to_string(i + 1));
    text += "---\n" +
            WriteYaml(Node::Map({{"apiVersion", Node::String("builtin")},
                                 {"kind", Node::String("PatchTransformer")},
                                 {"metadata", Node::Map({{"name", name}})}}));
    text += WriteYaml(patches[i]);
  }
  return text;
}

}  // namespace tenure::inject
