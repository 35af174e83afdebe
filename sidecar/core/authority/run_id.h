// Run ids: names of runs that are to happen once, and what the Lease records of
// them.
//
// The holder records a run in a renewal: a compare-and-swap like every write.
//
// Thread safety: pure functions.
#ifndef TENURE_AUTHORITY_RUN_ID_H_
#define TENURE_AUTHORITY_RUN_ID_H_

#include <cstddef>
#include <string>
#include <string_view>
#include <vector>

#include "sidecar/support/base/error.h"
#include "sidecar/support/base/instant.h"

namespace tenure {

struct FinishedRun {
  std::string id;
  std::string ended;  // RFC 3339
  std::string pod;
  int code = 0;  // exit code

  friend bool operator==(const FinishedRun&, const FinishedRun&) = default;
};

// Lines, the newest run first: "bill-21 2026-12-23T02:00:11.000000Z pod-a 0".
// When there are too many, the oldest is removed, but never the only success.
// If it succeeded, its hash stays on the last line: "earlier kJ3d_x0Qb1c9...".
// An id alone on a line also means success: earlier builds wrote that. Lines
// such as "mark bill-9" may follow: it is unknown whether lower ids have run
// (see first_format.h).
using RunLog = std::vector<std::string>;
inline constexpr std::string_view kMarkPrefix = "mark ";

inline constexpr std::size_t kMaxRunsKept = 16;
// Ten bytes each, in every renewal.
inline constexpr std::size_t kMaxRunsRemembered = 512;
// The newest runs are never evicted, whatever their kind.
inline constexpr std::size_t kProtectedRuns = 400;
inline constexpr std::size_t kMaxRunId = 253;

// Identifies the guard of some work and, for `exec --once`, its run.
struct WorkRun {
  std::string id;  // empty: none
  // The guard's random id, which tells two starts of one run apart. Empty: the
  // work was registered by hand, and no guard reports while it runs.
  std::string by;

  friend bool operator==(const WorkRun&, const WorkRun&) = default;
};

// `id` may be empty.
WorkRun NewWorkRun(const std::string& id, const Entropy& entropy);

// 1 to 253 printable ASCII characters, no space.
Result<void> CheckRunId(std::string_view id);

// Whether the run succeeded; false if its last attempt failed.
bool WasDone(std::string_view id, const RunLog& log);

// The runs that still have their own line, not just a hash.
std::vector<FinishedRun> KnownRuns(const RunLog& log);

RunLog WithoutRun(std::string_view id, const RunLog& log);

// Returns `log` plus `added` (newest last), replacing runs with the same id.
// Callers keep `added` separate until it is stored, so that they do not undo
// changes that others made to the log meanwhile.
RunLog WithRuns(const std::vector<FinishedRun>& added, const RunLog& log);

// Whether `line` is valid in a RunLog.
bool IsRunLine(const std::string& line);
bool IsMarkLine(std::string_view line);

// The ten characters by which a RunLog remembers `id`.
std::string RunHash(std::string_view id);
// Ten characters, or 60 bits, for any text.
std::string ShortHash(std::string_view text);

}  // namespace tenure

#endif  // TENURE_AUTHORITY_RUN_ID_H_
