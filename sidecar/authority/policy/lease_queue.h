// LeaseQueue: the order in which waiting pods get a released lease.
//
// Pods race for a released lease, and the one nearest to the API server wins. A
// waiting pod that sees the lease go to another pod, or finds others queued,
// therefore appends itself to the annotation tenure.dev/queue. A released lease
// is left to each queued pod for the turn that this pod has asked for. The next
// holder removes itself and the pods whose turns ran out, so a dead pod costs
// one turn, once. A pod whose caller has timed out leaves, because an entry
// counts as a request, and returns to its old place if the caller tries again.
//
// A pod can queue only if the Lease stays unchanged for one of its round trips,
// and no other pod sees it fail. So after half a minute of short terms the
// lease gets an open turn, which belongs to no pod. The holders add up that
// time in the annotation, because each may live only briefly. A slow holder's
// renewals leave no gap either, so it leaves an open turn unless a near pod
// is queued. A slow pod needs an open turn only once: the write that releases
// the lease also puts it at the end of the queue.
//
// Each edit makes the holder's next renewal conflict, and near pods could keep
// that up until a far holder loses its term. So a pod edits a held Lease only
// between a write of the holder that it has seen and the next renewal.
//
// Thread safety: one thread at a time.
// Invariants: the queue only delays an acquisition. No safety rule needs it.
#ifndef TENURE_AUTHORITY_POLICY_LEASE_QUEUE_H_
#define TENURE_AUTHORITY_POLICY_LEASE_QUEUE_H_

#include <chrono>
#include <cstddef>
#include <string>
#include <string_view>
#include <vector>

#include "sidecar/authority/authority_options.h"
#include "sidecar/authority/lease_record.h"
#include "sidecar/base/deadline.h"
#include "sidecar/base/instant.h"

namespace tenure {

inline constexpr std::size_t kMaxQueuedPods = 32;
inline constexpr Duration kMaxQueueTurn = std::chrono::seconds(10);

struct QueueEntry {
  std::string pod;  // the hash of an identity, or "*" for an open turn
  Duration turn{0};

  friend bool operator==(const QueueEntry&, const QueueEntry&) = default;
};

// One line "POD MILLISECONDS" for each entry. Reading skips any other line.
std::string QueueText(const std::vector<QueueEntry>& entries);
std::vector<QueueEntry> ReadQueue(std::string_view text);

// Whether a pod whose writes take this long tries to join whenever it may. It
// then always has a request in flight, so two must fit into an open turn.
bool MayKeepTryingToQueue(Duration write);

class LeaseQueue {
 public:
  explicit LeaseQueue(const AuthorityOptions& options);

  // `waiting`: this pod waits for the lease, or its client may be between two
  // requests of one wait.
  void OnRecord(const LeaseRecord& before, const LeaseRecord& after,
                bool waiting, const Moment& now);
  // For kUrgentWithin, or until it acquires, this pod leaves a free lease to
  // others only for the shortest turn.
  void OnUrgentCaller(const Instant& now);
  // Reads do not count, because slow admission delays only writes.
  void OnWriteAnswered(Duration took);
  // The shorter of the last two, which ignores a single slow response.
  Duration write_time() const { return write_time_; }

  bool HasOtherPods() const;
  // Whether this pod is queued, with no other pod ahead of it.
  bool IsNext() const;
  // How long a released lease is still left to the entries ahead of this pod.
  // `courtesy` is added if there are any.
  Duration TurnIn(const Instant& now, Duration courtesy) const;

  // How long until this pod adds or removes its entry; Duration::max() if it
  // has no reason to, or would disturb another pod's turn.
  Duration EditIn(bool waiting, const Instant& now) const;
  // Returns the annotation with that edit. `polls`: this pod has no watch.
  std::string StartEdit(bool polls, const Instant& now);
  void RetryAfter(const Deadline& pause) { retry_after_ = pause; }
  // After a conflict: the pause ends with the term in which the edit was sent.
  void RetryInNextTerm();
  void OnConflict(Duration took) { conflicted_for_ += took; }
  // Whether the holder's writes seem to leave no gap for this pod.
  bool KeepsConflicting() const;

  // The annotation for this pod's acquisition.
  std::string ForAcquisition(const Instant& now) const;
  // The annotation for this pod's release, if it was busy and another pod may
  // be waiting. `blocked_others`: its slow renewals may have kept them from
  // joining.
  std::string StartRelease(bool blocked_others, bool exits, const Instant& now);

 private:
  bool Has(const std::string& pod) const;
  bool Queued() const { return Has(pod_); }
  bool HasOpenTurn() const;
  QueueEntry OwnEntry() const;
  Duration TurnsLimit() const;
  Duration TurnsElapsed(const Instant& now) const;

  std::string identity_;
  std::string pod_;
  Duration lease_duration_;
  Duration earliest_renewal_;
  Duration jitter_;

  Duration last_write_ = Duration::max();
  Duration write_time_{0};
  std::vector<QueueEntry> entries_;
  std::size_t most_entries_ = 0;  // since the last change of the Lease
  bool released_ = false;
  bool joined_ = false;  // by this process, not by a copy with its identity
  bool passed_over_ = false;
  bool polls_ = false;
  bool has_held_ = false;
  // It has held the lease twice, or needed an open turn. Any other pod probably
  // exits after its job, and its entry would only be in the way.
  bool keeps_place_ = false;
  bool edit_term_ended_ = false;
  bool retry_in_next_term_ = false;
  Duration extra_turn_{0};     // grows with each turn that this pod has missed
  int terms_out_of_turn_ = 0;  // in a row, with the same first entry
  Instant changed_at_;         // the last change of the Lease (S9)
  Deadline editable_;
  std::string releaser_;     // the hash of the pod that has released the lease
  Duration short_terms_{0};  // in a row, before the current one
  Instant term_began_;
  Duration released_before_{0};  // the age of a release at the first read
  Deadline retry_after_;
  Duration conflicted_for_{0};  // since the holder or a request changed
  Deadline urgent_;
  // After this pod has left without a term: the pods that were ahead of it.
  std::vector<QueueEntry> were_ahead_;
  Deadline may_return_;
};

}  // namespace tenure

#endif  // TENURE_AUTHORITY_POLICY_LEASE_QUEUE_H_
