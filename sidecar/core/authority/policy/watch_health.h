// WatchHealth: whether the watch reports changes to the Lease in time, and when
// a standby has to read the Lease instead.
//
// A healthy watch reports each renewal at once. A watch can be mute (half-open,
// or waiting for versions that a restored API server has not reached) or late
// (the server cannot keep up). Both delay a take-over, which counts from when
// we learned of the last renewal. So the standby reads the Lease when the next
// renewal is overdue, counted from the last renewTime, and restarts the watch
// if it is mute or late.
//
// Clocks of two machines need not agree, and a write may take long after it was
// stamped: if reads show that nothing was late, the same difference is expected
// from then on. The stamp decides when to read, and nothing else.
//
// Thread safety: one thread at a time.
#ifndef TENURE_AUTHORITY_POLICY_WATCH_HEALTH_H_
#define TENURE_AUTHORITY_POLICY_WATCH_HEALTH_H_

#include <cstdint>
#include <optional>

#include "sidecar/support/base/deadline.h"
#include "sidecar/support/base/instant.h"

namespace tenure {

class WatchHealth {
 public:
  bool watching() const { return watching_; }
  // Changes when an open watch is to be started anew.
  std::uint64_t round() const { return round_; }

  void Open() { watching_ = true; }
  void Close() { watching_ = false; }
  // The watch delivered a new state.
  void Tell();

  // A new holder has a different clock: forget the learned offset.
  void HolderChanged() { usual_.reset(); }
  // The record changed, as seen by the watch (Told) or in an answer (Found).
  // `age`: time since its renewTime, by our wall clock. `sooner`: how early the
  // holder renewed; we expect the next renewal to be as early.
  void ToldChange(const Instant& now, Duration age,
                  Duration sooner = Duration{0});
  void FoundChange(const Instant& now, Duration age, Duration interval);

  // A read was answered. `news`: it showed a version that the watch had not
  // delivered; `back`: the resource version went down.
  void Read(bool news, bool back, const Instant& now, Duration interval);

  // How long until we should read the Lease. `heard`: when we last learned its
  // state, from any source; `limit`: how long a watch may stay silent.
  Duration LookIn(const Instant& now, const Instant& heard, Duration interval,
                  Duration limit) const;
  // The same where the watch is not relied on.
  static Duration LookAgainIn(const Instant& now, const Instant& heard);

 private:
  Duration OverdueIn(const Instant& now, Duration interval) const;

  bool watching_ = false;
  bool missed_ = false;  // a read found a change that the watch missed
  int calm_ = 0;         // reads in a row that told nothing new; at most 8
  Instant since_;        // when the wait for the next change began
  Duration age_{0};      // age of the last change when the watch sent it
  // The usual age of a timely event; nullopt: clocks seem to agree.
  std::optional<Duration> usual_;
  // How much earlier than usual to read, to test for a late watch; 0: no test.
  Duration late_{0};
  Duration sooner_{0};
  std::uint64_t round_ = 0;
  // The renewal after a change that a read has found is overdue by then,
  // whatever the clocks say.
  std::optional<Deadline> overdue_by_;
};

}  // namespace tenure

#endif  // TENURE_AUTHORITY_POLICY_WATCH_HEALTH_H_
