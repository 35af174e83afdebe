// Award: the right of one grant to one record. Only Ownership changes it.
//
// Thread safety: a value.
#ifndef TENURE_GROUP_OWNERSHIP_AWARD_H_
#define TENURE_GROUP_OWNERSHIP_AWARD_H_

#include <cstdint>
#include <optional>
#include <string>

#include "sidecar/core/group/agenda.h"
#include "sidecar/support/base/instant.h"

namespace tenure::group {

struct Award {
  // S22: a read that shows whether the record has outlasted a lost run.
  enum class Proof { kNotAsked, kDue, kSent, kIntact };

  // S21: a read that shows the record after a later renewal of the member.
  enum class Recheck { kAwaitsRenewal, kDue, kSent, kPassed, kOverdue };

  std::string name;           // of the record
  std::uint64_t version = 0;  // of its creation
  std::int64_t generation = 0;
  std::int64_t term = 0;  // of the member
  Time awarded_at{0};

  std::optional<Time> promised_at;  // the last reply that gave time
  // None of these is ever cleared.
  bool stopped = false;  // the caller's work has ended
  bool term_ended = false;
  bool removed = false;  // the record may be gone
  Proof proof = Proof::kNotAsked;
  Recheck recheck = Recheck::kAwaitsRenewal;
  Time recheck_by{0};  // once it is due

  bool AwaitsRecheck() const {
    return !removed && !term_ended && !stopped &&
           (recheck == Recheck::kDue || recheck == Recheck::kSent);
  }

  bool AwaitsProof() const {
    return !removed && (proof == Proof::kDue || proof == Proof::kSent);
  }
};

}  // namespace tenure::group

#endif  // TENURE_GROUP_OWNERSHIP_AWARD_H_
