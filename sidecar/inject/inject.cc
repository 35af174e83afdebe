#include "sidecar/inject/inject.h"

#include <cstddef>
#include <map>
#include <optional>
#include <set>
#include <tuple>
#include <utility>

#include "sidecar/inject/advice.h"
#include "sidecar/inject/annotations.h"
#include "sidecar/inject/kustomize.h"
#include "sidecar/inject/limits.h"
#include "sidecar/inject/objects.h"
#include "sidecar/inject/pod.h"
#include "sidecar/inject/pod_fields.h"
#include "sidecar/inject/rbac.h"
#include "sidecar/inject/request.h"
#include "sidecar/yaml/write.h"

namespace tenure::inject {
namespace {

// Kind, namespace and name.
using ObjectKey = std::tuple<std::string, std::string, std::string>;

ObjectKey KeyOf(const Node& object) {
  return {std::string(object.TextAt("kind")),
          std::string(object.TextAt("metadata.namespace")),
          std::string(object.TextAt("metadata.name"))};
}

// Puts the annotations of the command line on a pod or pod template.
Result<void> Annotate(const Options& options, Node* pod) {
  Node* parent = pod;
  for (const char* field : {"metadata", "annotations"}) {
    parent = &parent->Ensure(field);
    if (parent->IsNull() || parent->IsMap()) continue;
    return FieldError(
        parent == pod->Find("metadata") ? "metadata" : "metadata.annotations",
        "expected a mapping, found " + parent->Description());
  }
  for (const auto& [name, value] : options.annotations) {
    parent->Set(kAnnotationPrefix + name, Node::String(value));
  }
  return {};
}

bool MakesJobPods(const Workload& workload, const Node& pod) {
  const Node* labels = pod.At("metadata.labels");
  return workload.kind == "Job" || workload.kind == "CronJob" ||
         (labels != nullptr &&
          labels->Find("batch.kubernetes.io/job-name") != nullptr);
}

// One run over all objects of the input.
class Injector {
 public:
  Injector(const Options& options, std::vector<Object>* objects)
      : options_(options) {
    for (Object& object : *objects) {
      if (object.workload.name.starts_with(kRbacNamePrefix)) {
        existing_rbac_[KeyOf(*object.node)] = &object;
      }
    }
  }

  Result<void> Visit(const Object& object);
  Result<Injected> Finish(const std::vector<InputFile>& files,
                          std::vector<Document>* documents);

 private:
  Result<void> InjectWorkload(const Object& object, Node* pod);
  Result<void> AddRbac(const Object& object, const Request& request);

