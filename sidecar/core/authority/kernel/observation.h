// Observation: what this process knows of the Lease, and since when.
//
// It decides when another holder's lease is free (S9, S23); see FreeIn.
//
// Thread safety: one thread at a time.
#ifndef TENURE_AUTHORITY_KERNEL_OBSERVATION_H_
#define TENURE_AUTHORITY_KERNEL_OBSERVATION_H_

#include <cstdint>
#include <string>

#include "sidecar/core/authority/authority_options.h"
#include "sidecar/core/authority/kernel/lease_record.h"
#include "sidecar/support/base/instant.h"

namespace tenure {

// Whether `record` has a resource version, and `known` has a later one.
bool IsOlder(const LeaseRecord& record, const LeaseRecord& known);

class Observation {
 public:
  explicit Observation(const AuthorityOptions& options);

  enum class Presence { kUnknown, kAbsent, kPresent };

  // Each returns whether it was a change (S9), which restarts the wait.
  bool See(const LeaseRecord& record, const Instant& received);
  bool SeeAbsent(const Instant& received);

  Presence presence() const { return presence_; }
  // REQUIRES nothing; an empty record while not kPresent.
  const LeaseRecord& record() const { return record_; }
  // Of the newest state seen; "" before the first.
  const std::string& resource_version() const { return newest_; }
  std::int64_t highest_generation() const { return highest_generation_; }
  // HolderGeneration of the record.
  std::int64_t holder_generation() const { return holder_generation_; }
  // When we last saw the holder renew; Instant{}: never. The first record that
  // we read does not show that its holder is alive.
  Instant holder_alive_at() const { return renewed_ ? since_ : Instant{}; }
  // Whether we saw the holder renew, or the lease pass between live holders.
  // One acquisition is not enough: that pod may be on its way out.
  bool SawHolderWrite() const {
    return renewed_ || (holder_writes_ > 1 && !record_.holder.empty());
  }

  // Whether a watch event is older than, or the same as, what is known.
  bool IsOld(const LeaseRecord& event) const;

  // The D to wait for: the longest that the holder may rely on (S9).
  std::int32_t SecondsGood() const;

  // How much longer the record must stand still before it may be taken; 0: now
  // (S9). Counted from receiving its last change, by the shortest elapsed time
  // (S2). `courtesy` is added: others may go first.
  Duration FreeIn(const Instant& now, Duration courtesy = Duration{0}) const;

  // For how long this process has seen the record unchanged.
  Duration ObservedFor(const Instant& now) const {
    return ShortestElapsed(since_, now);
  }
  // Whether the lease must be waited out, and nothing suggests that its holder
  // has renewed within `by`. Wall clocks have a say, so this proves nothing.
  bool Overdue(const Moment& now, Duration by) const;
  // S23: the value for tenure.dev/silence.
  std::string SilenceNote(const Instant& now) const;
  // Whether such a note covers the whole wait.
  bool ProvedByNote() const;

  // Whether the record shows no Tenure mark of its holder.
  bool ForeignHolder() const;
  // Whether the holder is not a Tenure sidecar (we never saw its mark, which
  // somebody may remove), and whether we have ever seen such a holder.
  bool ForeignElectorHolds() const { return ForeignHolder() && !left_mark_; }
  bool foreign_electors() const { return foreign_electors_; }

 private:
  friend class KernelDigest;  // tests/exhaustive

  bool BelievesRelease(const LeaseRecord& next) const;
  void SeeNote(const LeaseRecord& record, const Instant& received);
  Duration UnchangedFor(const Instant& now) const;

  const std::int32_t own_seconds_;
  const std::int32_t drift_ppm_;
  const AbsentLease absent_lease_;
  const bool foreign_contenders_;

  Presence presence_ = Presence::kUnknown;
  LeaseRecord record_;
  bool free_at_once_ = false;  // a release that is believed
  Instant since_;
  bool renewed_ = false;            // the last change kept the same holder
  std::int64_t holder_writes_ = 0;  // acquisitions and renewals that we saw
  bool foreign_electors_ = false;
  std::string newest_;
  std::string last_holder_;  // in a record that could be read
  bool left_mark_ = false;   // we have seen a mark of last_holder_
  std::int32_t longest_under_holder_ = 0;
  std::int32_t longest_under_name_ = 0;
  std::int64_t highest_generation_ = 0;
  std::int64_t holder_generation_ = 0;
  // S23: the record had been unchanged for `noted_` before `noted_at_`. That
  // holds for one state only, so every change sets it to zero.
  Duration noted_{0};
  Instant noted_at_;
  // Notes count only for the first state that we see. We have watched each
  // later one from its start, so a longer note could only predate a restore.
  bool first_state_ = false;
};

}  // namespace tenure

#endif  // TENURE_AUTHORITY_KERNEL_OBSERVATION_H_
