// RetrySchedule: when a failed revision requests the lease again. Each attempt
// stops a working leader, so there are three retries. The Lease has their
// count, and each pod remembers it, because a holder of 0.6.0 drops that line.
//
// Thread safety: one thread at a time.
#ifndef TENURE_AUTHORITY_POLICY_RETRY_SCHEDULE_H_
#define TENURE_AUTHORITY_POLICY_RETRY_SCHEDULE_H_

#include <optional>
#include <string>

#include "sidecar/core/authority/policy/revisions_text.h"
#include "sidecar/support/base/instant.h"

namespace tenure {

class RetrySchedule {
 public:
  RetrySchedule(std::string revision, Duration proof, Duration stated_timeout);

  void OnRecord(const StoredRevisions& stored, const Instant& now);
  // These set the count for a write of the holder.
  void OnTrial(bool is_retry, StoredRevisions* next) const;
  void OnLastAttempt(StoredRevisions* next) const;

  // Duration::max() if no retry is to come. `is_newer`: the leader had its
  // trial after this revision, so it is probably the fix.
  Duration DueIn(const StoredRevisions::Leader& leader, bool is_newer,
                 const Instant& now) const;
  // Whether a retry that is due in this time is the last, and so near that the
  // containers should restart. Their variables may be from before the repair.
  bool LastIsWithin(Duration due_in) const;

 private:
  const std::string revision_;
  const Duration proof_;
  // The wait for a leader that does not become healthy, or is the fix.
  const Duration longest_wait_;
  int used_ = 0;
  // Since this revision last led: the first record, and the first with a
  // leader that has passed a proof.
  std::optional<Instant> waits_since_;
  std::optional<Instant> healthy_since_;
};

}  // namespace tenure

#endif  // TENURE_AUTHORITY_POLICY_RETRY_SCHEDULE_H_
