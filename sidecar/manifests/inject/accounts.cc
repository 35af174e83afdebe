#include "sidecar/manifests/inject/accounts.h"

#include <algorithm>
#include <string_view>

#include "sidecar/manifests/workload/pod_fields.h"
#include "sidecar/manifests/workload/process.h"
#include "sidecar/support/base/text.h"
#include "sidecar/support/yaml/parse.h"

namespace tenure::inject {
namespace {

constexpr char kAutomount[] = "automountServiceAccountToken";
constexpr std::size_t kMostTitles = 10;

std::string OwnAccountName(const Workload& workload) {
  std::string name = ("tenure-" + workload.Selector()).substr(0, 253);
  std::ranges::replace(name, '/', '-');
  // A generateName ends with a dash.
  return name.substr(0, name.find_last_not_of("-.") + 1);
}

std::optional<bool> StatedAutomount(const Node* spec_or_account) {
  const Node* value =
      spec_or_account != nullptr ? spec_or_account->Find(kAutomount) : nullptr;
  return value != nullptr ? value->Boolean() : std::nullopt;
}

// A token for another audience, such as Vault, is of no use at the API server.
bool IsApiToken(const Node& source) {
  const std::string_view audience =
      source.TextAt("serviceAccountToken.audience");
  return Has(source, "serviceAccountToken") &&
         (audience.empty() || audience.contains("kubernetes"));
}

bool MountsToken(const Node& container, const Node& pod) {
  return std::ranges::any_of(
      Items(container, "volumeMounts"), [&](const Node& mount) {
        const Node* volume =
            Named(Items(pod, "spec.volumes"), mount.TextAt("name"));
        return volume != nullptr &&
               std::ranges::any_of(Items(*volume, "projected.sources"),
                                   IsApiToken);
      });
}

// All but Tenure's own, and those with `exec --direct`.
std::vector<const Node*> ApplicationContainers(const Node& pod) {
  const std::vector<workload::Process> processes = workload::ReadProcesses(pod);
  std::vector<const Node*> found;
  for (const workload::ContainerAt& one : workload::ContainersOf(pod)) {
    const auto needs_token = [&](const workload::Process& process) {
      return process.NeedsPermissions() &&
             process.container == one.container->TextAt("name");
    };
    if (!workload::HasReservedName(*one.container) &&
        std::ranges::none_of(processes, needs_token)) {
      found.push_back(one.container);
    }
  }
  return found;
}

std::string PowersOf(const Permissions& permissions) {
  std::vector<std::string> powers;
  if (permissions.label_pod) {
    powers.emplace_back("patch every pod in the namespace for --label-pod");
  }
  if (!permissions.groups.empty()) {
    powers.emplace_back("write every Lease in the namespace for its group");
  }
  return Joined(powers, " and ");
}

// The mappings that name a service account, such as the pods' specs in a custom
// resource.
void CollectSpecs(const Node& node, std::vector<const Node*>* specs) {
  if (!node.TextAt("serviceAccountName").empty()) specs->push_back(&node);
  for (const Node& item : node.items) CollectSpecs(item, specs);
}

}  // namespace

std::string DescribeOwnAccount(const Workload& workload) {
  return "the account " + OwnAccountName(workload) +
         ", whose token only the sidecar has. Pull secrets in this input "
         "follow it, but cloud identities do not. If the workload runs with "
         "the old account, delete it first; if the `groups` of Tenure's chart "
         "list that account, list the new one";
}

Accounts::Accounts(const Options& options, std::span<const Object> input)
    : name_space_(DefaultNamespace(input, options)) {
  for (const Object& one : input) {
    const Workload& own = one.workload;
    if (own.kind == "ServiceAccount" && own.Group().empty()) {
      accounts_[{one.NamespaceOr(name_space_), own.name}] = one.node;
    } else if (own.kind.ends_with("RoleBinding")) {
      if (!own.name.starts_with(kRbacNamePrefix)) AddBinding(one);
    } else if (one.node->TextAt("type") ==
               "kubernetes.io/service-account-token") {
      AddTokenHolder(one, workload::AnnotationOf(
                              *one.node, "kubernetes.io/service-account.name"));
    }
  }
  for (const Object& one : input) {
    if (!one.workload.template_path) AddOther(one);
  }
}

void Accounts::AddOther(const Object& object) {
  std::vector<const Node*> specs;
  CollectSpecs(*object.node, &specs);
  for (const Node* spec : specs) {
    const std::string account(spec->TextAt("serviceAccountName"));
    if (Automounts(object, spec, account)) AddTokenHolder(object, account);
  }
}

bool Accounts::Automounts(const Object& object, const Node* spec,
                          const std::string& account) const {
  return StatedAutomount(spec).value_or(
      StatedAutomount(FindAccount(object, account)).value_or(true));
}

void Accounts::AddTokenHolder(const Object& object, std::string_view account) {
  token_holders_.emplace(account, Reference{object.NamespaceOr(name_space_),
                                            object.workload.Title()});
}

void Accounts::AddBinding(const Object& binding) {
  for (const Node& subject : Items(*binding.node, "subjects")) {
    if (subject.TextAt("kind") != "ServiceAccount") continue;
    std::string name_space(subject.TextAt("namespace"));
    if (name_space.empty()) name_space = binding.NamespaceOr(name_space_);
    bindings_.emplace(subject.TextAt("name"),
                      Reference{name_space, binding.workload.Title()});
  }
}

const Node* Accounts::FindAccount(const Object& object,
                                  const std::string& name) const {
  const auto found = accounts_.find({object.NamespaceOr(name_space_), name});
  return found == accounts_.end() ? nullptr : found->second;
}

std::vector<std::string> Accounts::Find(const References& references,
                                        const Object& object,
                                        const std::string& account) const {
  const std::string name_space = object.NamespaceOr(name_space_);
  std::vector<std::string> titles;
  for (auto [it, end] = references.equal_range(account);
       it != end && titles.size() <= kMostTitles; ++it) {
    const Reference& one = it->second;
    if (name_space.empty() || one.name_space.empty() ||
        one.name_space == name_space) {
      titles.push_back(titles.size() < kMostTitles ? one.title : "more");
    }
  }
  return titles;
}

Result<std::optional<Node>> Accounts::GiveOwnAccount(const Object& object,
                                                     Node* pod) const {
  const std::string old = AccountOf(*pod);
  const Node name = Node::String(OwnAccountName(object.workload));
  if (old == name.text) return std::nullopt;
  if (const auto lost = Find(bindings_, object, old); !lost.empty()) {
    return workload::FieldError("--own-account",
                                "its program would lose the permissions of " +
                                    Joined(lost) + "; leave out this flag");
  }
  Node account = yaml::Literal("{apiVersion: v1, kind: ServiceAccount}");
  account.Set("metadata", MetadataBeside(*object.node, name.text,
                                         object.workload.name_space));
  account.Set(kAutomount, Node::Unquoted("false"));
  if (const Node* earlier = FindAccount(object, old);
      earlier != nullptr && Has(*earlier, "imagePullSecrets")) {
    account.Set("imagePullSecrets", *earlier->Find("imagePullSecrets"));
  }
  Node* spec = pod->Find("spec");
  spec->Set("serviceAccountName", name);
  // The API server copies each of the two fields to the other. If a rollback
  // removed only the first, the pod would keep an account that is gone.
  spec->Set("serviceAccount", name);
  spec->Set(kAutomount, Node::Unquoted("false"));
  return account;
}

void Accounts::AddPod(const Object& object, const Node& pod) {
  const std::vector<const Node*> containers = ApplicationContainers(pod);
  Pod& own = pods_[object.index];
  own.account = AccountOf(pod);
  own.projects_token = std::ranges::any_of(
      containers, [&](const Node* one) { return MountsToken(*one, pod); });
  if (own.projects_token ||
      (!containers.empty() &&
       Automounts(object, pod.Find("spec"), own.account))) {
    AddTokenHolder(object, own.account);
  }
}

std::vector<workload::Hazard> Accounts::FindHazards(
    const Object& object, const Permissions& permissions) const {
  const std::string powers = PowersOf(permissions);
  if (powers.empty()) return {};
  const Pod& pod = pods_.at(object.index);
  const std::vector<std::string> holders =
      Find(token_holders_, object, pod.account);
  const std::vector<std::string> bindings =
      Find(bindings_, object, pod.account);
  // The first of the two hazards explains the flag.
  const std::string flag = "pass --own-account=" + object.workload.Selector();
  std::string own_account =
      flag + " for " + DescribeOwnAccount(object.workload) + ". Or ";
  if (!bindings.empty() || pod.projects_token) own_account.clear();
  std::vector<workload::Hazard> found;
  if (!holders.empty()) {
    std::string remedy = own_account;
    if (!bindings.empty())
      remedy += "if no program needs " + bindings.front() + ", ";
    remedy +=
        "withhold the token there, with automountServiceAccountToken: false";
    if (own_account.empty() && permissions.groups.empty()) {
      remedy +=
          ". If its Service only serves metrics, replace --label-pod with "
          "tenure.dev/standby: ready, and accept ready-standbys";
    }
    found.push_back(workload::MakeHazard("application-token", "spec",
                                         {powers, Joined(holders), remedy}));
    if (!own_account.empty()) own_account = flag + " or ";
  }
  if (pod.account == "default") {
    // The RoleBinding moves to the new account, which stops the old pods.
    found.push_back(workload::MakeHazard(
        "default-account", "spec",
        {powers, own_account +
                     "create a service account for this workload, and set "
                     "serviceAccountName while none of its pods runs"}));
  }
  return found;
}

}  // namespace tenure::inject
