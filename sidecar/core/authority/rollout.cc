#include "sidecar/core/authority/rollout.h"

#include <algorithm>

#include "sidecar/core/authority/kernel/lease_record.h"
#include "sidecar/core/authority/policy/revisions_text.h"

namespace tenure {

Rollout RolloutOf(const LeaseRecord& record) {
  const StoredRevisions stored = ReadRevisions(record);
  Rollout rollout;
  bool recovers = false;
  if (stored.leader && !record.holder.empty()) {
    rollout.revision = stored.leader->revision;
    recovers = stored.leader->state == RevisionState::kFailed &&
               std::ranges::count(stored.proven, rollout.revision) > 0;
    rollout.state =
        recovers ? "recovering" : RevisionStateName(stored.leader->state);
    if (HolderIsUnready(record)) rollout.state = "unready";
  }
  for (const auto& [revision, pod] : stored.tried) {
    if (recovers && revision == rollout.revision) continue;
    if (FailedPod(record, revision) != pod) continue;
    rollout.failed.push_back(
        {revision, pod, stored.IsCopy(WorkloadOf(pod, revision))});
  }
  return rollout;
}

}  // namespace tenure
