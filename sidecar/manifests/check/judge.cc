#include "sidecar/manifests/check/judge.h"

#include <algorithm>
#include <cstddef>
#include <functional>
#include <map>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "sidecar/manifests/check/symptoms.h"
#include "sidecar/manifests/workload/kinds.h"
#include "sidecar/manifests/workload/pod_parts.h"
#include "sidecar/support/base/text.h"

namespace tenure::check {
namespace {

constexpr char kRepairChart[] =
    "A new policy needs a moment: use --wait. Otherwise restore the policy and "
    "its binding with `helm upgrade`.";

std::string Describe(const std::string& kind, const ObjectName& object) {
  return kind + " " + object.name_space + "/" + object.name;
}

std::string Kubectl(const std::string& name_space) {
  return "kubectl -n " + name_space + " ";
}

std::string Counted(std::size_t count, const std::string& noun) {
  return std::to_string(count) + " " + noun + (count == 1 ? "" : "s");
}

// Collects the findings of one check.
class Check {
 public:
  Check(Report* report, std::string name)
      : report_(report), name_(std::move(name)) {}

  void Add(Status status, std::string object, std::string message,
           std::string remedy) {
    Add({status, std::move(object), std::move(message), std::move(remedy)});
  }
  void Add(Finding finding) {
    (finding.status == Status::kNote ? notes_ : findings_)
        .push_back(std::move(finding));
  }
  void Fail(const Workload& workload, std::string message, std::string remedy) {
    Add(Status::kFailed, workload.Title(), std::move(message),
        std::move(remedy));
  }

  // Records that a fact is missing, once for each distinct reason.
  void Unknown(const Error& error, const std::string& by_hand = "") {
    if (!reasons_.insert(error.message).second) return;
    const bool retry = error.code == ErrorCode::kUnavailable;
    if (retry) report_->unavailable = true;
    std::string remedy =
        "Run the check as a user, and in a namespace, that may do this.";
    if (!by_hand.empty()) remedy += " Or try: " + by_hand;
    Add(Status::kNotChecked, "", error.message,
        retry ? "Run the check again." : remedy);
  }

  // `status` and `summary` apply if there are no findings.
  void Finish(Status status, std::string summary) {
    std::ranges::stable_sort(findings_, std::greater(), &Finding::status);
    if (!findings_.empty()) {
      status = findings_.front().status;
      const auto worst = static_cast<std::size_t>(
          std::ranges::count(findings_, status, &Finding::status));
      summary = status == Status::kNotChecked ? "information is missing"
                                              : Counted(worst, "problem");
    }
    report_->checks.push_back({name_, status, std::move(summary),
                               std::move(findings_), std::move(notes_)});
  }

