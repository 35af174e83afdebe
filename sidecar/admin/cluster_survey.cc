#include "sidecar/admin/cluster_survey.h"

#include <algorithm>
#include <expected>
#include <functional>
#include <map>
#include <nlohmann/json_fwd.hpp>
#include <optional>
#include <set>
#include <string_view>
#include <utility>

#include "sidecar/config/lease_name.h"
#include "sidecar/core/authority/kernel/lease_record.h"
#include "sidecar/kubernetes/kube/group_codec.h"
#include "sidecar/kubernetes/kube/http_outcome.h"
#include "sidecar/kubernetes/kube/lease_codec.h"
#include "sidecar/manifests/check/api_documents.h"
#include "sidecar/manifests/check/pod_trial.h"
#include "sidecar/manifests/check/workload.h"
#include "sidecar/manifests/workload/kinds.h"
#include "sidecar/support/base/text.h"
#include "sidecar/support/http/json.h"

namespace tenure::admin {
namespace {

// "" means all namespaces.
std::string ResourcePath(const std::string& api, const std::string& name_space,
                         const std::string& resource) {
  return api +
         (name_space.empty() ? ""
                             : "/namespaces/" + PercentEncoded(name_space)) +
         "/" + resource;
}

class ClusterSurvey {
 public:
  ClusterSurvey(kube::ApiClient* api, check::Facts* facts)
      : api_(api),
        facts_(facts),
        scope_(facts->all_namespaces ? "" : facts->name_space) {}

  void Run() {
    const std::string& name_space = facts_->name_space;
    facts_->namespace_missing =
        !Exists("namespace " + name_space, "/api/v1/namespaces/" + name_space)
             .value_or(true);
    facts_->native_sidecars =
        facts_->version.minor >= check::kSidecarsAlwaysOnMinor
            ? true
            : DryRunPod(name_space, check::NativeSidecarProbe(),
                        [](const kube::HttpAnswer& answer) {
                          return check::ReadNativeSidecarProbe(answer.body);
                        });
    facts_->has_crd = Exists("the Tenure API", "/apis/tenure.dev/v1alpha1");
    facts_->policies = Policies();
    ProbeInjection(name_space);
    facts_->validates = DryRunPod(name_space, check::ValidationProbe(),
                                  DeniedBy("tenure-check"));
    facts_->guard = Guard();
    ListWorkloads();
    ListWorkers();
    if (facts_->has_crd.value_or(false)) ListTenures();
    for (const check::Workload& workload : facts_->controllers.items) {
      if (workload.NeedsInjection()) ProbeInjection(workload.object.name_space);
      ReviewAccess(workload);
      TryPod(workload);
    }
    facts_->now = api_->server_time();
    for (const check::Workload& pod : facts_->pods.items) ReviewAccess(pod);
  }

 private:
  using Interpret = std::function<std::optional<bool>(const kube::HttpAnswer&)>;

  static Interpret DeniedBy(const char* policy) {
    return [policy](const kube::HttpAnswer& answer) {
      return check::ReadDenial(policy, answer.status, answer.body);
    };
  }

  // After one request without a response, the others would only time out too.
  Result<bool> Ask(const std::string& what, std::string_view method,
                   const std::string& target, const std::string& body,
                   const Interpret& interpret, const std::string& user = "") {
    if (outage_) return std::unexpected(*outage_);
    const kube::HttpOutcome outcome = api_->Send(method, target, body, user);
    if (outcome) {
      if (const std::optional<bool> yes = interpret(*outcome)) return *yes;
    }
    const Result<std::string> text = kube::ResponseBody(what, outcome);
    if (text) {
      return Fail(ErrorCode::kUnavailable,
                  "cannot " + what + ": unexpected response");
    }
    if (!outcome) outage_ = text.error();
    return std::unexpected(text.error());
  }

  Result<void> List(const std::string& kind, const std::string& target,
                    const kube::ApiClient::OnItem& on_item) {
    if (outage_) return std::unexpected(*outage_);
    return api_->List(kind, target, on_item);
  }

  Result<bool> Exists(const std::string& what, const std::string& path) {
    return Ask("read " + what, "GET", path, "",
               [](const kube::HttpAnswer& answer) -> std::optional<bool> {
                 if (answer.status != 200 && answer.status != 404) return {};
                 return answer.status == 200;
               });
  }

  Result<bool> Serves(const std::string& api, const std::string& resource) {
    return Ask("discover " + resource, "GET", api, "",
               [&](const kube::HttpAnswer& answer) -> std::optional<bool> {
                 if (answer.status != 200 && answer.status != 404) return {};
                 return answer.status == 200 &&
                        answer.body.contains('"' + resource + '"');
               });
  }

