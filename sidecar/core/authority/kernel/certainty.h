// Whether an application is told "held".
//
// The kernel publishes deadlines, and CertaintyAt compares them with the clock
// for each response (S1). A sidecar that hangs or was frozen therefore cannot
// leave an outdated "held" behind.
//
// Thread safety: values and pure functions.
#ifndef TENURE_AUTHORITY_KERNEL_CERTAINTY_H_
#define TENURE_AUTHORITY_KERNEL_CERTAINTY_H_

#include <cstdint>
#include <optional>

#include "sidecar/support/base/instant.h"

namespace tenure {

enum class Certainty { kHeld, kStandby, kUncertain };

// "held", "standby", "uncertain".
const char* CertaintyName(Certainty certainty);

// A wall clock this far ahead of the boot clock since `sent` means a hidden
// pause; a leap second must not count (docs/development/protocol.md, "States").
inline constexpr Duration kWallDoubt = std::chrono::seconds(2);

// Whether such a pause happened since `sent`.
bool PauseWasHidden(const Moment& sent, const Moment& now);

struct TermSnapshot {
  std::int64_t generation = 0;
  Moment sent;            // just before the last acknowledged write
  Duration renew_by{0};   // after sent: doubt begins
  Duration valid_for{0};  // after sent: the claim ends
  // A hidden pause was noticed and no later renewal is acknowledged yet.
  bool clock_doubt = false;
};

// The part of a snapshot that CertaintyAt needs.
struct CertaintyGrounds {
  std::optional<TermSnapshot> term;
  // The first read was answered, and no unanswered acquisition can begin a
  // term.
  bool settled = false;
  // The last sign of life from the API server, and how long it counts.
  Instant server_seen;
  Duration silence_limit{0};
};

struct CertaintyAnswer {
  Certainty certainty = Certainty::kUncertain;
  // Why, as a machine word: "renewBy", "clock", "unsettled"; of a standby that
  // has not heard from the API server for a lease duration "silence"; else "".
  const char* reason = "";
  std::int64_t generation = 0;    // only while held
  Duration until_renew_by{0};     // 0 unless held
  Duration until_valid_until{0};  // 0 unless in a term that has not ended
};

// The only place that turns a snapshot into an answer.
CertaintyAnswer CertaintyAt(const CertaintyGrounds& grounds, const Moment& now);

}  // namespace tenure

#endif  // TENURE_AUTHORITY_KERNEL_CERTAINTY_H_
