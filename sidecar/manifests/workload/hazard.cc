#include "sidecar/manifests/workload/hazard.h"

#include <algorithm>
#include <array>
#include <cstddef>
#include <utility>
#include <vector>

#include "sidecar/manifests/workload/pod_fields.h"
#include "sidecar/support/base/check.h"
#include "sidecar/support/base/text.h"

namespace tenure::workload {
namespace {

using enum Severity;

// The annotation alone would make a Service send requests to the standbys.
constexpr char kMakeStandbysReady[] =
    "add the annotation tenure.dev/standby: ready; if a Service reaches the "
    "command, also add --label-pod to tenure.dev/flags and tenure.dev/role: "
    "holder to the Service's selector";

// tests/charts/test_remedies.py applies each remedy.
constexpr auto kHazards = std::to_array<HazardSpec>({
    // Work outside the lease.
    {"disabled", kRefusal,
     "with TENURE_DISABLED, the command of {0} {1} without the lease",
     "remove the variable"},
    {"guessed-container", kRefusal,
     "\"true\" guards the container {0}, and {1} runs without the lease",
     "write the name of the container that must wait in tenure.dev/exec"},
    {"missing-gate", kRefusal,
     "if this manifest is ever deployed without injection, {0}", "{1}"},
    {"post-start-hook", kWarning,
     "the postStart hook of {0} runs without the lease, also on standbys, "
     "where the command has not started",
     "move its work into the command or into --on-acquire"},
    {"unguarded-job", kNote,
     "its command has to ask the sidecar whether the pod holds the lease",
     "if the command does not ask, name its container in tenure.dev/exec"},
    // Pods that may not start.
    {"port-conflict", kWarning,
     "{0} cannot listen on port {1}, which is the sidecar's",
     "put tenure into the port's name if you mean the sidecar, or else add "
     "--probe-port=PORT to the sidecar's flags"},
    {"image-variable", kWarning,
     "{0} starts only if its image sets a variable ({1})",
     "set the variable in env"},
    {"root-sidecar", kWarning,
     "the sidecar inherits runAsUser: 0 from the pod, and refuses to start as "
     "root",
     "set tenure.dev/user to a user id such as 65532"},
    {"read-only-run", kWarning,
     "{0} mounts {1} read-only, so Tenure's sockets cannot be mounted below "
     "/run, to which /var/run links in most images",
     "make that mount writable, or mount only the files that it needs"},
    {"refused-sidecar", kWarning,
     "a policy admits its pods only without the sidecar: {0}",
     "set tenure.dev/resources: limits.cpu=200m if the policy requires a CPU "
     "limit, or tenure.dev/user: auto if it restricts user ids"},
    // Runs that are skipped or repeated.
    {"shared-run-id", kRefusal,
     "all completions of this Job would have the same run id, so --once would "
     "run one and skip the others",
     "set completionMode: Indexed, and if you give a --run-id, put "
     "$(JOB_COMPLETION_INDEX) into it"},
    {"parallel-job", kRefusal,
     "the pods of this Job only ask for the lease, so {0}", "{1}"},
    {"constant-run-id", kRefusal,
     "the run id of {0} never changes, so --once runs the first Job and skips "
     "all later ones",
     "remove the id to get one for each scheduled time"},
    {"undefined-variable", kRefusal,
     "the run id of {0} refers to {1}, which is not defined before it in env, "
     "so the container exits with 64",
     "define the variable, or remove the id to get the Job's"},
    {"run-id-without-once", kWarning,
     "{0} has --run-id without --once, so another pod repeats a finished run",
     "add --once, or --no-once if the id is only a name"},
    {"no-recovery", kRefusal,
     "after a holder dies, {0} times out in every later pod, because no "
     "sidecar lives long enough to prove the death",
     "raise --timeout above {1}"},
    {"slow-recovery", kNote,
     "after a holder dies, {0} times out in about {2} pods before one runs",
     "raise --timeout above {1}"},
    {"shared-lease", kRefusal,
     "it waits for the lease {0}, which the command of {1} never releases",
     "if both may run at once, give it a lease of its own"},
    {"competing-commands", kRefusal,
     "{1} runs another command under the lease {0}, so only one of the two "
     "works",
     "if both must run, give it a lease of its own"},
    {"shared-shards", kRefusal,
     "the container {1} and {0} run different programs or variables on the "
     "shards of the "
     "group {2}, so each shard runs only one of them",
     "give each program its own workload and its own tenure.dev/group"},
    // Schedules. cron/warnings.cc has the texts of the first three.
    {"oversized-step", kRefusal, "{0}", "{1}"},
    {"two-day-fields", kWarning, "{0}", "{1}"},
    {"ignored-tz", kWarning, "{0}", "{1}"},
    {"shared-key", kRefusal,
     "the container {1} and {0} schedule different commands or variables on "
     "the key {2}, "
     "so each firing runs only one of them",
     "put all flags of {1} into tenure.dev/exec-flags.{1}, with a --lock=KEY "
     "of its own"},

    // Standbys.
    {"unready-standbys", kRefusal,
     "the readinessProbe fails on a standby, so a rollout never finishes",
     kMakeStandbysReady},
    {"missing-replicas", kNote,
     "a StatefulSet creates no pod after an unready standby, so it never gets "
     "all its replicas",
     "create it again with podManagementPolicy: Parallel"},
    {"waiting-init-container", kRefusal,
     "the init container waits for the lease that another pod's command holds, "
     "so a rollout never finishes",
     "if both may run at once, give it a lease of its own with "
     "tenure.dev/exec-flags.CONTAINER: --direct --lease=OTHER"},
    {"unwrapped-probe", kNote,
     "an unwrapped livenessProbe or startupProbe restarts a command that waits "
     "for the lease, again and again",
     "set tenure.dev/probes: wrap"},
    {"ready-standbys", kRefusal,
     "port {1} of the Service {0} also reaches standbys, where the command "
     "has not started",
     "{2}"},
    {"blocked-drain", kWarning,
     "standbys are unready, so the PodDisruptionBudget {0} allows no eviction, "
     "and `kubectl drain` never finishes",
     kMakeStandbysReady},
    {"unset-label", kRefusal,
     "the Service {0} selects the label tenure.dev/role, which no sidecar "
     "sets, so it has no endpoints",
     "add --label-pod to tenure.dev/flags"},
    {"single-node-claim", kWarning,
     "only one node can mount the claim {0}, so a replica on another node "
     "cannot start",
     "keep the data in a database or on a ReadWriteMany claim, or run one "
     "replica"},
    // What `tenure inject` supplies, and the other two injectors cannot.
    {"short-min-ready", kWarning,
     "a new leader is ready before its trial ends, so a bad release can "
     "replace the last good pod",
     "set minReadySeconds: {0}"},
    {"short-deadline", kNote,
     "a rollout can pass its progress deadline during a trial",
     "set progressDeadlineSeconds: {0}"},
    {"no-spread", kNote, "its leader and standbys may all run on one node",
     "add affinity with a preferred podAntiAffinity for "
     "kubernetes.io/hostname"},
    // What only a cluster's state shows.
    {"unguarded-copies", kRefusal, "{0} without Tenure, although {1}",
     "replace it with the injected manifest, or one without Tenure that has "
     "one replica: {2}"},
    {"stalled-rollout", kRefusal,
     "its rollout is stalled, because its new pods did not become ready in "
     "time",
     "find the cause with: {0}"},
    {"failed-trial", kRefusal,
     "its revision {0} has failed its trial in the pod {1}, {2}", "{3}"},
    {"unready-leader", kRefusal,
     "it holds the lease {0}, but its command has been unready for minutes",
     "find the cause with: {1}"},
    {"stuck-pod", kWarning, "it is stuck, because {0}", "{1}"},
    {"failed-job", kNote, "{0}",
     "find the cause with: kubectl -n {1} describe job {2}"},
    {"empty-service", kWarning, "the Service {0} has no endpoints, because {1}",
     "find the cause with: {2}"},
    {"ignored-setting", kNote, "its sidecar does not use {0} of the Tenure {1}",
     "add {2} to tenure.dev/flags, in place of any conflicting flag"},
    // Side effects of injection.
    {"burstable", kNote,
     "the sidecar's requests differ from its limits, so the pod's QoS class "
     "falls from Guaranteed to Burstable",
     "set equal ones in tenure.dev/resources"},
    {"host-port", kNote,
     "with hostNetwork the sidecar takes a port of the node, so a rollout's "
     "new pod stays Pending unless another node is free",
     "use the strategy Recreate, or maxSurge: 0"},
    // Wide Roles.
    {"application-token", kRefusal,
     "the Role lets the service account {0}, and its token reaches {1}", "{2}"},
    {"default-account", kRefusal,
     "the Role lets all pods of the default service account {0}", "{1}"},

    {"unknown-hazard", kNote, "there is no hazard {0} to accept",
     "use the name that its message shows"},
});

std::string Filled(std::string_view text,
                   std::initializer_list<std::string_view> details) {
  std::string filled(TakeUntil(&text, "{"));
  while (!text.empty()) {
    const auto index = ReadNumber<std::size_t>(TakeUntil(&text, "}"));
    CHECK(index.has_value() && *index < details.size());
    filled += OneLine(std::data(details)[*index], 1000);
    filled += TakeUntil(&text, "{");
  }
  return filled;
}

}  // namespace

std::span<const HazardSpec> HazardTable() { return kHazards; }

Hazard Hazard::NoteUnless(bool certain) && {
  if (!certain) severity = kNote;
  return std::move(*this);
}

std::string Hazard::Text() const {
  return field + ": " + problem + "; " + remedy + " [" + name + "]";
}

Hazard MakeHazard(std::string_view name, std::string field,
                  std::initializer_list<std::string_view> details) {
  const auto* const spec = std::ranges::find(kHazards, name, &HazardSpec::name);
  CHECK(spec != kHazards.end());
  return {.name = spec->name,
          .severity = spec->severity,
          .field = std::move(field),
          .problem = Filled(spec->problem, details),
          .remedy = Filled(spec->remedy, details)};
}

std::set<std::string> AcceptedHazards(const yaml::Node& pod) {
  std::string list(AnnotationOf(pod, kAcceptAnnotation).substr(0, 4096));
  std::ranges::replace_if(list, IsSpace, ',');
  std::set<std::string> names;
  for (std::string& name : Split(list, ',')) {
    if (!name.empty()) names.insert(std::move(name));
  }
  return names;
}

std::string AcceptLine(const std::set<std::string>& names) {
  // Any other name accepts nothing, and might need quotes.
  std::vector<std::string> known;
  for (const HazardSpec& spec : kHazards) {
    if (names.contains(spec.name)) known.emplace_back(spec.name);
  }
  return std::string(kAcceptAnnotation) + ": " + Joined(known, ",");
}

}  // namespace tenure::workload