  Result<bool> DryRunPod(const std::string& name_space, const std::string& pod,
                         const Interpret& interpret) {
    return Ask("create a pod as a dry run", "POST",
               ResourcePath("/api/v1", name_space, "pods?dryRun=All"), pod,
               interpret);
  }

  void ProbeInjection(const std::string& name_space) {
    if (facts_->injects.contains(name_space)) return;
    facts_->injects[name_space] =
        DryRunPod(name_space, check::InjectionProbe(),
                  [](const kube::HttpAnswer& answer) {
                    return check::ReadInjectionProbe(answer.body);
                  });
  }

  Result<check::InstalledPolicies> Policies() {
    check::InstalledPolicies policies;
    for (const char* version : {"v1", "v1beta1"}) {
      for (const auto& [kind, prefix] :
           {std::pair{"ValidatingAdmissionPolicy", "validating"},
            std::pair{"MutatingAdmissionPolicy", "mutating"}}) {
        const std::string path =
            std::string("/apis/admissionregistration.k8s.io/") + version + "/" +
            prefix + "admission";
        Result<void> listed = List(
            kind,
            path + "policies?labelSelector=app.kubernetes.io/name%3Dtenure",
            [&policies](const nlohmann::json& policy) {
              policies.names.insert(check::NameOf(policy).name);
            });
        if (!listed && listed.error().code == ErrorCode::kNotFound) continue;
        if (!listed) return std::unexpected(listed.error());
        listed = List(std::string(kind) + "Binding", path + "policybindings",
                      [&policies](const nlohmann::json& binding) {
                        policies.bound.insert(check::PolicyOfBinding(binding));
                      });
        if (!listed) return std::unexpected(listed.error());
      }
    }
    return policies;
  }

  void KeepTrial(const nlohmann::json& lease) {
    const nlohmann::json& annotations =
        http::Member(http::Member(lease, "metadata"), "annotations");
    if (http::TextMember(annotations, kRevisionsAnnotation).empty()) return;
    facts_->trials[check::NameOf(lease)] =
        kube::DecodeLease(http::JsonText(lease));
  }

  void ListWorkers() {
    if (std::ranges::all_of(facts_->pods.items, [](const check::Workload& pod) {
          return pod.groups.empty();
        })) {
      return;
    }
    const Result<void> listed = List(
        "Lease",
        ResourcePath("/apis/coordination.k8s.io/v1", scope_,
                     std::string("leases?labelSelector=") + kube::kGroupLabel),
        [this](const nlohmann::json& lease) { KeepWorker(lease); });
    if (!listed) facts_->unobserved.push_back(listed.error());
  }

  void KeepWorker(const nlohmann::json& lease) {
    const group::Object record = kube::DecodeGroupObject(http::JsonText(lease));
    if (record.revision.empty()) return;
    const nlohmann::json& labels =
        http::Member(http::Member(lease, "metadata"), "labels");
    const check::ObjectName name{
        check::NameOf(lease).name_space,
        std::string(http::TextMember(labels, kube::kGroupLabel))};
    check::Workers& workers = facts_->workers[{name, record.revision}];
    workers.proven |= record.proven;
    if (!record.failing.empty()) workers.failing_pod = PodOf(record.holder);
  }

  Result<check::GuardFacts> Guard() {
    constexpr char kApi[] = "/apis/coordination.k8s.io/v1";
    check::GuardFacts guard;
    std::optional<check::ObjectName> sample;
    const Result<void> listed =
        List("Lease",
             ResourcePath(kApi, scope_,
                          "leases?labelSelector=tenure.dev/guarded%3Dtrue"),
             [&](const nlohmann::json& lease) {
               KeepTrial(lease);
               if (check::IsExemptFromGuard(lease)) {
                 guard.exempt.push_back(check::NameOf(lease));
               } else if (!sample) {
                 sample = check::NameOf(lease);
               }
             });
    if (!listed) return std::unexpected(listed.error());
    if (!sample) return guard;
    const Result<bool> denies = Ask(
        "patch a Lease as a dry run", "PATCH",
        ResourcePath(kApi, sample->name_space,
                     "leases/" + PercentEncoded(sample->name) + "?dryRun=All"),
        check::GuardProbe(), DeniedBy("tenure-guard"));
    if (!denies) return std::unexpected(denies.error());
    guard.denies = *denies;
    return guard;
  }

