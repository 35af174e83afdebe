#include "sidecar/manifests/inject/stray_annotations.h"

#include <algorithm>
#include <cstddef>
#include <map>
#include <optional>
#include <string_view>

#include "sidecar/manifests/workload/annotations.h"

namespace tenure::inject {
namespace {

// Null stands for any value.
using PodAnnotations = std::map<std::string_view, const Node*>;

// The path from `node` to the first stray key. Among annotations, any key of
// tenure.dev counts; elsewhere it may be a label such as tenure.dev/role.
std::optional<std::string> FindStray(const Node& node, bool annotations,
                                     const Node* skipped,
                                     const PodAnnotations& allowed) {
  if (&node == skipped) return std::nullopt;
  for (std::size_t i = 0; i < node.items.size(); ++i) {
    const std::string_view key =
        node.IsMap() ? std::string_view(node.keys[i].text) : "";
    if (workload::ResemblesAnnotation(key) ||
        (annotations && key.starts_with(workload::kAnnotationPrefix))) {
      const auto copy = allowed.find(key);
      // The pod's "true" may have been replaced by a container's name.
      if (copy == allowed.end() ||
          (copy->second != nullptr && *copy->second != node.items[i] &&
           node.items[i].text != "true")) {
        return "[" + node.keys[i].text + "]";
      }
    }
    if (const auto rest =
            FindStray(node.items[i], key == "annotations", skipped, allowed)) {
      return (node.IsMap() ? "." + node.keys[i].text
                           : "[" + std::to_string(i) + "]") +
             *rest;
    }
  }
  return std::nullopt;
}

// The path of the first pod template, through mappings only.
std::optional<std::string> FindPodTemplate(const Node& node) {
  for (std::size_t i = 0; i < node.keys.size(); ++i) {
    const std::string& key = node.keys[i].text;
    if (!Items(node.items[i], "spec.containers").empty()) return key;
    if (const auto rest = FindPodTemplate(node.items[i]))
      return key + "." + *rest;
  }
  return std::nullopt;
}

}  // namespace

Result<void> CheckNoStrayAnnotation(
    const Node& object, const Node* pod, const std::string& remedy,
    std::span<const workload::Annotation> from_flags) {
  const Node* own = pod != nullptr ? pod->At("metadata.annotations") : nullptr;
  PodAnnotations allowed;
  for (std::size_t i = 0; own != nullptr && i < own->keys.size(); ++i) {
    const std::string& key = own->keys[i].text;
    const bool overridden =
        std::ranges::any_of(from_flags, [&](const workload::Annotation& one) {
          return workload::kAnnotationPrefix + one.name == key;
        });
    allowed[key] = overridden ? nullptr : &own->items[i];
  }
  const std::optional<std::string> path =
      FindStray(object, false, own, allowed);
  if (!path) return {};
  return workload::FieldError(path->substr(path->starts_with('.') ? 1 : 0),
                              remedy);
}

Result<void> CheckOtherKind(const Workload& workload, const Node& object,
                            const AnnotationSet& on_pods) {
  const std::string group = workload.Group();
  if (!group.contains('.') || group.ends_with(".k8s.io")) {
    // It stands for the pods whose annotations the object may repeat.
    Node pod;
    const Node* own = object.At("metadata.annotations");
    for (std::size_t i = 0; own != nullptr && i < own->keys.size(); ++i) {
      if (!on_pods.contains({own->keys[i].text, own->items[i].text})) continue;
      pod.Ensure("metadata")
          .Ensure("annotations")
          .Set(own->keys[i].text, own->items[i]);
    }
    return CheckNoStrayAnnotation(
        object, &pod,
        "it has no effect on this kind; move it to a pod template");
  }
  const std::optional<std::string> path = FindPodTemplate(object);
  return CheckNoStrayAnnotation(
      object, nullptr,
      "this kind is no built-in workload, so it would run unguarded; " +
          (path ? "pass --pod-template=" + workload.kind + "=" + *path +
                      " to inject it, or"
                : std::string(
                      "it has no pod template that can be injected, so")) +
          " pass --skip=" + workload.Title() +
          " to leave it to the admission policy");
}

}  // namespace tenure::inject
