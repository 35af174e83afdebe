#include "sidecar/core/status/rollout_text.h"

#include <algorithm>

#include "sidecar/core/authority/reasons.h"

namespace tenure::status {
namespace {

// A Deployment puts its revision into the names of its pods, and a StatefulSet
// its own name into its revisions. Empty if neither shows.
std::string RevisionLabel(const Rollout::Failure& failure) {
  if (failure.revision.contains('-')) return "controller-revision-hash";
  return failure.pod.contains("-" + failure.revision + "-")
             ? "pod-template-hash"
             : "";
}

}  // namespace

std::string LeaderText(const Rollout& rollout) {
  const std::string revision = "revision " + rollout.revision;
  if (rollout.state == "trial") return revision + " is on trial";
  if (rollout.state == "unready") return "the leader is unready";
  if (rollout.state == "recovering") return "the leader is recovering";
  const bool listed = std::ranges::count(rollout.failed, rollout.revision,
                                         &Rollout::Failure::revision) > 0;
  return rollout.state == "failed" && !listed ? revision + " has failed" : "";
}

std::string FailureText(const Rollout::Failure& failure) {
  return "revision " + failure.revision + " has failed in pod " + failure.pod;
}

std::string FailureAdvice(const Rollout::Failure& failure,
                          const std::string& name_space) {
  if (failure.copy) {
    return FailureText(failure) +
           ", because the lease belongs to another workload. " + kAdviceForCopy;
  }
  std::string advice = FailureText(failure) + ". " + kAdviceForFailure;
  const std::string label = RevisionLabel(failure);
  if (label.empty()) return advice;
  return advice + ": kubectl delete pod -n " + name_space + " -l " + label +
         "=" + failure.revision;
}

std::vector<std::string> RolloutTexts(const LeaseStatus& status) {
  std::vector<std::string> texts{LeaderText(status.rollout)};
  const bool warned =
      std::ranges::count(status.warning_reasons,
                         ReasonName(WarningReason::kTrialFailed)) > 0;
  for (const Rollout::Failure& failure : status.rollout.failed) {
    texts.push_back(warned && failure.revision == status.revision.name
                        ? FailureText(failure)
                        : FailureAdvice(failure, status.name_space));
  }
  std::erase(texts, "");
  return texts;
}

}  // namespace tenure::status