  void ListWorkloads() {
    const auto add = [this](const std::string& kind, const std::string& api,
                            const std::string& resource,
                            check::Listing* listing) {
      const Result<void> listed =
          List(kind, ResourcePath(api, scope_, resource),
               [&](const nlohmann::json& object) {
                 if (kind == "CronJob") facts_->surroundings.AddCronJob(object);
                 if (kind == "Job") facts_->surroundings.AddJob(object);
                 if (kind == "Pod") facts_->surroundings.AddPod(object);
                 if (auto workload = check::ReadWorkload(kind, object)) {
                   listing->items.push_back(*std::move(workload));
                 } else {
                   facts_->plain.Add(kind, object);
                 }
               });
      if (!listed) listing->errors.push_back(listed.error());
    };
    // The pods of all other controllers are checked as pods.
    for (const workload::Kind& kind : workload::Kinds()) {
      if (kind.resource.empty()) continue;
      const std::string api = "/apis/" + std::string(kind.api_version);
      const std::string resource(kind.resource);
      const Result<bool> served = kind.custom ? Serves(api, resource) : true;
      if (!served) facts_->controllers.errors.push_back(served.error());
      if (!served.value_or(false)) continue;
      add(std::string(kind.name), api, resource, &facts_->controllers);
    }
    // A Service may still select the holder after Tenure was removed.
    ListNeighbors("Service", "/api/v1", "services");
    if (!facts_->controllers.items.empty()) {
      ListNeighbors("PodDisruptionBudget", "/apis/policy/v1",
                    "poddisruptionbudgets");
    }
    add("Pod", "/api/v1",
        "pods?fieldSelector=status.phase!%3DSucceeded,status.phase!%3DFailed",
        &facts_->pods);
    const check::PlainWorkloads& plain = facts_->plain;
    if (plain.HasCopies("Deployment") || plain.HasCopies("Rollout")) {
      ListRevisions("ReplicaSet", "replicasets");
    }
    if (plain.HasCopies("StatefulSet") || plain.HasCopies("DaemonSet")) {
      ListRevisions("ControllerRevision", "controllerrevisions");
    }
  }

  void ListRevisions(const std::string& kind, const std::string& resource) {
    const Result<void> listed =
        List(kind, ResourcePath("/apis/apps/v1", scope_, resource),
             [&](const nlohmann::json& revision) {
               facts_->plain.AddRevision(revision);
             });
    if (!listed) facts_->unobserved.push_back(listed.error());
  }

  void ListNeighbors(const std::string& kind, const std::string& api,
                     const std::string& resource) {
    const Result<void> listed =
        List(kind, ResourcePath(api, scope_, resource),
             [&](const nlohmann::json& object) {
               facts_->surroundings.AddNeighbor(kind, object);
             });
    if (!listed) facts_->unobserved.push_back(listed.error());
  }

  std::optional<check::PodTrial> SendTrial(const std::string& name_space,
                                           const std::string& pod) {
    if (pod.empty() || no_trials_.contains(name_space)) return std::nullopt;
    std::optional<check::PodTrial> trial;
    const Result<bool> tried =
        Ask("create a workload's pod as a dry run", "POST",
            ResourcePath("/api/v1", name_space, "pods?dryRun=All"), pod,
            [&](const kube::HttpAnswer& answer) -> std::optional<bool> {
              trial = check::ReadPodTrial(answer.status, answer.body);
              if (!trial) return std::nullopt;
              return true;
            });
    if (!tried) {
      facts_->unobserved.push_back(tried.error());
      no_trials_.insert(name_space);
    }
    return trial;
  }

  void TryPod(const check::Workload& job) {
    using enum check::PodTrial::Verdict;
    const std::string& name_space = job.object.name_space;
    std::optional<check::PodTrial> trial = SendTrial(name_space, job.trial_pod);
    if (!trial) return;
    if (trial->verdict == kRefusedToCaller) {
      const auto plain =
          SendTrial(name_space, check::WithoutSidecar(job.trial_pod));
      // Quotas are checked after all policies have admitted the pod.
      if (plain && (plain->verdict == kAdmitted || plain->verdict == kNoRoom)) {
        trial->verdict = kSidecarRefused;
      }
    }
    facts_->pod_trials[{job.kind, job.object}] = *trial;
  }

  void ListTenures() {
    const Result<void> listed = List(
        "Tenure", ResourcePath("/apis/tenure.dev/v1alpha1", scope_, "tenures"),
        [this](const nlohmann::json& tenure) {
          facts_->min_generations->emplace(check::NameOf(tenure),
                                           check::MinGenerationOf(tenure));
          facts_->shared_settings.emplace(check::NameOf(tenure),
                                          check::SettingsOfTenure(tenure));
        });
    // The resource is optional, and a namespace's admin may not list it.
    if (!listed && listed.error().code != ErrorCode::kForbidden &&
        listed.error().code != ErrorCode::kNotFound) {
      facts_->min_generations = std::unexpected(listed.error());
    }
  }