  const Options& options_;
  const PodParts parts_;
  std::size_t workloads_ = 0;
  std::vector<std::string> warnings_;
  std::vector<Node> patches_;
  std::set<const Document*> changed_;
  std::map<ObjectKey, Object*> existing_rbac_;  // from an earlier pass
  std::map<ObjectKey, Node> all_rbac_;
  std::map<const Document*, std::vector<Node>> new_rbac_;
};

Result<void> Injector::Visit(const Object& object) {
  const Workload& workload = object.workload;
  // A Lease has annotations of its own, such as tenure.dev/paused.
  if (object.skipped || workload.Group() == "coordination.k8s.io" ||
      workload.Group() == "tenure.dev") {
    return {};
  }
  if (!workload.template_path) {
    return CheckNoStrayAnnotation(
        *object.node, nullptr,
        "this kind is no built-in workload, so it would run unguarded; move "
        "the annotation to a pod template, pass --pod-template KIND=PATH for a "
        "custom resource, or pass --skip " +
            workload.Title() + " to leave it to the admission policy");
  }
  const std::string& path = *workload.template_path;
  Node* pod = object.node->At(path);
  if (pod != nullptr && pod->IsMap()) {
    if (auto ok = InjectWorkload(object, pod); !ok) return ok;
  } else if (object.selected) {
    return FieldError(path, "expected a pod template, found none");
  }
  return CheckNoStrayAnnotation(*object.node, pod,
                                "it has no effect here; move it to " + path +
                                    (path.empty() ? "" : ".") +
                                    "metadata.annotations");
}

Result<void> Injector::InjectWorkload(const Object& object, Node* pod) {
  const Workload& workload = object.workload;
  std::string prefix = workload.template_path.value_or("");
  if (!prefix.empty()) prefix += '.';
  const auto refuse = [&](const Error& error) {
    return Fail(error.code, prefix + error.message);
  };
  const Node before = *object.node;
  if (object.selected && !options_.annotations.empty()) {
    if (const auto ok = Annotate(options_, pod); !ok) return refuse(ok.error());
  }
  const Result<std::optional<Request>> read = ReadRequest(*pod, options_);
  if (!read) return refuse(read.error());
  if (!read->has_value()) {
    if (!object.selected) return {};
    return refuse(
        AnnotationError("lease",
                        "it is missing; pass --lease NAME or --group NAME")
            .error());
  }
  const Request& request = **read;
  if (workload.name.empty() || (options_.output == OutputKind::kKustomize &&
                                !Has(before, "metadata.name"))) {
    return FieldError("metadata.name", "expected a name, found none");
  }
  if (++workloads_ > kMaxWorkloads) {
    return Fail(ErrorCode::kInvalidArgument,
                "expected at most 5000 annotated workloads, found more; split "
                "the input");
  }
  std::vector<std::string> warnings =
      AdviceFor(workload, *object.node, request, options_);
  const auto ok =
      InjectPod({request, options_, parts_, MakesJobPods(workload, *pod)}, pod,
                &warnings);
  if (!ok) return refuse(ok.error());
  for (const std::string& warning : warnings) {
    warnings_.push_back(object.Place().append(prefix).append(warning));
  }
  if (before != *object.node) changed_.insert(object.document);
  if (options_.output == OutputKind::kKustomize) {
    AppendPatches(workload, before, *object.node, &patches_);
  }
  return AddRbac(object, request);
}

Result<void> Injector::AddRbac(const Object& object, const Request& request) {
  auto wanted = RbacObjects(object.workload, *object.node, request, options_);
  if (!wanted) return std::unexpected(wanted.error());
  for (Node& one : *wanted) {
    const auto [known, added] = all_rbac_.emplace(KeyOf(one), one);
    if (!added && known->second != one) {
      return FieldError("metadata.name",
                        "an earlier workload has the same name but needs other "
                        "permissions; rename one of them");
    }
    if (!added) continue;
    const auto existing = existing_rbac_.find(known->first);
    if (existing == existing_rbac_.end()) {
      new_rbac_[object.document].push_back(std::move(one));
      continue;
    }
    // Other tools may have added labels, so only the permissions are updated.
    const Object& earlier = *existing->second;
    const std::string& field = one.keys.back().text;
    if (earlier.skipped || earlier.node->Ensure(field) == one.items.back()) {
      continue;
    }
    earlier.node->Set(field, one.items.back());
    changed_.insert(earlier.document);
    warnings_.push_back(earlier.Place() + field +
                        ": replaced by what the annotations and flags give");
  }
  return {};
}

Result<Injected> Injector::Finish(const std::vector<InputFile>& files,
                                  std::vector<Document>* documents) {
  Injected result{"", std::move(warnings_)};
  if (workloads_ == 0) {
    constexpr char kNothing[] =
        "no workload was injected; add the annotation tenure.dev/lease or "
        "tenure.dev/group to a pod template, or pass --lease or --group";
    if (options_.output != OutputKind::kManifests) {
      return Fail(ErrorCode::kInvalidArgument, kNothing);
    }
    result.warnings.emplace_back(kNothing);
  }
  if (options_.output == OutputKind::kKustomize) {
    result.text = KustomizeComponent(std::move(patches_), !all_rbac_.empty());
    return result;
  }
  if (options_.output == OutputKind::kRbac) {
    for (const auto& [key, one] : all_rbac_) {
      result.text += "---\n" + WriteYaml(one);
    }
    return result;
  }
  if (files.size() == 1 && changed_.empty() && new_rbac_.empty()) {
    result.text = files.front().bytes;
    return result;
  }
  for (Document& document : *documents) {
    if (!changed_.contains(&document) && !new_rbac_.contains(&document)) {
      continue;
    }
    // The Role comes first: the chart's policy refuses a pod without one.
    std::vector<Node>& rbac = new_rbac_[&document];
    if (document.root.TextAt("kind") == "List") {
      std::vector<Node>& items = document.root.Ensure("items").items;
      items.insert(items.begin(), rbac.begin(), rbac.end());
    } else {
      document.replacement = std::move(rbac);
    }
    document.replacement.push_back(std::move(document.root));
  }
  Result<std::string> text = WriteDocuments(*documents);
  if (!text) return std::unexpected(text.error());
  result.text = *std::move(text);
  return result;
}

}  // namespace

Result<Injected> Inject(const std::vector<InputFile>& files,
                        const Options& options) {
  Result<std::vector<Document>> documents = ReadDocuments(files);
  if (!documents) return std::unexpected(documents.error());
  Result<std::vector<Object>> objects = FindObjects(&*documents, options);
  if (!objects) return std::unexpected(objects.error());
  Injector injector(options, &*objects);
  for (const Object& object : *objects) {
    if (const auto ok = injector.Visit(object); !ok) {
      return Fail(ok.error().code, object.Place() + ok.error().message);
    }
  }
  return injector.Finish(files, &*documents);
}

}  // namespace tenure::inject
