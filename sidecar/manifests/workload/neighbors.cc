#include "sidecar/manifests/workload/neighbors.h"

#include <algorithm>
#include <ranges>
#include <string_view>
#include <tuple>

#include "sidecar/manifests/workload/kinds.h"
#include "sidecar/manifests/workload/pod_fields.h"
#include "sidecar/manifests/workload/services.h"
#include "sidecar/manifests/workload/standbys.h"
#include "sidecar/support/base/text.h"

namespace tenure::workload {
namespace {

using Found = std::vector<std::pair<std::size_t, Hazard>>;

std::string NamespaceOf(const Node& object, const std::string& fallback) {
  const std::string_view own = object.TextAt("metadata.namespace");
  return own.empty() ? fallback : OneLine(own, 253);
}

// Whether it wants its work while the release's other workloads run.
bool RunsBesideOthers(const Subject& subject) {
  // Argo CD ignores Helm's hooks beside its own.
  std::string events(AnnotationOf(subject.object, "argocd.argoproj.io/hook"));
  if (events.empty()) events = AnnotationOf(subject.object, "helm.sh/hook");
  const std::vector<std::string> hooks = Split(events, ',');
  const auto is_alone = [](const std::string& hook) {
    const std::string_view event = Trimmed(hook);
    return event == "pre-install" || event == "post-delete" ||
           event == "PostDelete";
  };
  return subject.kind != "Pod" && subject.Replicas() > 0 &&
         !IsTrue(subject.object, "spec.suspend") &&
         (hooks.empty() || !std::ranges::all_of(hooks, is_alone));
}

// Whether `one` should replace `chosen`, which may be null, as the workload
// that stands for several. One that does not accept the hazard is preferred, so
// that the verdict does not depend on their order.
bool Replaces(const Outline& one, const Outline* chosen, const char* hazard) {
  return chosen == nullptr ||
         (chosen->accepted.contains(hazard) && !one.accepted.contains(hazard));
}

void AddSharedLeases(std::span<const Outline* const> workloads, Found* found) {
  std::map<std::pair<std::string, std::string>, const Outline*> keepers;
  for (const Outline* one : workloads) {
    if (one->makes_jobs) continue;
    for (const auto& [lease, programs] : one->leases) {
      const Outline*& keeper = keepers[lease];
      if (Replaces(*one, keeper, "competing-commands")) keeper = one;
    }
  }
  for (std::size_t i = 0; i < workloads.size(); ++i) {
    const bool job = workloads[i]->makes_jobs;
    for (const auto& [lease, programs] : workloads[i]->leases) {
      const auto keeper = keepers.find(lease);
      if (keeper == keepers.end()) continue;
      // Two workloads with one program are each other's standbys on purpose.
      if (!job && keeper->second->leases.at(lease) == programs) continue;
      found->emplace_back(
          i, MakeHazard(job ? "shared-lease" : "competing-commands",
                        "metadata.annotations",
                        {lease.second, keeper->second->title}));
    }
  }
}

// Of two CronJobs that both ask, the later one is reported, unless the other
// accepts it.
void AddSkippedCronJobs(std::span<const Outline* const> workloads,
                        Found* found) {
  constexpr char kHazard[] = "competing-commands";
  constexpr std::size_t kMostRivals = 50;  // bounds the time for huge inputs
  std::map<std::pair<std::string, std::string>, std::vector<std::size_t>> users;
  for (std::size_t i = 0; i < workloads.size(); ++i) {
    const std::optional<CronJobWork>& work = workloads[i]->cron_job;
    if (!work) continue;
    for (const std::string& lease : work->leases) {
      users[{work->name_space, lease}].push_back(i);
    }
  }
  std::set<std::size_t> reported;
  for (const auto& [lease, all] : users) {
    for (const std::size_t i : all) {
      for (const std::size_t k : all | std::views::take(kMostRivals)) {
        const CronJobWork& rival = *workloads[k]->cron_job;
        const auto [blamed, other] = workloads[k]->accepted.contains(kHazard)
                                         ? std::pair(k, i)
                                         : std::pair(i, k);
        if (reported.contains(blamed) || (k > i && rival.asks) ||
            !workloads[i]->cron_job->LosesWorkTo(rival)) {
          continue;
        }
        reported.insert(blamed);
        found->emplace_back(
            blamed, MakeHazard(kHazard, "metadata.annotations",
                               {lease.second, workloads[other]->title}));
      }
    }
  }
}

void AddSharedGroupWork(std::span<const Outline* const> workloads,
                        Found* found) {
  std::map<GroupWork, std::pair<const Outline*, const Program*>> owners;
  for (const Outline* one : workloads) {
    for (const GroupWorker& worker : one->group_workers) {
      auto& owner = owners[worker.work];
      if (Replaces(*one, owner.first, worker.work.HazardName())) {
        owner = {one, &worker.program};
      }
    }
  }
  for (std::size_t i = 0; i < workloads.size(); ++i) {
    for (const GroupWorker& worker : workloads[i]->group_workers) {
      const auto& [owner, program] = owners.at(worker.work);
      if (owner == workloads[i] || *program == worker.program) continue;
      found->emplace_back(i, worker.SharesWith(owner->title));
    }
  }
}

// Finds the workloads of a selector without a search through all of them.
class LabelIndex {
 public:
  explicit LabelIndex(std::span<const Outline* const> workloads)
      : workloads_(workloads) {
    for (std::size_t i = 0; i < workloads.size(); ++i) {
      const Outline& one = *workloads[i];
      having_[{one.name_space, "", ""}].push_back(i);
      for (const auto& [key, value] : one.labels) {
        having_[{one.name_space, key, value}].push_back(i);
      }
    }
  }

