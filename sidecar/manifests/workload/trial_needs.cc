#include "sidecar/manifests/workload/trial_needs.h"

#include <algorithm>
#include <chrono>
#include <limits>
#include <optional>
#include <string>

#include "sidecar/config/load_settings.h"
#include "sidecar/core/authority/policy/trial_times.h"
#include "sidecar/manifests/workload/pod_fields.h"
#include "sidecar/manifests/workload/short_timeouts.h"
#include "sidecar/manifests/workload/wrapped_checks.h"
#include "sidecar/support/base/trial_variable.h"

namespace tenure::workload {
namespace {

// For the kubelet to see a failure at the end of the proof, and to report it.
constexpr std::int64_t kReportSeconds = 5;
constexpr std::int64_t kDefaultProgressDeadline = 600;  // of Kubernetes

std::int64_t Seconds(Duration time) {
  return std::chrono::ceil<std::chrono::seconds>(time).count();
}

// Whether its wrapped readiness probe runs a check of the application's.
bool HasCheck(const Guarded& leader) {
  return !ReadinessWords(*leader.container).empty();
}

std::int64_t ProofSeconds(const Process& sidecar) {
  const auto timings = TimingsOf(sidecar);
  return Seconds(ProofTime(
      timings ? std::chrono::seconds(timings->times.lease_duration_seconds)
              : Duration::max()));
}

// How long the manifest lets the slowest command take to pass its check. The
// default timeout is Kubernetes' own progress deadline, so it adds nothing.
std::int64_t StatedSeconds(const std::vector<Guarded>& leaders,
                           const config::Settings& settings) {
  const std::int64_t timeout =
      Seconds(settings.trial_timeout.value_or(Duration{0}));
  std::int64_t longest = 0;
  for (const Guarded& one : leaders) {
    if (!HasCheck(one)) continue;
    longest = std::max({longest, StartupAllowance(*one.container) + timeout,
                        LivenessDelay(*one.container) + timeout});
  }
  return longest;
}

bool ChoosesNodes(const Node& pod) {
  const Node* apart = pod.At("spec.affinity.podAntiAffinity");
  return !Items(pod, "spec.topologySpreadConstraints").empty() ||
         (apart != nullptr &&
          std::ranges::any_of(apart->items, [](const Node& terms) {
            return !terms.items.empty();
          }));
}

}  // namespace

std::vector<Guarded> LeadersOnTrial(const Subject& subject) {
  if (!subject.HasRevisions() || subject.Sidecar() == nullptr) return {};
  std::vector<Guarded> leaders = subject.Leaders();
  std::erase_if(leaders, [](const Guarded& one) {
    return !one.exec->environment.contains(kTrialVariable);
  });
  return leaders;
}

bool IsUnreadyOnStandby(const Guarded& guarded) {
  return config::Variable(guarded.exec->environment, kUnreadyStandbyVariable) ==
         "true";
}

TrialNeeds UnmetTrialNeeds(const Subject& subject) {
  const std::vector<Guarded> leaders = LeadersOnTrial(subject);
  if (leaders.empty()) return {};
  const Process& sidecar = *subject.Sidecar();
  const config::Settings settings =
      ReadVisibleSettings(sidecar).loaded.settings;
  TrialNeeds needs;
  // With the label, one replica can be scaled up without another injection.
  needs.anti_affinity = subject.kind != "DaemonSet" &&
                        (subject.Replicas() > 1 || settings.label_pod) &&
                        !ChoosesNodes(subject.pod);
  // Any other leader is unready until its proof. Raising the time for it would
  // stall a loop that exits on purpose, since each exit restarts that time.
  if (!settings.label_pod && std::ranges::none_of(leaders, HasCheck) &&
      std::ranges::none_of(leaders, IsUnreadyOnStandby)) {
    return needs;
  }
  const std::int64_t own = CountAt(subject.object, "spec.minReadySeconds", 0);
  const std::int64_t min_ready = ProofSeconds(sidecar) + kReportSeconds;
  if (own < min_ready) needs.min_ready_seconds = min_ready;
  // Kubernetes also requires it to exceed minReadySeconds.
  const std::int64_t deadline =
      std::min<std::int64_t>(StatedSeconds(leaders, settings) +
                                 std::max(own, min_ready) + kReportSeconds,
                             std::numeric_limits<std::int32_t>::max());
  if (subject.kind == "Deployment" &&
      CountAt(subject.object, "spec.progressDeadlineSeconds",
              kDefaultProgressDeadline) < deadline) {
    needs.progress_deadline_seconds = deadline;
  }
  return needs;
}

std::vector<Hazard> FindTrialHazards(const Subject& subject) {
  const TrialNeeds needs = UnmetTrialNeeds(subject);
  std::vector<Hazard> found;
  if (needs.min_ready_seconds > 0) {
    found.push_back(MakeHazard("short-min-ready", "spec",
                               {std::to_string(needs.min_ready_seconds)}));
  }
  if (needs.progress_deadline_seconds > 0) {
    found.push_back(
        MakeHazard("short-deadline", "spec",
                   {std::to_string(needs.progress_deadline_seconds)}));
  }
  if (needs.anti_affinity && subject.Replicas() > 1) {
    found.push_back(MakeHazard("no-spread", subject.FieldPrefix() + "spec"));
  }
  return found;
}

}  // namespace tenure::workload
