#include "sidecar/manifests/inject/inject.h"

#include <algorithm>
#include <cstddef>
#include <iterator>
#include <map>
#include <optional>
#include <set>
#include <tuple>
#include <utility>

#include "sidecar/manifests/inject/accounts.h"
#include "sidecar/manifests/inject/annotate.h"
#include "sidecar/manifests/inject/hazard_review.h"
#include "sidecar/manifests/inject/kustomize.h"
#include "sidecar/manifests/inject/leader.h"
#include "sidecar/manifests/inject/limits.h"
#include "sidecar/manifests/inject/marker.h"
#include "sidecar/manifests/inject/objects.h"
#include "sidecar/manifests/inject/pod.h"
#include "sidecar/manifests/inject/rbac.h"
#include "sidecar/manifests/inject/refusal.h"
#include "sidecar/manifests/inject/removed_fields.h"
#include "sidecar/manifests/inject/replicas.h"
#include "sidecar/manifests/inject/services.h"
#include "sidecar/manifests/inject/stray_annotations.h"
#include "sidecar/manifests/workload/annotations.h"
#include "sidecar/manifests/workload/hazard.h"
#include "sidecar/manifests/workload/kinds.h"
#include "sidecar/manifests/workload/neighbors.h"
#include "sidecar/manifests/workload/request.h"
#include "sidecar/support/base/text.h"
#include "sidecar/support/yaml/write.h"

namespace tenure::inject {
namespace {

// Kind, namespace and name.
using ObjectKey = std::tuple<std::string, std::string, std::string>;

ObjectKey KeyOf(const Node& object) {
  return {std::string(object.TextAt("kind")),
          std::string(object.TextAt("metadata.namespace")),
          std::string(object.TextAt("metadata.name"))};
}

// In the pod, `tenure check` and the chart's policy see them too.
// REQUIRES: the pod has annotations.
void Accept(const std::set<std::string>& hazards, Node* pod) {
  std::set<std::string> all = workload::AcceptedHazards(*pod);
  if (std::ranges::includes(all, hazards)) return;
  all.insert(hazards.begin(), hazards.end());
  const std::vector<std::string> names(all.begin(), all.end());
  pod->At("metadata.annotations")
      ->Set(workload::kAcceptAnnotation, Node::String(Joined(names, ",")));
}

// An injected workload takes about 70 KiB as a tree, and 4 KiB as text.
Node WrittenFor(const Document& document, const Node& object) {
  return yaml::Written(document.json ? WriteJson(object) : WriteYaml(object));
}

// One pass over all objects of the input.
class Injector {
 public:
  Injector(const Options& options, std::vector<Object>* objects,
           Refusal* refusal)
      : options_(options),
        refusal_(refusal),
        accounts_(options, *objects),
        review_(options, *objects, &accounts_, refusal),
        services_(options, *objects) {
    if (options.replicas > 0) replicator_.emplace(options, *objects);
    for (Object& object : *objects) {
      if (object.workload.name.starts_with(kRbacNamePrefix)) {
        existing_rbac_[KeyOf(*object.node)] = &object;
      }
      if (object.workload.kind == "ServiceAccount") {
        account_objects_[{object.workload.name_space, object.workload.name}] =
            &object.workload;
      }
      const Node* own = object.PodAnnotations();
      for (std::size_t i = 0; own != nullptr && i < own->keys.size(); ++i) {
        if (!own->keys[i].text.starts_with(workload::kAnnotationPrefix))
          continue;
        on_pods_.emplace(own->keys[i].text, own->items[i].text);
      }
    }
  }

  // Both add what they find to the refusal.
  void Visit(const Object& object);
  void Review();
  // REQUIRES: nothing is refused.
  Result<Injected> Finish(const std::vector<InputFile>& files,
                          std::vector<Document>* documents);

 private:
  bool PrintsPatches() const {
    return options_.output == OutputKind::kKustomize ||
           options_.output == OutputKind::kTransformer;
  }
  Result<void> Replicate(const Object& object);
  std::optional<Node> GiveOwnAccount(const Object& object, Node* pod);
  // False if the workload does not ask for Tenure.
  Result<bool> InjectWorkload(const Object& object, Node* pod);
  void RecordChange(const Object& object, const Node& before);
  Result<void> AddRbac(const Object& object, const std::vector<Node>& wanted);
  void SelectHolders();
  void WarnOfLeases();