 private:
  Report* const report_;
  const std::string name_;
  std::vector<Finding> findings_;
  std::vector<Finding> notes_;
  std::set<std::string> reasons_;
};

void JudgeCluster(const Facts& facts, Report* report) {
  Check version(report, "version");
  if (facts.version.minor < kOldestMinor) {
    version.Add(Status::kFailed, "",
                "Kubernetes " + facts.version.text + " is too old",
                "Upgrade the cluster to 1.29 or later.");
  }
  version.Finish(Status::kPassed, "Kubernetes " + facts.version.text);

  Check sidecars(report, "native-sidecars");
  if (!facts.native_sidecars) {
    sidecars.Unknown(facts.native_sidecars.error());
  } else if (!*facts.native_sidecars) {
    sidecars.Add(Status::kFailed, "",
                 "the API server drops restartPolicy from init containers",
                 "Enable the feature gate SidecarContainers.");
  }
  sidecars.Finish(Status::kPassed, "init containers can keep running");

  Check crd(report, "crd");
  if (!facts.has_crd) crd.Unknown(facts.has_crd.error());
  if (facts.has_crd.value_or(false)) {
    crd.Finish(Status::kPassed, "the Tenure resource is served");
  } else {
    crd.Finish(Status::kNotApplicable,
               "the optional Tenure resource is not installed");
  }
}

// A policy is optional: it fails only if it is installed and has no effect.
// Returns whether it is in force.
bool JudgePolicy(const Facts& facts, const std::string& policy,
                 const Result<bool>& in_force, Check* check) {
  if (in_force.value_or(false)) return true;
  const bool installed = facts.policies && facts.policies->Has(policy);
  if (in_force && installed) {
    check->Add(Status::kFailed, "",
               "the policy " + policy +
                   " is installed, but had no effect on a dry run",
               kRepairChart);
  } else if (!in_force && (installed || !facts.policies)) {
    check->Unknown(in_force.error());
  }
  return false;
}

Result<bool> InjectsIn(const Facts& facts, const std::string& name_space) {
  const auto found = facts.injects.find(name_space);
  if (found != facts.injects.end()) return found->second;
  return Fail(ErrorCode::kInternal, "no dry run was sent in " + name_space);
}

void JudgePodPolicies(const Facts& facts, Report* report) {
  Check injection(report, "injection");
  if (JudgePolicy(facts, "tenure-inject", InjectsIn(facts, facts.name_space),
                  &injection)) {
    injection.Finish(Status::kPassed, "annotated pods get a sidecar");
  } else {
    injection.Finish(Status::kNotApplicable,
                     "workloads need `tenure inject` or the library chart");
  }

  Check validation(report, "validation");
  if (JudgePolicy(facts, "tenure-check", facts.validates, &validation)) {
    validation.Finish(Status::kPassed,
                      "annotated pods without a sidecar are denied");
  } else {
    validation.Finish(Status::kNotApplicable,
                      "annotated pods without a sidecar are not denied");
  }
}

void JudgeGuard(const Facts& facts, Report* report) {
  Check check(report, "guard");
  const std::string policy = "tenure-guard";
  if (!facts.guard) {
    JudgePolicy(facts, policy, std::unexpected(facts.guard.error()), &check);
    check.Finish(Status::kNotApplicable, "no policy protects Leases");
    return;
  }
  const std::optional<bool>& denies = facts.guard->denies;
  const bool in_force = denies && JudgePolicy(facts, policy, *denies, &check);
  const bool installed = facts.policies && facts.policies->Has(policy);
  if (in_force || installed) {
    for (const ObjectName& lease : facts.guard->exempt) {
      check.Add(Status::kWarning, Describe("Lease", lease),
                "it is exempt from the guard",
                Kubectl(lease.name_space) + "annotate lease " + lease.name +
                    " tenure.dev/unguard-");
    }
  }
  if (in_force) {
    check.Finish(Status::kPassed, "Leases are protected from other writers");
  } else {
    check.Finish(Status::kNotApplicable,
                 denies ? "no policy protects Leases"
                        : "no Lease has the label tenure.dev/guarded");
  }
}

void JudgeBindings(const Facts& facts, Report* report) {
  Check check(report, "policy-bindings");
  if (!facts.policies) check.Unknown(facts.policies.error());
  const InstalledPolicies policies =
      facts.policies.value_or(InstalledPolicies{});
  for (const std::string& name : policies.names) {
    const bool renamed =
        std::ranges::any_of(policies.bound, [&](const std::string& wanted) {
          return wanted.starts_with("tenure-") && name.contains(wanted) &&
                 !policies.names.contains(wanted);
        });
    const bool bound = policies.bound.contains(name);
    if (bound && !renamed) continue;
    check.Add(Status::kFailed, "",
              "the policy " + name +
                  (bound ? " lacks one of its bindings" : " has no binding"),
              renamed
                  ? "Kustomize has renamed the policy, but not its binding's "
                    "spec.policyName. Patch that to " +
                        name + "."
                  : kRepairChart);
  }
  if (policies.names.empty()) {
    check.Finish(Status::kNotApplicable, "no admission policy is installed");
  } else {
    check.Finish(Status::kPassed, "every installed policy is bound");
  }
}

void FailMisspelt(const Workload& workload, Check* check) {
  check->Fail(workload,
              "the annotation " + workload.misspelt +
                  " has no effect; did you mean " + workload.intended + "?",
              "Correct it in the manifest and apply that. If a Job or a pod is "
              "refused only as immutable, delete it and apply again.");
}

// What the settings of a pod or pod template lead to.
void JudgeSettings(const Workload& workload, Check* check) {
  const std::string object = workload.Title();
  if (!workload.cannot_start.empty() && workload.misspelt.empty()) {
    // Before injection, the chart's values may still change the settings.
    check->Add(workload.has_sidecar ? Status::kFailed : Status::kWarning,
               object, "it cannot start: " + workload.cannot_start,
               "Correct it in the manifest and apply that.");
  }
  for (const workload::Hazard& one : workload.hazards) {
    Finding finding = FindingOf(workload, one);
    // Every pod and Job would repeat the notes of its owner.
    if (finding.status == Status::kNote && workload.has_controller) continue;
    check->Add(std::move(finding));
  }
}

// The manifest may name no namespace.
std::string InjectCommand(const Workload& workload,
                          const std::string& flags = "") {
  return "tenure inject --image IMAGE " + flags + "FILE | " +
         Kubectl(workload.object.name_space) + "apply -f -";
}

// For an object that cannot be changed. `deletion` waits until the API server
// has accepted the new object under another name, which needs its Role.
std::string ReplaceCommand(const Workload& workload,
                           const std::string& deletion) {
  return InjectCommand(workload, "-o rbac ") +
         " && tenure inject --image IMAGE FILE | kubectl patch --local -f - "
         R"(-o json --type merge -p '{"metadata":{"name":"dry-run"}}' | )" +
         Kubectl(workload.object.name_space) +
         "create --dry-run=server -f - && " + deletion + " && " +
         InjectCommand(workload);
}

std::string InjectWorkload(const Workload& workload) {
  if (const workload::Kind* kind = workload::FindKind(workload.kind);
      kind->custom) {
    return InjectCommand(workload, "--pod-template " + workload.kind + "=" +
                                       std::string(kind->template_path) + " ");
  }
  if (workload.kind != "Job") {
    if (workload.helm_release.empty()) return InjectCommand(workload);
    // After a failed upgrade, Helm 3 cannot wrap the probes in another one.
    return "Upgrade its Helm release with `tenure inject` as the "
           "post-renderer. If the last upgrade dropped that, first run: "
           "helm -n " +
           workload.object.name_space + " rollback " + workload.helm_release;
  }
  const std::string command = Kubectl(workload.object.name_space) +
                              "delete job " + workload.object.name +
                              " --cascade=foreground";
  return workload.has_controller
             ? "Repair its owner, such as a CronJob. Then delete this Job and "
               "start its run again: " +
                   command
             : "A Job cannot be changed, so replace it: " +
                   ReplaceCommand(workload, command);
}

// The other checks need none of these permissions, so their lack fails nothing.
void JudgeSymptoms(const Facts& facts, Check* check) {
  for (Finding& finding : FindSymptoms(facts)) check->Add(std::move(finding));
  for (const Error& error : facts.unobserved) {
    if (error.code == ErrorCode::kUnavailable) {
      check->Unknown(error);
      continue;
    }
    check->Add(Status::kNote, "", error.message,
               "With that permission, the check finds more problems.");
  }
}

void JudgeControllers(const Facts& facts, Report* report) {
  Check check(report, "workloads");
  if (facts.namespace_missing && !facts.all_namespaces) {
    check.Add(Status::kFailed, "",
              "the namespace " + facts.name_space + " does not exist",
              "Select another one with -n, or all of them with -A.");
  }
  for (const Error& error : facts.controllers.errors) check.Unknown(error);
  for (const Workload& workload : facts.controllers.items) {
    JudgeSettings(workload, &check);
    if (!workload.creation_failure.empty()) {
      check.Fail(workload, "its pods are refused: " + workload.creation_failure,
                 "Remove that cause. For a quota, set tenure.dev/resources.");
    }
    if (!workload.misspelt.empty()) {
      FailMisspelt(workload, &check);
    } else if (workload.Misplaced()) {
      check.Fail(
          workload,
          "its pod template has no annotation tenure.dev/lease or "
          "tenure.dev/group",
          "Put Tenure's annotations under " +
              std::string(workload::FindKind(workload.kind)->template_path) +
              ".metadata.annotations.");
    } else if (workload.NeedsInjection()) {
      const Result<bool> injects = InjectsIn(facts, workload.object.name_space);
      if (!injects) check.Unknown(injects.error());
      if (injects.value_or(true)) continue;
      check.Fail(workload,
                 "its pods need injection, which is not in force in their "
                 "namespace",
                 InjectWorkload(workload));
    }
  }
  JudgeSymptoms(facts, &check);
  check.Finish(Status::kPassed,
               Counted(facts.controllers.items.size(), "workload") +
                   " with Tenure in " +
                   (facts.all_namespaces ? "all namespaces"
                                         : "namespace " + facts.name_space));
}

bool IsForGroup(const Permission& permission) {
  return permission.resource == "leases" && permission.object.name.empty();
}

std::string Verbs(const char* purpose) {
  return " --verb=" + Joined(workload::PermissionVerbs(purpose), ",");
}

std::string GrantCommand(const Permission& permission) {
  const ObjectName& account = permission.account;
  const bool lease = permission.resource == "leases";
  const std::string kubectl = Kubectl(permission.object.name_space);
  // The charts never use this name, so a later `helm install` cannot collide.
  std::string purpose = "label-pod";
  std::string rule = Verbs("label") + " --resource=pods";
  if (IsForGroup(permission)) {
    purpose = "groups:all";
    rule = Verbs("group") + " --resource=leases.coordination.k8s.io";
  } else if (lease) {
    purpose = permission.object.name;
    rule = Verbs("lease") +
           " --resource=leases.coordination.k8s.io --resource-name=" + purpose;
  }
  const std::string role =
      "tenure-check:" + purpose + ":" + account.name_space + ":" + account.name;
  return kubectl + "create role " + role + rule + " && " + kubectl +
         "create rolebinding " + role + " --role=" + role +
         " --serviceaccount=" + account.name_space + ":" + account.name;
}

void JudgeAccess(const Facts& facts, Check* check) {
  // The missing verbs, by permission without its verb.
  std::map<Permission, std::vector<std::string>> missing;
  for (const auto& [permission, allowed] : facts.allowed) {
    const ObjectName& account = permission.account;
    if (!allowed) {
      check->Unknown(allowed.error(),
                     Kubectl(permission.object.name_space) +
                         "auth can-i --list --as=system:serviceaccount:" +
                         account.name_space + ":" + account.name);
    } else if (!*allowed) {
      missing[{account, permission.resource, permission.object, ""}].push_back(
          permission.verb);
    }
  }
  for (const auto& [permission, verbs] : missing) {
    if (IsForGroup(permission)) {
      check->Add(Status::kFailed,
                 Describe("ServiceAccount", permission.account),
                 "it may not " + Joined(verbs) + " Leases in namespace " +
                     permission.object.name_space + ", which a group needs",
                 "To allow it for every Lease of the namespace: " +
                     GrantCommand(permission));
      continue;
    }
    const bool lease = permission.resource == "leases";
    check->Add(Status::kFailed, Describe("ServiceAccount", permission.account),
               "it may not " + Joined(verbs) + " " +
                   (lease ? "the " + Describe("Lease", permission.object)
                          : "pods, which --label-pod needs"),
               (lease ? "" : "To allow it for every pod of the namespace: ") +
                   GrantCommand(permission));
  }
}

void JudgeScope(const Facts& facts, Check* check) {
  for (const auto& [write, denied] : facts.scope_denies) {
    const std::string account = Describe("ServiceAccount", write.account);
    const bool group = write.target == ScopedWrite::Target::kGroup;
    if (!denied) {
      check->Unknown(denied.error());
    } else if (*denied) {
      check->Add(Status::kFailed, account,
                 std::string("the policy ") + kScopePolicy + " denies it the " +
                     Describe(group ? "group" : "Lease", write.object),
                 std::string("List that for this account under `") +
                     (group ? "groups" : "leases") + "` in the chart.");
    }
  }
}

void JudgeMinGenerations(const Facts& facts, Check* check) {
  if (!facts.min_generations) {
    check->Unknown(facts.min_generations.error());
    return;
  }
  for (const auto& [read, allowed] : facts.reads_minimum) {
    if (!allowed) check->Unknown(allowed.error());
    if (allowed.value_or(true)) continue;
    check->Add(Status::kFailed, Describe("ServiceAccount", read.account),
               "it may not get the " + Describe("Tenure", read.object) +
                   ", so its pods ignore minGeneration",
               "Give their sidecars --min-generation=" +
                   std::to_string(facts.min_generations->at(read.object)) +
                   ", or use `tenure inject --rbac=full`.");
  }
}

void JudgePermissions(const Facts& facts, Report* report) {
  Check check(report, "permissions");
  for (const auto& [account, exists] : facts.account_exists) {
    if (!exists) check.Unknown(exists.error());
    if (exists.value_or(true)) continue;
    check.Add(
        Status::kFailed, Describe("ServiceAccount", account),
        "it does not exist, so no pod can be created with it",
        Kubectl(account.name_space) + "create serviceaccount " + account.name);
  }
  JudgeAccess(facts, &check);
  JudgeScope(facts, &check);
  JudgeMinGenerations(facts, &check);
  for (const Listing* listing : {&facts.controllers, &facts.pods}) {
    if (!listing->errors.empty()) check.Unknown(listing->errors.front());
    for (const Workload& workload : listing->items) {
      if (workload.unknown_leases.empty()) continue;
      check.Add(Status::kNotChecked, workload.Title(), workload.unknown_leases,
                "Run `tenure status` in its pod, which reports a missing "
                "permission.");
    }
  }
  check.Finish(Status::kPassed,
               Counted(facts.account_exists.size(), "service account") +
                   " checked, and none lacks a permission");
}

std::string ReplacePod(const Workload& pod) {
  const std::string command =
      Kubectl(pod.object.name_space) + "delete pod " + pod.object.name;
  return pod.has_controller
             ? "Once the workloads check passes, replace it: " + command +
                   " --ignore-not-found"
             : "Delete it and create it again with a sidecar: " +
                   ReplaceCommand(pod, command);
}

void JudgePods(const Facts& facts, Report* report) {
  Check sidecars(report, "sidecars");
  Check gates(report, "scheduling-gates");
  for (const Error& error : facts.pods.errors) {
    sidecars.Unknown(error);
    gates.Unknown(error);
  }
  for (const Workload& pod : facts.pods.items) {
    const std::string kubectl = Kubectl(pod.object.name_space);
    JudgeSettings(pod, &sidecars);
    if (!pod.misspelt.empty()) {
      FailMisspelt(pod, pod.gated ? &gates : &sidecars);
    } else if (pod.gated) {
      gates.Fail(pod, "it was not injected, and waits at tenure.dev/inject",
                 ReplacePod(pod));
    } else if (!pod.has_sidecar) {
      sidecars.Fail(pod, "it has no sidecar, so it runs without the lease",
                    ReplacePod(pod));
    } else if (pod.Unguarded()) {
      sidecars.Fail(pod,
                    "tenure.dev/exec names " + Joined(pod.unwrapped) +
                        ", which does not run under `tenure exec`",
                    ReplacePod(pod));
    } else if (!pod.start_failure.empty()) {
      sidecars.Fail(pod, "its sidecar does not start: " + pod.start_failure,
                    pod.start_failure == "CrashLoopBackOff"
                        ? kubectl + "logs " + pod.object.name + " -c tenure"
                        : kubectl + "describe pod " + pod.object.name);
    }
  }
  const auto ungated = static_cast<std::size_t>(
      std::ranges::count(facts.pods.items, false, &Workload::gated));
  sidecars.Finish(Status::kPassed, Counted(ungated, "pod") +
                                       " checked, and none lacks its sidecar");
  gates.Finish(Status::kPassed, "no pod waits for injection");
}

}  // namespace

Report Judge(const Facts& facts) {
  Report report;
  JudgeCluster(facts, &report);
  JudgePodPolicies(facts, &report);
  JudgeGuard(facts, &report);
  JudgeBindings(facts, &report);
  JudgeControllers(facts, &report);
  JudgePermissions(facts, &report);
  JudgePods(facts, &report);
  const auto forbidden = [](const Listing& listing) {
    return listing.items.empty() &&
           std::ranges::count(listing.errors, ErrorCode::kForbidden,
                              &Error::code) > 0;
  };
  report.forbidden = forbidden(facts.controllers) && forbidden(facts.pods);
  return report;
}

}  // namespace tenure::check