  void ReviewMinGenerations(const check::Workload& workload) {
    if (!facts_->min_generations) return;
    for (const auto& [lease, own] : workload.min_generations) {
      const auto shared = facts_->min_generations->find(lease);
      const check::Permission read{workload.account, "tenures", lease, "get"};
      if (shared != facts_->min_generations->end() && shared->second > own &&
          !facts_->reads_minimum.contains(read)) {
        facts_->reads_minimum[read] = Allowed(read);
      }
    }
  }

  void ReviewAccess(const check::Workload& workload) {
    const check::ObjectName& account = workload.account;
    if (!facts_->account_exists.contains(account)) {
      facts_->account_exists[account] = Exists(
          "a service account",
          ResourcePath("/api/v1", account.name_space,
                       "serviceaccounts/" + PercentEncoded(account.name)));
    }
    for (const check::Permission& permission : workload.permissions) {
      if (facts_->allowed.contains(permission)) continue;
      facts_->allowed[permission] = Allowed(permission);
    }
    ReviewMinGenerations(workload);
    using Target = check::ScopedWrite::Target;
    for (const auto& [lease, minimum] : workload.min_generations) {
      TryScope({account, Target::kLease, lease});
    }
    for (const check::ObjectName& group : workload.groups) {
      if (!group.name.empty()) TryScope({account, Target::kGroup, group});
    }
  }

  // RBAC does not show what admission denies, so this writes as the account.
  void TryScope(const check::ScopedWrite& write) {
    const check::ObjectName& account = write.account;
    const std::string& name_space = write.object.name_space;
    const bool absent =
        facts_->policies && !facts_->policies->Has(check::kScopePolicy);
    // The account's name goes into a header.
    if (facts_->scope_denies.contains(write) || absent ||
        !config::CheckNamespace(account.name_space) ||
        !config::CheckLeaseName(account.name)) {
      return;
    }
    // Only an account with a group's Role is subject to the policy.
    const check::Permission create{
        account, "leases", {name_space, ""}, "create"};
    auto [review, added] = creates_any_lease_.try_emplace(create, false);
    if (added) review->second = Allowed(create).value_or(false);
    if (!review->second) return;
    facts_->scope_denies[write] =
        Ask("verify the scope policy by a dry run as a service account", "POST",
            ResourcePath("/apis/coordination.k8s.io/v1", name_space,
                         "leases?dryRun=All"),
            check::ScopeProbe(write), DeniedBy(check::kScopePolicy),
            "system:serviceaccount:" + account.name_space + ":" + account.name);
  }

  Result<bool> Allowed(const check::Permission& permission) {
    const std::string& name_space = permission.object.name_space;
    if (const auto found = no_reviews_.find(name_space);
        found != no_reviews_.end()) {
      return std::unexpected(found->second);
    }
    Result<bool> allowed = Ask(
        "review permissions", "POST",
        ResourcePath("/apis/authorization.k8s.io/v1", name_space,
                     "localsubjectaccessreviews"),
        check::AccessReview(permission), [](const kube::HttpAnswer& answer) {
          return check::ReadAccessReview(answer.body);
        });
    if (!allowed) no_reviews_.emplace(name_space, allowed.error());
    return allowed;
  }

  kube::ApiClient* const api_;
  check::Facts* const facts_;
  const std::string scope_;
  std::optional<Error> outage_;
  std::map<check::Permission, bool> creates_any_lease_;
  std::set<std::string> no_trials_;          // namespaces
  std::map<std::string, Error> no_reviews_;  // by namespace
};

}  // namespace

Result<check::Facts> SurveyCluster(kube::ApiClient* api,
                                   const std::string& name_space,
                                   bool all_namespaces) {
  const Result<std::string> body = kube::ResponseBody(
      "read the cluster's version", api->Send("GET", "/version"));
  if (!body) return std::unexpected(body.error());
  const std::optional<check::ServerVersion> version =
      check::ReadServerVersion(*body);
  if (!version) {
    return Fail(
        ErrorCode::kUnavailable,
        "/version has no version of Kubernetes; is this an API server?");
  }
  check::Facts facts;
  facts.version = *version;
  facts.name_space = name_space;
  facts.all_namespaces = all_namespaces;
  ClusterSurvey(api, &facts).Run();
  return facts;
}

}  // namespace tenure::admin