  std::vector<std::size_t> SelectedBy(const Neighbor& neighbor) const {
    std::span<const std::size_t> fewest = Having({neighbor.name_space, "", ""});
    for (const auto& [key, value] : neighbor.selector) {
      if (key == kRoleLabel) continue;
      const auto some = Having({neighbor.name_space, key, value});
      if (some.size() < fewest.size()) fewest = some;
    }
    std::vector<std::size_t> selected;
    for (const std::size_t i : fewest) {
      if (SelectsAnyRole(neighbor.selector, workloads_[i]->labels)) {
        selected.push_back(i);
      }
    }
    return selected;
  }

 private:
  using Key = std::tuple<std::string, std::string, std::string>;

  std::span<const std::size_t> Having(const Key& key) const {
    const auto found = having_.find(key);
    if (found == having_.end()) return {};
    return found->second;
  }

  const std::span<const Outline* const> workloads_;
  std::map<Key, std::vector<std::size_t>> having_;
};

bool MatchesExpressions(const Node& budget, const Labels& labels) {
  return std::ranges::all_of(
      Items(budget, "selector.matchExpressions"), [&](const Node& term) {
        const auto label = labels.find(std::string(term.TextAt("key")));
        const std::string_view op = term.TextAt("operator");
        const bool has = label != labels.end() &&
                         (op == "Exists" || op == "DoesNotExist" ||
                          std::ranges::count(Items(term, "values"),
                                             label->second, &Node::text) > 0);
        return has == (op == "In" || op == "Exists");
      });
}

// The workload to blame, if the budget would allow an eviction with ready
// standbys, and allows none as they are. It counts all the pods that it covers.
std::optional<std::size_t> FindBlocker(
    const Node& budget, std::span<const Outline* const> workloads,
    std::span<const std::size_t> selected) {
  std::optional<std::size_t> blocker;
  std::int64_t replicas = 0;
  std::int64_t ready = 0;
  for (const std::size_t i : selected) {
    const Outline& one = *workloads[i];
    if (one.makes_jobs || !MatchesExpressions(budget, one.labels)) continue;
    const std::int64_t most_ready = one.most_ready.value_or(one.replicas);
    replicas += one.replicas;
    ready += std::min(most_ready, one.replicas);
    if (!blocker && most_ready < one.replicas) blocker = i;
  }
  // ScaledCount multiplies it.
  replicas = std::min<std::int64_t>(replicas, INT32_MAX);
  const auto most =
      ScaledCount(budget.Find("maxUnavailable"), replicas, Rounding::kUp);
  const std::int64_t needed =
      most ? replicas - *most
           : ScaledCount(budget.Find("minAvailable"), replicas, Rounding::kUp)
                 .value_or(0);
  return needed < replicas && needed >= ready ? blocker : std::nullopt;
}

// The workload to blame, if none of those selected can get kRoleLabel.
std::optional<std::size_t> FindUnlabelled(
    std::span<const Outline* const> workloads,
    std::span<const std::size_t> selected) {
  std::optional<std::size_t> first;
  for (const std::size_t i : selected) {
    if (workloads[i]->labels_pods.value_or(false)) return std::nullopt;
    if (workloads[i]->labels_pods.has_value() &&
        Replaces(*workloads[i], first ? workloads[*first] : nullptr,
                 "unset-label")) {
      first = i;
    }
  }
  return first;
}

std::vector<ServicePort> PortsOfService(const Node& service) {
  std::vector<ServicePort> ports;
  for (const Node& port : Items(service, "spec.ports")) {
    const std::int64_t number = CountAt(port, "port", 0);
    const std::string target = Has(port, "targetPort")
                                   ? port.Find("targetPort")->text
                                   : std::to_string(number);
    ports.push_back({number, target,
                     port.TextAt("name").contains("metrics") ||
                         target.contains("metrics")});
  }
  return ports;
}

// The route to each selected workload, with that workload's index.
std::vector<std::pair<std::size_t, Route>> RoutesOf(
    const Neighbor& service, std::span<const Outline* const> workloads,
    std::span<const std::size_t> selected) {
  std::vector<const Outline*> servers;
  for (const std::size_t i : selected) {
    if (workloads[i]->serves && servers.size() < 2) {
      servers.push_back(workloads[i]);
    }
  }
  std::vector<std::pair<std::size_t, Route>> routes;
  for (const std::size_t i : selected) {
    if (!workloads[i]->serves) continue;
    const Outline* other =
        servers.size() < 2 ? nullptr
                           : servers[servers.front() == workloads[i] ? 1 : 0];
    routes.emplace_back(i, Route{service, *workloads[i], other});
  }
  return routes;
}

// Reports the selected workloads whose standbys get requests, up to the first
// that does not accept it. Adapts the remedies for unready standbys.
void JudgeRoutes(const std::vector<std::pair<std::size_t, Route>>& routes,
                 Found* found, std::map<std::size_t, Hazard>* unready) {
  bool reported = false;
  for (const auto& [i, route] : routes) {
    if (unready->contains(i)) route.AdaptRemedy(&unready->at(i));
    auto hazard = reported ? std::nullopt : route.FindReadyStandbys();
    if (!hazard) continue;
    reported = !route.workload.accepted.contains(hazard->name);
    found->emplace_back(i, *std::move(hazard));
  }
}

}  // namespace

Labels LabelsAt(const Node& node, const char* path) {
  Labels labels;
  const Node* map = node.At(path);
  for (std::size_t i = 0; map != nullptr && i < map->keys.size(); ++i) {
    labels.emplace(map->keys[i].text, map->items[i].text);
  }
  return labels;
}

Hazard Outline::Own(Hazard hazard) const {
  hazard.accepted = accepted.contains(hazard.name);
  if (!hazard.field.empty()) hazard.field.insert(0, field_prefix);
  return hazard;
}

Outline OutlineOf(const Subject& subject, const std::string& name_space) {
  Outline outline;
  outline.title = OneLine(subject.kind, 80) + "/" +
                  OneLine(subject.object.TextAt("metadata.name"), 253);
  outline.name_space = NamespaceOf(subject.object, name_space);
  outline.field_prefix = subject.FieldPrefix();
  outline.labels = LabelsAt(subject.pod, "metadata.labels");
  outline.accepted = AcceptedHazards(subject.pod);
  outline.labels_pods =
      outline.labels.contains(kRoleLabel) || MayLabelPod(subject);
  outline.has_tenure = !subject.processes.empty();
  outline.makes_jobs = MakesJobPods(subject.kind, subject.pod);
  // A pod is counted with its controller.
  outline.replicas = subject.kind == "Pod" ? 0 : subject.Replicas();
  outline.most_ready = MostReadyPods(subject);
  // The pods of a chart's tests and hooks often have its labels too.
  outline.serves = !outline.makes_jobs && !RunsToCompletion(subject.pod) &&
                   (subject.kind != "Pod" ||
                    Items(subject.object, "metadata.ownerReferences").empty());
  if (const Process* sidecar = subject.Sidecar()) {
    outline.has_label_flag =
        ReadVisibleSettings(*sidecar).loaded.settings.label_pod;
  }
  if (HasReadyStandbys(subject)) {
    outline.standbys = Outline::Standbys::kReady;
  } else if (HasReadyStandbyInTrials(subject)) {
    outline.standbys = Outline::Standbys::kReadyInTrials;
  }
  outline.unready_standbys = FindUnreadyStandbys(subject);
  outline.ports = PortsOf(subject);
  if (!RunsBesideOthers(subject)) return outline;
  for (const Guarded& guarded : subject.GuardedContainers()) {
    if (guarded.init && !outline.makes_jobs) continue;
    const Claim claim = ClaimOf(subject, *guarded.exec);
    for (const std::string& lease : claim.leases) {
      const std::string& where =
          claim.name_space.empty() ? outline.name_space : claim.name_space;
      outline.leases[{where, lease}].insert(ProgramOf(*guarded.container));
    }
  }
  outline.cron_job = CronJobWorkOf(subject);
  if (outline.cron_job && outline.cron_job->name_space.empty()) {
    outline.cron_job->name_space = outline.name_space;
  }
  outline.group_workers = GroupWorkersOf(subject);
  for (GroupWorker& one : outline.group_workers) {
    if (one.work.name_space.empty()) one.work.name_space = outline.name_space;
  }
  return outline;
}

std::optional<Neighbor> ReadNeighbor(const std::string& kind,
                                     const Node& object,
                                     const std::string& name_space) {
  Neighbor neighbor;
  neighbor.name_space = NamespaceOf(object, name_space);
  neighbor.name = OneLine(object.TextAt("metadata.name"), 253);
  if (kind == "Service") {
    neighbor.selector = LabelsAt(object, "spec.selector");
    if (neighbor.selector.empty() ||
        object.TextAt("spec.type") == "ExternalName") {
      return std::nullopt;
    }
    neighbor.ports = PortsOfService(object);
    neighbor.headless = object.TextAt("spec.clusterIP") == "None";
    return neighbor;
  }
  // A budget that covers other pods too may allow evictions after all.
  if (kind != "PodDisruptionBudget" || !Has(object, "spec.selector") ||
      CountAt(object, "status.disruptionsAllowed", 0) > 0) {
    return std::nullopt;
  }
  neighbor.selector = LabelsAt(object, "spec.selector.matchLabels");
  if (neighbor.selector.contains(kRoleLabel)) return std::nullopt;
  neighbor.is_budget = true;
  neighbor.spec = *object.Find("spec");
  return neighbor;
}

bool SelectsAnyRole(const Labels& selector, const Labels& labels) {
  return std::ranges::all_of(selector, [&](const auto& wanted) {
    const auto label = labels.find(wanted.first);
    return wanted.first == kRoleLabel ||
           (label != labels.end() && label->second == wanted.second);
  });
}

std::vector<ServiceOfLeader> FindServicesOfLeaders(
    std::span<const Outline* const> workloads,
    std::span<const Neighbor> services) {
  std::vector<ServiceOfLeader> found;
  const LabelIndex index(workloads);
  for (std::size_t i = 0; i < services.size(); ++i) {
    for (const auto& [leader, route] :
         RoutesOf(services[i], workloads, index.SelectedBy(services[i]))) {
      if (!route.CouldSelectHolder()) continue;
      found.push_back({i, leader, route.ReasonToKeep()});
      break;
    }
  }
  return found;
}

std::vector<const Neighbor*> FindOrphanedServices(
    std::span<const Outline* const> workloads,
    std::span<const Neighbor> neighbors) {
  std::vector<const Neighbor*> found;
  const LabelIndex index(workloads);
  for (const Neighbor& one : neighbors) {
    const auto role = one.selector.find(kRoleLabel);
    if (role == one.selector.end()) continue;
    const bool is_role = role->second == "holder" || role->second == "standby";
    if (std::ranges::none_of(index.SelectedBy(one), [&](std::size_t i) {
          const Outline& workload = *workloads[i];
          return (is_role && workload.has_tenure) ||
                 std::ranges::includes(workload.labels, one.selector);
        })) {
      found.push_back(&one);
    }
  }
  return found;
}

Found FindNeighborHazards(std::span<const Outline* const> workloads,
                          std::span<const Neighbor> neighbors) {
  Found found;
  AddSharedLeases(workloads, &found);
  AddSkippedCronJobs(workloads, &found);
  AddSharedGroupWork(workloads, &found);
  const LabelIndex index(workloads);
  std::map<std::size_t, Hazard> unready;
  for (std::size_t i = 0; i < workloads.size(); ++i) {
    const std::optional<Hazard>& hazard = workloads[i]->unready_standbys;
    if (hazard) unready.emplace(i, *hazard);
  }
  for (const Neighbor& neighbor : neighbors) {
    const std::vector<std::size_t> selected = index.SelectedBy(neighbor);
    if (!neighbor.is_budget && !neighbor.selector.contains(kRoleLabel)) {
      JudgeRoutes(RoutesOf(neighbor, workloads, selected), &found, &unready);
      continue;
    }
    const std::optional<std::size_t> victim =
        neighbor.is_budget ? FindBlocker(neighbor.spec, workloads, selected)
                           : FindUnlabelled(workloads, selected);
    if (!victim) continue;
    found.emplace_back(
        *victim,
        MakeHazard(neighbor.is_budget ? "blocked-drain" : "unset-label",
                   "metadata.annotations", {neighbor.name}));
    if (!neighbor.is_budget) {
      found.back().second.annotation = {"flags", "--label-pod"};
    }
  }
  found.insert(found.end(), unready.begin(), unready.end());
  for (auto& [i, hazard] : found) hazard = workloads[i]->Own(std::move(hazard));
  return found;
}

}  // namespace tenure::workload
