#include "sidecar/manifests/inject/objects.h"

#include <algorithm>
#include <cstddef>
#include <optional>
#include <set>
#include <utility>

#include "sidecar/manifests/inject/limits.h"
#include "sidecar/manifests/inject/stray_annotations.h"
#include "sidecar/manifests/workload/annotations.h"
#include "sidecar/support/base/text.h"

namespace tenure::inject {
namespace {

Result<void> Collect(Object object, const Workload* list,
                     const Options& options, std::vector<Object>* objects) {
  const auto refuse = [&](const std::string& problem) {
    return Fail(ErrorCode::kInvalidArgument, object.Place() + problem);
  };
  if (!object.node->IsMap()) {
    return refuse("expected a Kubernetes object, found " +
                  object.node->Description());
  }
  object.workload = DescribeObject(*object.node, list, options);
  if (object.workload.kind.empty() || object.workload.api_version.empty()) {
    return refuse(
        std::string(object.workload.kind.empty() ? "kind" : "apiVersion") +
        ": it is missing; every Kubernetes object has one");
  }
  Node* items = object.node->Find("items");
  if (items == nullptr || !items->IsList() ||
      !object.workload.kind.ends_with("List")) {
    if (objects->size() == kMaxObjects) {
      return refuse("expected at most 100000 objects, found more");
    }
    object.index = objects->size();
    objects->push_back(std::move(object));
    return {};
  }
  Node* metadata = object.node->Find("metadata");
  if (metadata != nullptr) {
    const auto ok = CheckNoStrayAnnotation(
        *metadata, nullptr, "it has no effect here; move it to a pod template");
    if (!ok) return refuse("metadata." + ok.error().message);
  }
  for (std::size_t i = 0; i < items->items.size(); ++i) {
    Object item;
    item.document = object.document;
    item.node = &items->items[i];
    item.item = object.item + (object.item.empty() ? "" : ".") + "items[" +
                std::to_string(i) + "]";
    auto ok = Collect(std::move(item), &object.workload, options, objects);
    if (!ok) return ok;
  }
  return {};
}

std::string WorkloadTitles(const std::vector<Object>& objects) {
  std::vector<std::string> titles;
  for (const Object& object : objects) {
    if (!object.workload.template_path) continue;
    titles.push_back(titles.size() < 10 ? object.workload.Title() : "...");
    if (titles.size() > 10) break;
  }
  return titles.empty() ? "the input has no workload"
                        : "the input has " + Joined(titles);
}

// The workloads that are not skipped. Without a selector, all of them.
std::vector<Object*> Matching(const std::optional<std::string>& selector,
                              std::vector<Object>* objects) {
  std::vector<Object*> found;
  for (Object& object : *objects) {
    if (object.workload.template_path && !object.skipped &&
        (!selector || object.workload.Matches(*selector))) {
      found.push_back(&object);
    }
  }
  return found;
}

// Without a selector, annotations go to the only workload, and --replicas to
// the only annotated one.
Result<void> Select(const Options& options, std::vector<Object>* objects) {
  const auto select = [&](const std::optional<std::string>& selector) {
    const std::vector<Object*> found = Matching(selector, objects);
    for (Object* object : found) object->selected = true;
    return found.size();
  };
  if (options.selected.empty() && !options.annotations.empty() &&
      select(std::nullopt) != 1) {
    return Fail(ErrorCode::kInvalidArgument,
                "pass --workload=KIND/NAME to say which workload gets the "
                "annotations; " +
                    WorkloadTitles(*objects));
  }
  if (options.selected.empty() && options.replicas > 0) {
    if (std::ranges::count_if(*objects, &Object::AsksForInjection) != 1) {
      return Fail(ErrorCode::kInvalidArgument,
                  "pass --workload=KIND/NAME to say which workload gets "
                  "--replicas; " +
                      WorkloadTitles(*objects));
    }
    std::ranges::find_if(*objects, &Object::AsksForInjection)->selected = true;
  }
  for (const std::string& selector : options.selected) {
    const std::size_t count = select(selector);
    if (count == 1) continue;
    return workload::FieldError(
        "--workload " + selector,
        count == 0 ? "there is no such workload; " + WorkloadTitles(*objects)
                   : "it matches several workloads; write NAMESPACE/KIND/NAME");
  }
  return {};
}

// Calls `change` for each workload that the flag's selector matches.
Result<void> ForMatches(const std::string& flag, const std::string& selector,
                        std::vector<Object>* objects, const auto& change) {
  const std::vector<Object*> found = Matching(selector, objects);
  std::ranges::for_each(found, change);
  if (!found.empty()) return {};
  return workload::FieldError(
      flag + " " + selector,
      "there is no such workload; " + WorkloadTitles(*objects));
}

Result<void> Distribute(const Options& options, std::vector<Object>* objects) {
  const auto add = [](const auto& annotations, Object* object) {
    for (const auto& [name, value] : annotations) {
      object->annotations.push_back({name, value});
    }
  };
  for (Object& object : *objects) {
    if (object.selected) add(options.annotations, &object);
  }
  for (const auto& own : options.own_annotations) {
    auto ok = ForMatches("--annotation", own.first, objects,
                         [&](Object* object) { add(own.second, object); });
    if (!ok) return ok;
  }
  for (const std::string& selector : options.own_accounts) {
    auto ok = ForMatches("--own-account", selector, objects,
                         [](Object* one) { one->gets_own_account = true; });
    if (!ok) return ok;
  }
  return {};
}

}  // namespace

std::string Object::Place() const {
  return document->place + (item.empty() ? "" : ", " + item) +
         (workload.kind.empty() ? "" : " (" + workload.Title() + ")") + ": ";
}

std::string Object::NamespaceOr(const std::string& fallback) const {
  return workload.name_space.empty() ? fallback : workload.name_space;
}

const Node* Object::PodAnnotations() const {
  const auto& path = workload.template_path;
  const Node* pod = path && !skipped ? node->At(*path) : nullptr;
  return pod != nullptr ? pod->At("metadata.annotations") : nullptr;
}

bool Object::AsksForInjection() const {
  const Node* own = PodAnnotations();
  return IsNamedByFlags() ||
         (own != nullptr && (own->Find("tenure.dev/lease") != nullptr ||
                             own->Find("tenure.dev/group") != nullptr));
}

std::string DefaultNamespace(std::span<const Object> objects,
                             const Options& options) {
  // Many charts name the release's namespace in only some of their objects.
  std::set<std::string> named;
  for (const Object& one : objects) named.insert(one.workload.name_space);
  named.erase("");
  return options.name_space.empty() && named.size() == 1 ? *named.begin()
                                                         : options.name_space;
}

Result<std::vector<Object>> FindObjects(std::vector<Document>* documents,
                                        const Options& options) {
  std::vector<Object> objects;
  for (Document& document : *documents) {
    if (document.root.IsNull()) continue;
    Object object;
    object.document = &document;
    object.node = &document.root;
    const auto ok = Collect(std::move(object), nullptr, options, &objects);
    if (!ok) return std::unexpected(ok.error());
  }
  for (Object& object : objects) {
    object.skipped =
        std::ranges::any_of(options.skipped, [&](const std::string& selector) {
          return object.workload.Matches(selector);
        });
  }
  Result<void> ok = Select(options, &objects);
  if (ok) ok = Distribute(options, &objects);
  if (!ok) return std::unexpected(ok.error());
  for (Object& object : objects) {
    object.takes_accept_flag =
        options.selected.empty() || object.IsNamedByFlags();
  }
  return objects;
}

}  // namespace tenure::inject
