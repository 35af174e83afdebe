// The values that pass between the kernel and the policies.
//
// Thread safety: values.
#ifndef TENURE_AUTHORITY_KERNEL_EFFECTS_H_
#define TENURE_AUTHORITY_KERNEL_EFFECTS_H_

#include <cstdint>
#include <optional>
#include <string>

#include "sidecar/core/authority/kernel/lease_record.h"
#include "sidecar/core/authority/reasons.h"
#include "sidecar/core/authority/run_id.h"

namespace tenure {

//   kStandby ──▶ kHolding ──▶ kReleasing
//       │           ▲
//       └──▶ kUnsettled          Each role can also return to kStandby.
enum class Role {
  kStandby,
  kUnsettled,  // An acquisition got no response. A read must show its outcome.
  kHolding,    // This is the only role in which anybody is told "held".
  kReleasing,  // The term has ended, but the Lease still names this process.
};

// What one call did to the kernel. The kernel itself never reads this.
struct Effects {
  enum class Seen {
    kNothing,
    kRecord,
    kAbsent,
    kUnreadable,  // A holder ignores such a record, and keeps its last one.
  };
  enum class Write {
    kNone,
    kApplied,    // A read has shown that only the response was lost.
    kUnknown,    // There was no response.
    kConflict,   // It got a 409, but a proxy may have replayed it.
    kLostRace,   // It got a 409, and the watch has shown another pod's write.
    kOvertaken,  // The response is older than what the watch has shown.
    kAltered,    // The server has stored it with changes.
  };
  enum class Change {
    kNone,
    kAcquired,
    kRenewed,
    kLost,
    kSteppedDown,
    kReleased,
    kReleaseAbandoned,  // The Lease has expired, or is somebody else's.
  };

  explicit Effects(Role role) : role_before(role) {}

  Role role_before;

  Seen seen = Seen::kNothing;
  bool restarted_wait = false;        // S9
  std::optional<LeaseRecord> before;  // with kRecord, if the Lease existed
  std::string unreadable;             // with kUnreadable: why

  Write write = Write::kNone;

  Change change = Change::kNone;
  EndReason reason = EndReason::kOther;  // with kLost and kSteppedDown
  std::uint64_t request = 0;             // with kRenewed: its id
};

// All that a policy can put into a write. No safety rule reads any of it,
// except the silence note, whose text the kernel computes.
struct Annotations {
  std::optional<std::string> wanted;  // "" removes it, and nullopt keeps it
  std::optional<std::string> queue;
  std::optional<RunLog> runs;
  Activity activity = Activity::kUnknown;
  std::uint64_t activity_count = 0;
  bool note_silence = false;
};

// Why a free lease cannot be acquired until somebody changes it.
struct Obstacle {
  const char* reason = "";
  std::string message;  // the cause and the remedy
};

inline Obstacle UnreadableLease(const std::string& why) {
  return {"unreadable", "The Lease cannot be read and is not overwritten: " +
                            why + "; correct or delete it"};
}

}  // namespace tenure

#endif  // TENURE_AUTHORITY_KERNEL_EFFECTS_H_
