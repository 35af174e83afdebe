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

#include "sidecar/base/error.h"
#include "sidecar/base/instant.h"

namespace tenure {

struct FinishedRun {
  std::string id;
  std::string ended;  // RFC 3339
  std::string pod;
  int code = 0;  // exit code

  friend bool operator==(const FinishedRun&, const FinishedRun&) = default;
};

// Lines, the newest run first: "bill-21 2026-12-23T02:00:11.000000Z pod-a 0".
// When there are too many, the oldest is taken out. Of those that were done a
// hash stays, all on one last line: "earlier kJ3d_x0Qb1c9...". An id alone on a
// line was done, too: earlier builds wrote that.
using RunLog = std::vector<std::string>;

inline constexpr std::size_t kMaxRunsKept = 16;
// Ten bytes each, in every renewal.
inline constexpr std::size_t kMaxRunsRemembered = 512;
inline constexpr std::size_t kMaxRunId = 253;

// Who guards a work, and which run that carries out, if it is to happen once.
struct WorkRun {
  std::string id;  // empty: none
  // Random, so that a second start of the same id is another. Empty: the work
  // was registered by hand, and nobody is heard of while it runs.
  std::string by;

  friend bool operator==(const WorkRun&, const WorkRun&) = default;
};

// `id` may be empty.
WorkRun NewWorkRun(const std::string& id, const Entropy& entropy);

// 1 to 253 printable ASCII characters, no space.
Result<void> CheckRunId(std::string_view id);

// False also if it failed the last time.
bool WasDone(std::string_view id, const RunLog& log);

// Those that still have a line of their own.
std::vector<FinishedRun> KnownRuns(const RunLog& log);

RunLog WithoutRun(std::string_view id, const RunLog& log);

// The last one added is the newest; a run of the same id is replaced. What is
// to be recorded is kept apart until it is, so that what others recorded or
// took out meanwhile stays so.
RunLog WithRuns(const std::vector<FinishedRun>& added, const RunLog& log);

// Whether such a log can have the line.
bool IsRunLine(const std::string& line);

}  // namespace tenure

#endif  // TENURE_AUTHORITY_RUN_ID_H_
