#include "sidecar/manifests/workload/pod_fields.h"

#include <algorithm>
#include <array>
#include <cstddef>
#include <cstdint>
#include <set>
#include <span>
#include <string>

#include "sidecar/manifests/workload/annotations.h"
#include "sidecar/manifests/workload/pod_parts.h"
#include "sidecar/support/base/text.h"

namespace tenure::workload {
namespace {

constexpr std::size_t kMaxContainers = 100;

enum class Shape : std::uint8_t {
  kMap,
  kString,
  kCount,      // a whole number, not negative
  kStrings,    // a list of strings
  kMaps,       // a list of mappings
  kNamedMaps,  // the same, each with a name
};

struct Field {
  const char* path;
  Shape shape;
};

constexpr auto kPodFields = std::to_array<Field>({
    {"metadata.labels", Shape::kMap},
    {"spec", Shape::kMap},
    {"spec.affinity", Shape::kMap},
    {"spec.affinity.podAntiAffinity", Shape::kMap},
    {"spec.containers", Shape::kNamedMaps},
    {"spec.initContainers", Shape::kNamedMaps},
    {"spec.volumes", Shape::kNamedMaps},
    {"spec.imagePullSecrets", Shape::kMaps},
    {"spec.schedulingGates", Shape::kNamedMaps},
    {"spec.serviceAccountName", Shape::kString},
    {"spec.serviceAccount", Shape::kString},
    {"spec.terminationGracePeriodSeconds", Shape::kCount},
});

constexpr auto kContainerFields = std::to_array<Field>({
    {"command", Shape::kStrings},
    {"env", Shape::kNamedMaps},
    {"volumeMounts", Shape::kNamedMaps},
    {"ports", Shape::kMaps},
    {"livenessProbe", Shape::kMap},
    {"readinessProbe", Shape::kMap},
    {"startupProbe", Shape::kMap},
});

constexpr auto kProbeFields = std::to_array<Field>({
    {"initialDelaySeconds", Shape::kCount},
    {"periodSeconds", Shape::kCount},
    {"timeoutSeconds", Shape::kCount},
    {"successThreshold", Shape::kCount},
    {"failureThreshold", Shape::kCount},
    {"terminationGracePeriodSeconds", Shape::kCount},
    {"exec.command", Shape::kStrings},
    {"httpGet.path", Shape::kString},
    {"httpGet.host", Shape::kString},
    {"httpGet.scheme", Shape::kString},
    {"httpGet.httpHeaders", Shape::kNamedMaps},
    {"tcpSocket.host", Shape::kString},
    {"grpc.service", Shape::kString},
});

std::unexpected<Error> WrongType(const std::string& path, const char* expected,
                                 const Node& found) {
  const bool needs_quotes =
      found.unquoted && std::string_view(expected) == "a string";
  return FieldError(path, std::string("expected ") + expected + ", found " +
                              found.Description() +
                              (needs_quotes ? "; put it in quotes" : ""));
}

Result<void> CheckShape(const Node& node, Shape shape,
                        const std::string& path) {
  if (shape == Shape::kMap) {
    if (!node.IsMap()) return WrongType(path, "a mapping", node);
  } else if (shape == Shape::kString) {
    if (!node.IsString()) return WrongType(path, "a string", node);
  } else if (shape == Shape::kCount) {
    if (node.Integer().value_or(-1) < 0) {
      return WrongType(path, "a whole number from 0", node);
    }
  } else if (!node.IsList()) {
    return WrongType(path, "a list", node);
  }
  for (std::size_t i = 0; node.IsList() && i < node.items.size(); ++i) {
    const Node& item = node.items[i];
    const std::string at = path + "[" + std::to_string(i) + "]";
    Result<void> ok = CheckShape(
        item, shape == Shape::kStrings ? Shape::kString : Shape::kMap, at);
    if (ok && shape == Shape::kNamedMaps) {
      const Node* name = item.Find("name");
      ok = CheckShape(name != nullptr ? *name : Node(), Shape::kString,
                      at + ".name");
    }
    if (!ok) return ok;
  }
  return {};
}

Result<void> CheckFields(const Node& node, std::span<const Field> fields,
                         const std::string& prefix) {
  for (const Field& field : fields) {
    if (!Has(node, field.path)) continue;
    auto ok =
        CheckShape(*node.At(field.path), field.shape, prefix + field.path);
    if (!ok) return ok;
  }
  return {};
}

Result<void> CheckContainer(const Node& container, const std::string& prefix) {
  const std::string_view name = container.TextAt("name");
  if (name.empty() || name.size() > 63 ||
      !std::ranges::all_of(name, IsNameCharacter)) {
    return FieldError(prefix + "name",
                      Quoted(name) +
                          " cannot be a container's name; use at most 63 "
                          "lower-case letters, digits and -");
  }
  Result<void> ok = CheckFields(container, kContainerFields, prefix);
  for (const char* probe :
       {"livenessProbe", "readinessProbe", "startupProbe"}) {
    if (!ok || !Has(container, probe)) continue;
    ok =
        CheckFields(*container.Find(probe), kProbeFields, prefix + probe + ".");
  }
  return ok;
}

bool IsOsLabel(std::string_view key) {
  return key == "kubernetes.io/os" || key == "beta.kubernetes.io/os";
}

bool RequiresWindows(const Node& term) {
  return std::ranges::any_of(
      Items(term, "matchExpressions"), [](const Node& one) {
        const std::span<const Node> values = Items(one, "values");
        return IsOsLabel(one.TextAt("key")) && one.TextAt("operator") == "In" &&
               values.size() == 1 && values.front().text == "windows";
      });
}

// Null if the pod can run on Linux.
const char* FieldThatSelectsWindows(const Node& pod) {
  if (pod.TextAt("spec.os.name") == "windows") return "spec.os.name";
  const Node* selector = pod.At("spec.nodeSelector");
  for (std::size_t i = 0; selector != nullptr && i < selector->keys.size();
       ++i) {
    if (IsOsLabel(selector->keys[i].text) &&
        selector->items[i].text == "windows") {
      return "spec.nodeSelector";
    }
  }
  const std::span<const Node> terms =
      Items(pod,
            "spec.affinity.nodeAffinity."
            "requiredDuringSchedulingIgnoredDuringExecution.nodeSelectorTerms");
  if (terms.empty() || !std::ranges::all_of(terms, RequiresWindows))
    return nullptr;
  return "spec.affinity.nodeAffinity";
}

Result<void> CheckNothingBelow(const Node& ours, const Node& container,
                               const std::string& prefix) {
  const std::string folder = std::string(ours.TextAt("mountPath")) + "/";
  for (const Node& mount : Items(container, "volumeMounts")) {
    const std::string_view path = mount.TextAt("mountPath");
    if (!path.starts_with(folder) || path == folder) continue;
    return FieldError(
        prefix + "volumeMounts",
        Quoted(path) + " is below " + folder +
            ", which Tenure mounts read-only; mount it elsewhere");
  }
  return {};
}

}  // namespace

Result<void> CheckPodFields(const Node& pod) {
  if (auto ok = CheckFields(pod, kPodFields, ""); !ok) return ok;
  if (Items(pod, "spec.containers").empty()) {
    return FieldError("spec.containers", "expected a container, found none");
  }
  if (const char* field = FieldThatSelectsWindows(pod)) {
    return FieldError(field, "the sidecar needs Linux, found windows");
  }
  std::set<std::string_view> names;
  for (const char* list : {"spec.initContainers", "spec.containers"}) {
    std::size_t index = 0;
    for (const Node& container : Items(pod, list)) {
      const std::string prefix = list + ("[" + std::to_string(index++) + "].");
      if (auto ok = CheckContainer(container, prefix); !ok) return ok;
      const std::string_view name = container.TextAt("name");
      if (!names.insert(name).second) {
        return FieldError(prefix + "name", "two containers have the name " +
                                               Quoted(name) + "; rename one");
      }
    }
  }
  names.erase("tenure");
  names.erase("tenure-install");
  if (names.size() > kMaxContainers) {
    return FieldError("spec.containers",
                      "expected at most 100 containers, found more");
  }
  return {};
}

std::vector<ContainerAt> ContainersOf(const Node& pod) {
  std::vector<ContainerAt> all;
  for (const char* list : {"spec.initContainers", "spec.containers"}) {
    const std::span<const Node> containers = Items(pod, list);
    for (std::size_t i = 0; i < containers.size(); ++i) {
      all.push_back({&containers[i], list + ("[" + std::to_string(i) + "]")});
    }
  }
  return all;
}

bool IsNativeSidecar(const Node& container) {
  return container.TextAt("restartPolicy") == "Always";
}

bool HasReservedName(const Node& container) {
  const std::string_view name = container.TextAt("name");
  return name == "tenure" || name == "tenure-install";
}

Result<void> CheckMountPoints(const Node& pod,
                              const std::set<std::string>& controllers) {
  for (const auto& [container, path] : ContainersOf(pod)) {
    const bool controls =
        controllers.contains(std::string(container->TextAt("name")));
    for (const std::string name :
         {"tenure-status", "tenure-bin", "tenure-control"}) {
      const bool reads =
          name == "tenure-status" && path.starts_with("spec.containers");
      if (!controls && !reads) continue;
      auto ok = CheckNothingBelow(InjectedMount(name), *container, path + ".");
      if (!ok) return ok;
    }
  }
  return {};
}

bool RunsTenure(const Node& node, std::string_view command_path) {
  const std::span<const Node> command = Items(node, command_path);
  return !command.empty() && command.front().text == kProgram;
}

bool HasInstaller(const Node& pod) {
  return Named(Items(pod, "spec.initContainers"), "tenure-install") != nullptr;
}

std::vector<std::string> WordsBehindLauncher(const Node& container) {
  std::vector<std::string> words;
  for (const char* field : {"command", "args"}) {
    for (const Node& word : Items(container, field)) words.push_back(word.text);
  }
  const auto start = std::ranges::adjacent_find(
      words, [](const std::string& first, const std::string& second) {
        return first == kProgram && second == "exec";
      });
  return {start, words.end()};
}

std::string_view AnnotationOf(const Node& object, std::string_view key) {
  const Node* all = object.At("metadata.annotations");
  const Node* one = all != nullptr ? all->Find(key) : nullptr;
  return one != nullptr ? std::string_view(one->text) : "";
}

bool IsTrue(const Node& node, std::string_view path) {
  const Node* value = node.At(path);
  return value != nullptr && value->Boolean().value_or(false);
}

bool HasGate(const Node& spec) {
  return Named(Items(spec, "schedulingGates"), kGate) != nullptr;
}

}  // namespace tenure::workload
