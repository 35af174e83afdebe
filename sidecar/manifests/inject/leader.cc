#include "sidecar/manifests/inject/leader.h"

#include <cstdint>
#include <set>
#include <utility>

#include "sidecar/manifests/workload/process.h"
#include "sidecar/manifests/workload/trial_needs.h"
#include "sidecar/support/base/trial_variable.h"
#include "sidecar/support/yaml/parse.h"

namespace tenure::inject {
namespace {

void SetUnreadyOnStandby(bool unready, Node* container) {
  std::vector<Node>& env = container->Find("env")->items;
  if (!unready) {
    std::erase_if(env, [](const Node& one) {
      return one.TextAt("name") == kUnreadyStandbyVariable;
    });
  } else if (Named(env, kUnreadyStandbyVariable) == nullptr) {
    env.push_back(Node::Map({{"name", Node::String(kUnreadyStandbyVariable)},
                             {"value", Node::String("true")}}));
  }
}

// REQUIRES: the subject has a leader on trial.
bool LabelsPods(const workload::Subject& subject) {
  return workload::ReadVisibleSettings(*subject.Sidecar())
      .loaded.settings.label_pod;
}

// One replica has two pods during a trial. Without a label to select, its
// Service must learn from their readiness which one runs the command.
void SetReadiness(const Object& object, const workload::Subject& subject,
                  const Services& services) {
  std::set<const Node*> leaders;
  for (const workload::Guarded& one : workload::LeadersOnTrial(subject)) {
    leaders.insert(one.container);
  }
  const bool single = subject.Replicas() <= 1;
  // A Service that an earlier pass saw may be missing from this input.
  if (leaders.empty() || (single && !services.ReachAnyPod(object, subject))) {
    return;
  }
  const bool unready = single && !LabelsPods(subject);
  for (const char* list :
       {"spec.template.spec.initContainers", "spec.template.spec.containers"}) {
    Node* containers = object.node->At(list);
    if (containers == nullptr) continue;
    for (Node& one : containers->items) {
      if (leaders.contains(&one)) SetUnreadyOnStandby(unready, &one);
    }
  }
}

// A topology spread constraint would replace the scheduler's default ones,
// which spread pods over zones.
void AddAntiAffinity(const Object& object) {
  if (!Has(*object.node, "spec.selector")) return;
  Node term = yaml::Literal("{topologyKey: kubernetes.io/hostname}");
  term.Set("labelSelector", *object.node->At("spec.selector"));
  // Otherwise the pods that a rollout is about to delete would count too.
  // Before Kubernetes 1.31, the API server accepts this field and drops it.
  if (object.workload.kind == "Deployment") {
    term.Set("matchLabelKeys", Node::Strings({"pod-template-hash"}));
  }
  object.node->At("spec.template.spec")
      ->Ensure("affinity")
      .Ensure("podAntiAffinity")
      .Set("preferredDuringSchedulingIgnoredDuringExecution",
           Node::List({Node::Map({{"weight", Node::Number(100)},
                                  {"podAffinityTerm", std::move(term)}})}));
}

std::vector<std::string> WhatIsLeftToDo(const workload::Subject& subject,
                                        const Services& services) {
  std::vector<std::string> notes;
  if (workload::LeadersOnTrial(subject).empty()) return notes;
  if (subject.object.TextAt("spec.strategy.type") == "Recreate") {
    notes.emplace_back(
        "with the strategy Recreate, no old pod takes over from a bad release. "
        "The lease already prevents two copies, so remove it unless a volume "
        "needs it");
  }
  if (services.none() && LabelsPods(subject)) {
    notes.emplace_back(
        "its standbys are ready, and the input has no Service. Inject its "
        "Service with it, or add tenure.dev/role: holder to that selector");
  }
  return notes;
}

}  // namespace

std::vector<std::string> PrepareForTrials(const Object& object,
                                          workload::Subject subject,
                                          const Services& services) {
  // A custom resource may have the name of one of these kinds.
  if (object.workload.Group() != "apps") return {};
  std::vector<workload::Process> processes =
      workload::ReadProcesses(subject.pod);
  subject.processes = processes;
  SetReadiness(object, subject, services);
  processes = workload::ReadProcesses(subject.pod);
  subject.processes = processes;
  const workload::TrialNeeds needs = workload::UnmetTrialNeeds(subject);
  std::vector<std::string> notes = WhatIsLeftToDo(subject, services);
  if (needs.anti_affinity) AddAntiAffinity(object);
  const auto raise = [&](const std::string& field, std::int64_t seconds) {
    if (seconds == 0) return;
    object.node->Find("spec")->Set(field, Node::Number(seconds));
    notes.push_back("set spec." + field + " to " + std::to_string(seconds) +
                    ", to outlast a trial");
  };
  raise("minReadySeconds", needs.min_ready_seconds);
  raise("progressDeadlineSeconds", needs.progress_deadline_seconds);
  return notes;
}

}  // namespace tenure::inject