  const Options& options_;
  Refusal* const refusal_;
  AnnotationSet on_pods_;
  std::set<std::string> leases_;  // that the workloads hold
  std::vector<const Object*> lease_objects_;
  // By namespace and name.
  std::map<std::pair<std::string, std::string>, const Workload*>
      account_objects_;
  std::size_t workloads_ = 0;
  std::vector<std::string> warnings_;
  std::vector<std::string> notes_;
  Accounts accounts_;
  HazardReview review_;
  const Services services_;
  std::optional<Replicator> replicator_;
  std::vector<const Object*> markers_;
  std::vector<Node> patches_;
  std::set<const Document*> changed_;
  std::map<ObjectKey, Object*> existing_rbac_;  // from an earlier pass
  std::map<ObjectKey, std::string> all_rbac_;   // as YAML
  std::map<const Document*, std::vector<Node>> new_rbac_;
};

void Injector::Visit(const Object& object) {
  const Workload& workload = object.workload;
  const auto report = [&](const auto& result) {
    if (!result) refusal_->AddError(object, result.error().message);
  };
  if (!object.skipped && workload.kind == "Lease")
    lease_objects_.push_back(&object);
  if (!object.skipped && IsMarker(workload)) markers_.push_back(&object);
  // It may share a Service.
  if (object.skipped && workload.template_path &&
      Has(*object.node, *workload.template_path)) {
    review_.AddPlainWorkload(object);
  }
  // A Lease has annotations of its own, such as tenure.dev/paused.
  if (object.skipped || workload.Group() == "coordination.k8s.io" ||
      workload.Group() == "tenure.dev") {
    return;
  }
  if (!workload.template_path) {
    review_.AddOther(object);
    return report(CheckOtherKind(workload, *object.node, on_pods_));
  }
  const std::string& path = *workload.template_path;
  Node* pod = object.node->At(path);
  Result<bool> injected = false;
  if (pod != nullptr && pod->IsMap()) {
    injected = InjectWorkload(object, pod);
    if (!injected.value_or(false)) review_.AddPlainWorkload(object);
  } else if (object.IsNamedByFlags()) {
    injected =
        workload::FieldError(path, "expected a pod template, found none");
  }
  const std::size_t assumed = refusal_->assumptions().count();
  report(CheckNoStrayAnnotation(*object.node, object.node->At(path),
                                "it has no effect here; move it to " + path +
                                    (path.empty() ? "" : ".") +
                                    "metadata.annotations",
                                object.annotations));
  // Otherwise the pod may only lack the annotations that are to be moved.
  if (refusal_->assumptions().count() == assumed) report(injected);
  // In nested lists, the indentation could outgrow the text.
  if (changed_.contains(object.document) && !object.item.contains('.') &&
      !workload.name.starts_with(kRbacNamePrefix)) {
    *object.node = options_.output == OutputKind::kManifests
                       ? WrittenFor(*object.document, *object.node)
                       : Node();
  }
}

Result<void> Injector::Replicate(const Object& object) {
  if (!replicator_ || !object.selected) return {};
  const Result<Replicated> done = replicator_->Replicate(object);
  if (!done) return std::unexpected(done.error());
  for (const std::string& note : done->notes) {
    notes_.push_back(object.Place() + note);
  }
  for (const std::string& warning : done->warnings) {
    warnings_.push_back(object.Place() + warning);
  }
  for (const std::string& one : done->obstacles)
    refusal_->AddError(object, one);
  return {};
}

std::optional<Node> Injector::GiveOwnAccount(const Object& object, Node* pod) {
  if (!object.gets_own_account) return std::nullopt;
  auto account = accounts_.GiveOwnAccount(object, pod);
  if (!account) {
    refusal_->AddError(object, account.error().message);
  } else if (account->has_value()) {
    notes_.push_back(object.Place() + "gave it " +
                     DescribeOwnAccount(object.workload));
  }
  return std::move(account).value_or(std::nullopt);
}

Result<bool> Injector::InjectWorkload(const Object& object, Node* pod) {
  const Workload& workload = object.workload;
  std::string prefix = workload.template_path.value_or("");
  if (!prefix.empty()) prefix += '.';
  const auto refuse = [&](const Error& error) {
    return Fail(error.code, prefix + error.message);
  };
  const Node before = *object.node;
  if (const auto ok = Annotate(object.annotations, pod); !ok) {
    return refuse(ok.error());
  }
  refusal_->assumptions().ApplyTo(object);
  if (auto ok = Replicate(object); !ok) return std::unexpected(ok.error());
  // A new field beside the pod template may have moved it.
  pod = object.node->At(workload.template_path.value_or(""));
  const bool job = workload::MakesJobPods(workload.kind, *pod);
  const auto read = workload::ReadRequest(*pod, workload.kind);
  if (!read) return refuse(read.error());
  if (!read->has_value()) {
    if (!object.IsNamedByFlags() && !object.gets_own_account) return false;
    return refuse(
        workload::AnnotationError(
            "lease", "it is missing; pass --lease=NAME or --group=NAME")
            .error());
  }
  const workload::PodRequest& request = **read;
  const PodInjection injection{request, options_, job};
  if (const auto ok = CheckImage(injection, *pod); !ok) {
    refusal_->AddOnce(object, prefix + ok.error().message);
  }
  if (workload.name.empty() ||
      (PrintsPatches() && !Has(before, "metadata.name"))) {
    return workload::FieldError("metadata.name", "expected a name, found none");
  }
  ++workloads_;
  const auto permissions = RequiredPermissions(request, options_.rbac);
  if (!permissions) return refuse(permissions.error());
  for (const auto& [name_space, names] : permissions->leases) {
    leases_.insert(names.begin(), names.end());
  }
  if (object.takes_accept_flag) Accept(options_.accepted, pod);
  std::optional<Node> account = GiveOwnAccount(object, pod);
  std::vector<std::string> warnings;
  Result<void> ok = InjectPod(injection, pod, &warnings);
  if (!ok) return refuse(ok.error());
  for (const std::string& warning : warnings) {
    warnings_.push_back(object.Place().append(prefix).append(warning));
  }
  for (const std::string& note :
       PrepareForTrials(object, review_.SubjectOf(object), services_)) {
    notes_.push_back(object.Place() + note);
  }
  auto rbac =
      RbacObjects(workload, *object.node, request, *permissions, options_);
  if (!rbac) return std::unexpected(rbac.error());
  if (account) rbac->insert(rbac->begin(), *std::move(account));
  ok = AddRbac(object, *rbac);
  if (!ok) return std::unexpected(ok.error());
  review_.AddWorkload(object, before, *permissions);
  RecordChange(object, before);
  return true;
}

void Injector::RecordChange(const Object& object, const Node& before) {
  const Workload& workload = object.workload;
  if (before != *object.node) changed_.insert(object.document);
  if (PrintsPatches()) {
    const Node& pod = *before.At(workload.template_path.value_or(""));
    const auto account = account_objects_.find(
        {workload.name_space,
         std::string(pod.TextAt("spec.serviceAccountName"))});
    AppendPatches(workload,
                  account == account_objects_.end() ? nullptr : account->second,
                  before, *object.node, &patches_);
  } else if (Has(before, "metadata.resourceVersion")) {
    MarkRemovedFields(before, object.node);
  }
}

Result<void> Injector::AddRbac(const Object& object,
                               const std::vector<Node>& wanted) {
  for (const Node& one : wanted) {
    const std::string text = WriteYaml(one);
    const auto [known, added] = all_rbac_.emplace(KeyOf(one), text);
    if (!added && known->second != text) {
      return workload::FieldError(
          "metadata.name",
          "an earlier workload has the same name but needs other "
          "permissions; rename one of them");
    }
    if (!added) continue;
    const auto existing = existing_rbac_.find(known->first);
    if (existing == existing_rbac_.end()) {
      new_rbac_[object.document].push_back(WrittenFor(*object.document, one));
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

void Injector::SelectHolders() {
  for (const auto& [service, leader, reason] :
       services_.OfLeaders(review_.Outlines())) {
    if (!reason.empty()) {
      notes_.push_back(service->Place()
                           .append("kept its selector, because ")
                           .append(reason));
      continue;
    }
    review_.AddLabelledService(leader, *service);
    const Node before = *service->node;
    service->node->At("spec.selector")
        ->Set(workload::kRoleLabel, Node::String("holder"));
    notes_.push_back(service->Place() +
                     "added tenure.dev/role: holder to its selector");
    changed_.insert(service->document);
    if (PrintsPatches()) {
      AppendPatches(service->workload, nullptr, before, *service->node,
                    &patches_);
    }
  }
}

void Injector::WarnOfLeases() {
  for (const Object* lease : lease_objects_) {
    if (!leases_.contains(lease->workload.name)) continue;
    warnings_.push_back(
        lease->Place() +
        "applying this Lease again after a prune or a replace frees it while "
        "its "
        "holder still works; remove it, since the sidecar creates it");
  }
}

void Injector::Review() {
  SelectHolders();
  std::ranges::move(review_.Finish(), std::back_inserter(warnings_));
  WarnOfLeases();
}

Result<Injected> Injector::Finish(const std::vector<InputFile>& files,
                                  std::vector<Document>* documents) {
  Injected result{"", std::move(warnings_), std::move(notes_)};
  if (workloads_ == 0) {
    constexpr char kNothing[] =
        "no workload was injected; add the annotation tenure.dev/lease or "
        "tenure.dev/group to a pod template, or pass --lease or --group";
    // Such as a post-renderer without the flags that annotate the chart.
    if (!markers_.empty()) {
      return Fail(ErrorCode::kInvalidArgument,
                  markers_.front()->Place() + kNothing +
                      ". To deploy without Tenure, remove this document");
    }
    if (options_.output != OutputKind::kManifests) {
      return Fail(ErrorCode::kInvalidArgument, kNothing);
    }
    result.warnings.emplace_back(kNothing);
  }
  if (!markers_.empty())
    patches_.push_back(DeletionPatch(markers_.front()->workload));
  if (options_.output == OutputKind::kKustomize) {
    result.text = KustomizeComponent(std::move(patches_), !all_rbac_.empty());
    result.warnings.emplace_back(
        "a component runs before the patches of its kustomization, so a patch "
        "can remove the guard unnoticed; -o transformer fails the build then");
    return result;
  }
  if (options_.output == OutputKind::kTransformer) {
    result.text = KustomizeTransformers(patches_);
    return result;
  }
  if (options_.output == OutputKind::kRbac) {
    for (const auto& [key, one] : all_rbac_) {
      result.text += "---\n" + one;
    }
    return result;
  }
  if (files.size() == 1 && changed_.empty() && new_rbac_.empty() &&
      markers_.empty()) {
    result.text = files.front().bytes;
    return result;
  }
  for (const Object* marker : markers_) {
    if (!marker->item.empty()) changed_.insert(marker->document);
  }
  RemoveMarkers(markers_);
  for (Document& document : *documents) {
    if (!changed_.contains(&document) && !new_rbac_.contains(&document)) {
      continue;
    }
    // The Role comes first: the chart's policy refuses a pod without one.
    std::vector<Node>& rbac = new_rbac_[&document];
    if (document.root.TextAt("kind") == "List") {
      std::vector<Node>& items = document.root.Ensure("items").items;
      items.insert(items.begin(), std::make_move_iterator(rbac.begin()),
                   std::make_move_iterator(rbac.end()));
    } else {
      document.replacement = std::move(rbac);
    }
    document.replacement.push_back(std::move(document.root));
  }
  all_rbac_.clear();
  Result<std::string> text = WriteDocuments(std::move(*documents));
  if (!text) return std::unexpected(text.error());
  result.text = *std::move(text);
  return result;
}

// The result has no meaning unless the refusal is still empty.
Result<Injected> RunPass(const std::vector<InputFile>& files,
                         const Options& options, Refusal* refusal) {
  Result<std::vector<Document>> documents = ReadDocuments(files);
  if (!documents) return std::unexpected(documents.error());
  Result<std::vector<Object>> objects = FindObjects(&*documents, options);
  if (!objects) return std::unexpected(objects.error());
  if (std::cmp_greater(
          std::ranges::count_if(*objects, &Object::AsksForInjection),
          kMaxWorkloads)) {
    return Fail(ErrorCode::kInvalidArgument,
                "expected at most 5000 annotated workloads, found more; split "
                "the input");
  }
  Injector injector(options, &*objects, refusal);
  const std::size_t assumed = refusal->assumptions().count();
  for (const Object& object : *objects) injector.Visit(object);
  // A workload that awaits its repair would mislead the rules for its
  // neighbors.
  if (refusal->assumptions().count() == assumed) injector.Review();
  return refusal->empty() ? injector.Finish(files, &*documents) : Injected{};
}

}  // namespace

Result<Injected> Inject(const std::vector<InputFile>& files,
                        const Options& options) {
  Refusal refusal(options);
  for (int pass = 0; pass < kMaxPasses; ++pass) {
    const std::size_t assumed = refusal.assumptions().count();
    Result<Injected> result = RunPass(files, options, &refusal);
    if (refusal.empty()) return result;
    if (refusal.assumptions().count() == assumed) break;
  }
  return Fail(ErrorCode::kInvalidArgument, refusal.Text());
}

}  // namespace tenure::inject
