#include "sidecar/core/authority/policy/revision_memory.h"

#include <algorithm>

namespace tenure {

void RevisionMemory::OnRecord(const StoredRevisions& stored) {
  if (!proven() && std::ranges::count(stored.proven, revision_) > 0) OnProof();
  const std::string tried_in(stored.TriedIn(revision_));
  const bool leads = stored.leader && stored.leader->revision == revision_;
  // A pod that starts before the next leader is healthy shares the last
  // attempt. That may have caused its creation, by costing an old pod.
  const bool is_news =
      tried_in_
          ? tried_in != *tried_in_
          : tried_in == pod_ || (stored.leader && !stored.leader->healthy);
  if (!tried_in.empty() && (leads ? !proven() : is_news))
    standing_ = Standing::kFailed;
  tried_in_ = tried_in;
  if (!proven() || !leads) return;
  if (stored.leader->state == RevisionState::kProven) OnProof();
  if (stored.leader->state == RevisionState::kFailed)
    standing_ = Standing::kRecovering;
}

}  // namespace tenure
