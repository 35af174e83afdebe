#include "sidecar/manifests/inject/assumptions.h"

#include <algorithm>
#include <span>
#include <tuple>
#include <utility>

#include "sidecar/manifests/inject/annotate.h"
#include "sidecar/manifests/workload/pod_fields.h"
#include "sidecar/support/base/text.h"

namespace tenure::inject {
namespace {

using workload::Annotation;
using workload::kAnnotationPrefix;

// As the error names it for a command that holds nothing in its group.
constexpr char kLockFlag[] = "--lock=KEY";

// The annotation that `key` is, or is meant to be; "" if there is none.
std::string NameOf(std::string_view key) {
  if (key.starts_with(kAnnotationPrefix)) {
    const std::string_view name = key.substr(sizeof kAnnotationPrefix - 1);
    if (workload::FindAnnotation(name) != nullptr) return std::string(name);
  }
  return workload::IntendedAnnotation(key);
}

}  // namespace

void Assumptions::Add(const Object& object, Annotation annotation) {
  if (!annotation.name.empty()) AddEdit(object, {"", std::move(annotation)});
}

void Assumptions::AddEdit(const Object& object, Edit edit) {
  std::vector<Edit>& edits = edits_[object.index];
  if (std::ranges::count(edits, edit) > 0) return;
  edits.push_back(std::move(edit));
  ++count_;
}

void Assumptions::RepairAnnotation(const Object& object, const Node& pod,
                                   const std::string& key) {
  const std::string name = NameOf(key);
  const Node* all = pod.At("metadata.annotations");
  const Node* value = all != nullptr ? all->Find(key) : nullptr;
  if (value != nullptr && !value->IsScalar()) return;
  if (value != nullptr &&
      (key != kAnnotationPrefix + name || !value->IsString())) {
    return AddEdit(object, {key, {name, value->text}});
  }
  const workload::AnnotationSpec* spec = workload::FindAnnotation(name);
  const std::span<const Node> containers = Items(pod, "spec.containers");
  const bool lacks_exec =
      workload::AnnotationOf(pod, "tenure.dev/exec").empty() &&
      spec != nullptr && spec->scope != workload::AnnotationSpec::Scope::kPod;
  if (name == "lease" || name == "group") {
    Add(object, {name, "assumed-" + std::to_string(object.index)});
  } else if (name == "exec" || name == "control" || lacks_exec) {
    if (containers.size() != 1) return;
    Add(object, {lacks_exec ? "exec" : name,
                 std::string(containers.front().TextAt("name"))});
  } else if (name.starts_with("command")) {
    Add(object, {name, "PROGRAM"});
  }
}

std::optional<Annotation> Assumptions::Repair(const Object& object,
                                              std::string_view error) {
  const std::string path = object.workload.template_path.value_or("");
  const Node* pod = object.node->At(path);
  if (pod == nullptr || !object.workload.template_path) return std::nullopt;
  const std::string prefix = path.empty() ? "" : path + ".";
  std::string_view field = TakeUntil(&error, ": ");
  for (const auto& [container, at] : workload::ContainersOf(*pod)) {
    if (field != prefix + at + ".command") continue;
    Annotation command{"command." + std::string(container->TextAt("name")), ""};
    const bool missing = Items(*container, "command").empty();
    if (missing) command.value = R"(["PROGRAM","ARGUMENT"])";
    Add(object, command);
    if (workload::AnnotationOf(*pod, "tenure.dev/exec") ==
        container->TextAt("name")) {
      command.name = "command";
    }
    return missing ? std::optional(command) : std::nullopt;
  }
  const std::string_view parent = TakeUntil(&field, "[");
  const Node* stray = object.node->At(parent);
  if (!field.ends_with(']')) return std::nullopt;
  if (parent == prefix + "metadata.annotations") {
    const std::string key(TakeUntil(&field, "]"));
    if (NameOf(key).starts_with("exec-flags") && error.contains(kLockFlag)) {
      Annotation lock{NameOf(key), kLockFlag};
      Add(object, lock);
      return lock;
    }
    RepairAnnotation(object, *pod, key);
  } else if (stray != nullptr) {
    for (std::size_t i = 0; i < stray->keys.size(); ++i) {
      Add(object, {NameOf(stray->keys[i].text), stray->items[i].text});
    }
  }
  return std::nullopt;
}

void Assumptions::ApplyTo(const Object& object) const {
  const auto found = edits_.find(object.index);
  if (found == edits_.end()) return;
  Node* pod = object.node->At(object.workload.template_path.value_or(""));
  for (const Edit& edit : found->second) {
    if (!edit.removed.empty()) {
      pod->At("metadata.annotations")->Erase(edit.removed);
    }
    if (edit.added.name.empty()) continue;
    // Reading the pod reports the same error.
    std::ignore = Annotate({&edit.added, 1}, pod);
  }
}

}  // namespace tenure::inject
