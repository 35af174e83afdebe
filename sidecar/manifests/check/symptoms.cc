#include "sidecar/manifests/check/symptoms.h"

#include <algorithm>
#include <optional>
#include <set>
#include <string>
#include <utility>

#include "sidecar/core/authority/policy/revisions_text.h"
#include "sidecar/manifests/check/obstacle.h"
#include "sidecar/manifests/workload/neighbors.h"
#include "sidecar/support/base/text.h"

namespace tenure::check {
namespace {

using workload::Hazard;
using workload::MakeHazard;
using workload::Neighbor;

bool HasLasted(const std::optional<WallTime>& since, Duration time,
               const Facts& facts) {
  return since && facts.now &&
         std::max<Duration>(facts.now->since_epoch - since->since_epoch, {}) >=
             time;
}

std::string CommandOn(const Workload& workload, const std::string& verb) {
  std::string kind = workload.kind;
  std::ranges::transform(kind, kind.begin(), LowerCase);
  return "kubectl -n " + workload.object.name_space + " " + verb + " " + kind +
         " " + workload.object.name;
}

Finding RefusedPods(const Workload& job, const PodTrial& trial) {
  using enum PodTrial::Verdict;
  // A Job without any pod confirms a refusal that could be the caller's alone.
  if (trial.verdict == kNoRoom ||
      (trial.verdict == kRefusedToCaller && !job.never_had_pod)) {
    return {.status = Status::kNote,
            .object = job.Title(),
            .message = "a dry run of its pod was refused: " + trial.message,
            .remedy = "See whether its controller is refused too: " +
                      CommandOn(job, "describe")};
  }
  Finding finding{.object = job.Title(),
                  .message = "its pods are refused: " + trial.message,
                  .remedy = trial.message.contains(" quota")
                                ? "Set tenure.dev/resources, or change the "
                                  "quota."
                                : "Remove that cause."};
  if (trial.verdict == kSidecarRefused) {
    finding = FindingOf(
        job, job.outline.Own(MakeHazard(
                 "refused-sidecar", "metadata.annotations", {trial.message})));
    if (job.never_had_pod) finding.status = Status::kFailed;
  }
  if (job.kind == "Job") {
    finding.remedy +=
        std::string(" A Job keeps its template, so after a change of the ") +
        (job.has_controller ? "CronJob" : "manifest") +
        ", delete it: " + CommandOn(job, "delete");
  }
  return finding;
}

bool IsStalled(const Workload& workload, const Facts& facts) {
  if (workload.rollout != Workload::Rollout::kWithoutDeadline) {
    return workload.rollout != Workload::Rollout::kFine;
  }
  const std::string title = workload.Title();
  return std::ranges::any_of(facts.pods.items, [&](const Workload& pod) {
    return pod.controller == title && !pod.terminating &&
           HasLasted(pod.unready_since, kProgressDeadline, facts);
  });
}

void AddFailedJob(const Workload& one, const Facts& facts,
                  std::vector<Finding>* findings) {
  const auto& [name_space, name] = one.object;
  std::string job = one.only_failed_pods ? name : "";
  if (one.kind == "CronJob") {
    job = facts.surroundings.FailedJob(name_space, name);
  }
  if (job.empty()) return;
  const char* const what = one.only_failed_pods
                               ? "its pods have failed so far"
                               : "its last finished Job failed";
  findings->push_back(FindingOf(
      one,
      one.outline.Own(MakeHazard("failed-job", "", {what, name_space, job}))));
}

void AddStuckPods(const Facts& facts, std::vector<Finding>* findings) {
  std::set<std::string> working;  // controllers
  for (const Workload& pod : facts.pods.items) {
    if (pod.has_controller && !pod.unready_since && !pod.terminating) {
      working.insert(pod.controller);
    }
  }
  for (const Workload& pod : facts.pods.items) {
    // The check `sidecars` reports Tenure's own containers.
    if (!pod.obstacle || pod.terminating || !pod.start_failure.empty() ||
        !HasLasted(pod.unready_since, pod.obstacle->patience, facts)) {
      continue;
    }
    const Obstacle& obstacle = *pod.obstacle;
    std::string remedy = "find the cause with: ";
    remedy += !obstacle.log ? CommandOn(pod, "describe")
                            : "kubectl -n " + pod.object.name_space + " logs " +
                                  pod.object.name + " -c " + *obstacle.log;
    const bool stopped =
        obstacle.stops_work && !working.contains(pod.controller);
    // Deleting a Job would also kill its containers that still work.
    if (stopped && pod.controller.starts_with("Job ")) {
      remedy +=
          "; if the template is wrong, correct it and delete the Job: "
          "kubectl -n " +
          pod.object.name_space + " delete job " +
          pod.controller.substr(pod.controller.find('/') + 1) +
          " --cascade=foreground";
    }
    const Hazard hazard = MakeHazard("stuck-pod", "", {obstacle.cause, remedy})
                              .NoteUnless(stopped);
    findings->push_back(FindingOf(pod, pod.outline.Own(hazard)));
  }
}

std::string DeleteCommand(const Workload& pod,
                          const workload::Labels::value_type& label) {
  return "kubectl -n " + pod.object.name_space + " delete pod -l " +
         label.first + "=" + label.second;
}

// Only for a revision that still has pods, and once for each.
void AddFailedTrials(const Facts& facts, std::vector<Finding>* findings) {
  std::set<std::pair<ObjectName, std::string>> reported;
  for (const Workload& pod : facts.pods.items) {
    const workload::Labels& labels = pod.outline.labels;
    auto revision = labels.find("pod-template-hash");
    if (revision == labels.end())
      revision = labels.find("controller-revision-hash");
    if (revision == labels.end() || pod.terminating) continue;
    for (const auto& [lease, minimum] : pod.min_generations) {
      const auto record = facts.trials.find(lease);
      if (record == facts.trials.end()) continue;
      const std::string failed = FailedPod(record->second, revision->second);
      if (failed.empty() || !reported.emplace(lease, revision->second).second)
        continue;
      const Hazard hazard =
          ReadRevisions(record->second)
                  .IsCopy(tenure::WorkloadOf(failed, revision->second))
              ? MakeHazard("failed-trial", "",
                           {revision->second, failed,
                            "because its lease belongs to another workload",
                            "give it its own tenure.dev/lease, or share one by "
                            "adding --trial-timeout=0 to tenure.dev/flags"})
              : MakeHazard(
                    "failed-trial", "",
                    {revision->second, failed,
                     "so the rollout is stalled. Its log says why, after a "
                     "crash with `kubectl logs --previous`. Only a crash "
                     "within two minutes is retried, three times",
                     "roll back or deploy a fix, then delete the pods of that "
                     "revision that remain. For one more attempt, only delete "
                     "them: " +
                         DeleteCommand(pod, *revision)});
      findings->push_back(FindingOf(pod, pod.outline.Own(hazard)));
    }
    for (const ObjectName& group : pod.groups) {
      const auto workers = facts.workers.find({group, revision->second});
      if (workers == facts.workers.end() || workers->second.proven ||
          workers->second.failing_pod != pod.object.name) {
        continue;
      }
      const Hazard hazard =
          MakeHazard("failed-trial", "",
                     {revision->second, pod.object.name,
                      "because no shard works in it. Its log says why",
                      "roll back or deploy a fix"});
      findings->push_back(FindingOf(pod, pod.outline.Own(hazard)));
    }
  }
}

void AddUnreadyLeaders(const Facts& facts, std::vector<Finding>* findings) {
  for (const Workload& pod : facts.pods.items) {
    for (const auto& [lease, minimum] : pod.min_generations) {
      const auto record = facts.trials.find(lease);
      if (record == facts.trials.end() || pod.terminating ||
          PodOf(record->second.holder) != pod.object.name ||
          !HolderIsUnready(record->second)) {
        continue;
      }
      const Hazard hazard = MakeHazard(
          "unready-leader", "", {lease.name, CommandOn(pod, "describe")});
      findings->push_back(FindingOf(pod, pod.outline.Own(hazard)));
    }
  }
}

// The check `sidecars` reports the pods that ask for Tenure and lack it.
void AddUnguardedCopies(const Facts& facts, std::vector<Finding>* findings) {
  std::set<std::string> guarded;  // workloads, by their pods
  for (const Workload& pod : facts.pods.items) {
    if (pod.has_sidecar) guarded.insert(pod.owner);
  }
  const auto add = [&](const Workload& one, const char* evidence) {
    const auto [count, example] = facts.plain.PodsOf(one.Title());
    if (count == 0) return;
    const std::string pods = count == 1 ? "its pod " + example + " runs"
                                        : std::to_string(count) +
                                              " of its pods, such as " +
                                              example + ", run";
    const std::string apply =
        "kubectl -n " + one.object.name_space + " apply -f FILE";
    const std::string replace = apply + " --dry-run=server && " +
                                CommandOn(one, "delete") +
                                " --cascade=foreground && " + apply;
    const Hazard hazard =
        MakeHazard("unguarded-copies", "", {pods, evidence, replace});
    findings->push_back(FindingOf(one, one.outline.Own(hazard)));
  };
  for (const Workload& one : facts.controllers.items) {
    if (!one.Misplaced()) add(one, "its template has it");
  }
  for (const Workload& one : facts.plain.workloads()) {
    if (guarded.contains(one.Title())) {
      add(one, "other pods have it");
    } else if (facts.plain.HadTenure(one.Title())) {
      add(one, "an earlier revision had it");
    }
  }
}

// A Service for one pod of a StatefulSet is empty while that pod stands by.
bool IsForOneStandby(const Neighbor& service, const Workload& pod) {
  return pod.outline.most_ready &&
         (service.selector.contains("statefulset.kubernetes.io/pod-name") ||
          service.selector.contains("apps.kubernetes.io/pod-index"));
}

Hazard EmptyService(const Neighbor& service, const Workload& pod,
                    const Facts& facts) {
  const std::string port = facts.surroundings.MissingPort(service);
  if (!port.empty()) {
    return MakeHazard(
        "empty-service", "",
        {service.name, "no ready pod declares its targetPort " + port,
         CommandOn(pod, "describe")});
  }
  const bool lacks_label = service.selector.contains(workload::kRoleLabel);
  for (const Workload& other : facts.pods.items) {
    if (lacks_label && !other.terminating &&
        other.object.name_space == pod.object.name_space &&
        std::ranges::includes(other.outline.labels, service.selector)) {
      return MakeHazard(
          "empty-service", "",
          {service.name, "the leader " + other.object.name + " is not ready",
           CommandOn(other, "describe")});
    }
  }
  return MakeHazard(
      "empty-service", "",
      {service.name,
       lacks_label ? "no ready pod has the label tenure.dev/role=holder"
                   : "none of its pods is ready",
       "tenure list -n " + pod.object.name_space + " && " +
           CommandOn(pod, "describe")});
}

void AddEmptyServices(const Facts& facts, std::vector<Finding>* findings) {
  // A missing pod may be the endpoint.
  if (!facts.pods.errors.empty()) return;
  std::set<const Neighbor*> reported;
  for (const Workload& pod : facts.pods.items) {
    if (pod.outline.makes_jobs || !pod.has_sidecar || pod.terminating ||
        !HasLasted(pod.created, kSettlingTime, facts)) {
      continue;
    }
    for (const Neighbor* service :
         facts.surroundings.EmptyServices(pod.object.name_space)) {
      const auto role = service->selector.find(workload::kRoleLabel);
      // There need not be a standby, and unset-label covers a missing label.
      if (role != service->selector.end() &&
          (role->second != "holder" || pod.outline.labels_pods == false)) {
        continue;
      }
      if (workload::SelectsAnyRole(service->selector, pod.outline.labels) &&
          !IsForOneStandby(*service, pod) && reported.insert(service).second) {
        findings->push_back(FindingOf(
            pod, pod.outline.Own(EmptyService(*service, pod, facts))));
      }
    }
  }
}

Finding OrphanedService(const Neighbor& service) {
  return {
      .object = "Service " + service.name_space + "/" + service.name,
      .message = "it selects tenure.dev/role=" +
                 service.selector.at(workload::kRoleLabel) +
                 ", which none of its pods can get, so it has no endpoints",
      .remedy = "Correct its selector, or if Tenure was removed: kubectl -n " +
                service.name_space + " patch service " + service.name +
                R"( -p '{"spec":{"selector":{"tenure.dev/role":null}}}')"};
}

void AddNeighborHazards(const Facts& facts, std::vector<Finding>* findings) {
  std::vector<const Workload*> all;
  std::vector<const workload::Outline*> outlines;
  for (const std::vector<Workload>* some :
       {&facts.controllers.items, &facts.pods.items,
        &facts.plain.workloads()}) {
    for (const Workload& one : *some) {
      all.push_back(&one);
      outlines.push_back(&one.outline);
    }
  }
  const auto neighbors = facts.surroundings.neighbors();
  for (const auto& [index, hazard] :
       workload::FindNeighborHazards(outlines, neighbors)) {
    findings->push_back(FindingOf(*all[index], hazard));
  }
  // A missing workload may be the one that it selects.
  if (!facts.controllers.errors.empty() || !facts.pods.errors.empty()) return;
  for (const Neighbor* service :
       workload::FindOrphanedServices(outlines, neighbors)) {
    findings->push_back(OrphanedService(*service));
  }
}

void AddIgnoredSettings(const Facts& facts, std::vector<Finding>* findings) {
  const bool injects = std::ranges::any_of(
      facts.injects, [](const auto& one) { return one.second.value_or(true); });
  std::set<ObjectName> reported;
  for (const Listing* listing : {&facts.controllers, &facts.pods}) {
    for (const Workload& one : listing->items) {
      // Admission may still add the settings, so only the pods show them.
      if (injects && one.annotated && one.kind != "Pod") continue;
      for (const auto& [lease, minimum] : one.min_generations) {
        const auto wanted = facts.shared_settings.find(lease);
        if (wanted == facts.shared_settings.end() ||
            (one.has_controller && reported.contains(lease))) {
          continue;
        }
        for (const Hazard& hazard :
             FindIgnoredSettings(lease.name, wanted->second, one.settings)) {
          findings->push_back(FindingOf(one, one.outline.Own(hazard)));
          reported.insert(lease);
        }
      }
    }
  }
}

}  // namespace

Finding FindingOf(const Workload& workload, const Hazard& hazard) {
  Finding finding{.status = Status::kNote,
                  .object = workload.Title(),
                  .message = hazard.problem,
                  .remedy = "In " + hazard.field + ", " + hazard.remedy + ".",
                  .hazard = hazard.name};
  // These end with a command.
  if (hazard.field.empty()) finding.remedy = "To repair it, " + hazard.remedy;
  if (hazard.accepted) {
    finding.message = "accepted: " + finding.message;
  } else if (hazard.severity == workload::Severity::kWarning) {
    finding.status = Status::kWarning;
  } else if (hazard.severity == workload::Severity::kRefusal) {
    finding.status = Status::kFailed;
    std::set<std::string> names = workload.outline.accepted;
    names.insert(hazard.name);
    finding.accept = workload::AcceptLine(names);
  }
  return finding;
}

std::vector<Finding> FindSymptoms(const Facts& facts) {
  std::vector<Finding> findings;
  for (const Workload& one : facts.controllers.items) {
    const auto trial = facts.pod_trials.find({one.kind, one.object});
    if (trial != facts.pod_trials.end() &&
        trial->second.verdict != PodTrial::Verdict::kAdmitted) {
      findings.push_back(RefusedPods(one, trial->second));
    }
    AddFailedJob(one, facts, &findings);
    if (IsStalled(one, facts)) {
      const Hazard stalled =
          MakeHazard("stalled-rollout", "", {CommandOn(one, "describe")});
      findings.push_back(FindingOf(one, one.outline.Own(stalled)));
    }
  }
  AddUnguardedCopies(facts, &findings);
  AddFailedTrials(facts, &findings);
  AddUnreadyLeaders(facts, &findings);
  AddStuckPods(facts, &findings);
  AddNeighborHazards(facts, &findings);
  AddEmptyServices(facts, &findings);
  AddIgnoredSettings(facts, &findings);
  return findings;
}

}  // namespace tenure::check
