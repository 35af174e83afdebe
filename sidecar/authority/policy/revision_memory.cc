#include "sidecar/authority/policy/revision_memory.h"

#include <algorithm>

namespace tenure {
namespace {

// As a program does that waits for its database.
bool StartedLate(const StoredRevisions& before, const StoredRevisions& after) {
  constexpr int kSlackSeconds = 5;
  return before.healthy &&
         after.healthy->number > (before.healthy->number * 2) + kSlackSeconds;
}

}  // namespace

void RevisionMemory::OnRecord(const StoredRevisions& stored) {
  if (std::ranges::count(stored.proven, revision_) > 0 && !proven()) OnProof();
  if (last_) {
    OnChange(*last_, stored);
  } else if (stored.TriedIn(revision_) == pod_) {
    OnUnprovenTerm();  // The sidecar has restarted.
  }
  if (proven() && stored.Leads(revision_, RevisionState::kProven)) OnProof();
  if (proven() && stored.Leads(revision_, RevisionState::kFailed))
    OnUnprovenTerm();
  last_ = stored;
}

void RevisionMemory::OnChange(const StoredRevisions& before,
                              const StoredRevisions& after) {
  const bool leads = after.leader && after.leader->revision == revision_;
  const std::string_view tried = after.TriedIn(revision_);
  if (!tried.empty() && tried != before.TriedIn(revision_)) {
    if (!leads) standing_ = Standing::kFailed;
    if (!proven()) OnUnprovenTerm();
  }
  if (after.Leads(revision_, RevisionState::kFailed) &&
      after.leader != before.leader) {
    OnUnprovenTerm();
  }
  // A request is granted only once, even if the acquisition then fails.
  if (untried() && before.request == revision_ && after.request != revision_)
    OnUnprovenTerm();

  if (standing_ != Standing::kFailed && standing_ != Standing::kExcused) return;
  if (!leads && after.leader && after.leader->state == RevisionState::kFailed)
    standing_ = Standing::kExcused;
  if (!after.healthy || after.healthy == before.healthy) return;
  const bool again =
      (standing_ == Standing::kExcused || StartedLate(before, after)) &&
      !std::exchange(had_second_chance_, true);
  standing_ = again ? Standing::kUntried : Standing::kRejected;
}

void RevisionMemory::OnUnprovenTerm() {
  if (proven()) {
    standing_ = Standing::kRecovering;
  } else if (standing_ != Standing::kExcused) {
    standing_ = Standing::kFailed;
  }
}

}  // namespace tenure
