// LeaseQueue: the order in which waiting pods get a released lease.
//
// 1. Pods race for it. A waiting pod that loses, or finds others queued, joins
//    tenure.dev/queue. The lease is then left to each entry for its turn.
// 2. A pod that stops waiting or misses its turn keeps its place but has no
//    turn, so it delays nobody. It takes that place again when it next waits.
// 3. The queue is for jobs. When a holder is stopped instead of finishing, as
//    in a rollout, the queue closes until a job has finished. Otherwise the
//    lease would pass through every old pod.
// 4. Joining takes a write, for which quick handovers or slow renewals leave
//    no gap. So some releases begin with an open turn, in which nobody
//    acquires, and a pod with slow writes joins again in its release.
//
// Each edit makes the holder's next renewal conflict. So a pod edits a held
// Lease only between a write of the holder that it has seen and the next
// renewal.
//
// Thread safety: one thread at a time.
#ifndef TENURE_AUTHORITY_POLICY_LEASE_QUEUE_H_
#define TENURE_AUTHORITY_POLICY_LEASE_QUEUE_H_

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>

#include "sidecar/core/authority/authority_options.h"
#include "sidecar/core/authority/kernel/lease_record.h"
#include "sidecar/core/authority/policy/queue_text.h"
#include "sidecar/support/base/deadline.h"
#include "sidecar/support/base/instant.h"

namespace tenure {

class LeaseQueue {
 public:
  struct Release {
    std::optional<bool> closes;  // Rule 3; nullopt changes nothing.
    bool contended = false;  // This pod was busy, and others may be waiting.
    bool blocked_others = false;  // Its slow renewals left them no gap.
    bool exits = false;
    std::int32_t transitions = 0;  // of the Lease
    Duration write_time{0};
  };

  explicit LeaseQueue(const AuthorityOptions& options);

  // `waiting`: this pod waits for the lease, or its client may be between two
  // requests of one wait.
  void OnRecord(const LeaseRecord& before, const LeaseRecord& after,
                bool waiting, const Moment& now);
  // For kUrgentWithin, or until it acquires, this pod leaves a free lease to
  // others only for the shortest turn.
  void OnUrgentCaller(const Instant& now);

  bool HasOtherPods() const;
  // Whether this pod is queued, with no waiting pod ahead of it.
  bool IsNext() const;
  // How long a released lease is still left to the entries ahead of this pod.
  // `courtesy` is added if there are any.
  Duration TurnIn(const Instant& now, Duration courtesy) const;

  // How long until this pod joins or leaves; Duration::max() if it has no
  // reason to, or would disturb another pod's turn.
  Duration EditIn(bool waiting, const Instant& now) const;
  void RetryAfter(const Deadline& pause) { retry_after_ = pause; }

  // The annotation for each kind of write. `polls`: this pod has no watch.
  std::string StartEdit(Duration write_time, bool polls, const Instant& now);
  std::string ForAcquisition(const Instant& now) const;
  std::string StartRelease(const Release& release);

 private:
  bool Queued() const;
  bool IsOwnPlace(const QueueEntry& entry) const;
  bool InOpenTurn(const Instant& now) const;
  void Join(Duration write_time, StoredQueue* queue);
  Duration TurnsLimit() const;
  Duration TurnsElapsed(const Instant& now) const;

  std::string identity_;
  std::string process_;  // the hash of the identity
  std::string pod_;      // the same without the part that differs by process
  Duration lease_duration_;
  Duration earliest_renewal_;
  Duration jitter_;

  StoredQueue queue_;
  bool released_ = false;
  std::string releaser_;
  Instant changed_at_;               // the last change of the Lease (S9)
  Duration released_before_{0};      // the age of a release at the first read
  std::ptrdiff_t most_waiting_ = 0;  // since that change
  int terms_out_of_turn_ = 0;        // in a row, with the same pod first

  bool joined_ = false;  // by this process, not by a copy with its identity
  bool passed_over_ = false;
  bool hears_late_ = false;  // It has no watch, or has missed a turn.
  Deadline editable_;
  Deadline retry_after_;
  Deadline urgent_;
};

}  // namespace tenure

#endif  // TENURE_AUTHORITY_POLICY_LEASE_QUEUE_H_
