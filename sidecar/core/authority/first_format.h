// Reads the runs that the first build of 0.1.0 stored. It kept only the last id
// and the highest id of each series (last_run.h), and refused a lower id,
// because that run may have completed. In a RunLog, such an id becomes a line
// of its own and a *mark*.
//
// Thread safety: pure functions.
#ifndef TENURE_AUTHORITY_FIRST_FORMAT_H_
#define TENURE_AUTHORITY_FIRST_FORMAT_H_

#include <cstddef>
#include <optional>
#include <string>
#include <string_view>

#include "sidecar/core/authority/last_run.h"
#include "sidecar/core/authority/run_id.h"

namespace tenure {

// Erase all three in one write. Without the third, the ids that releases up to
// 0.5.0 copied into the first two would become marks.
inline constexpr char kLastRunIdAnnotation[] = "tenure.dev/last-run-id";
inline constexpr char kLastRunOrderAnnotation[] = "tenure.dev/last-run-order";
inline constexpr char kLastRunCopiedAnnotation[] = "tenure.dev/last-run-copied";

inline constexpr std::size_t kMaxRunMarks = 24;

// Returns `log` with each id of `last` recorded as done and as a mark. `copied`
// has the hashes of the ids to leave out: they came from the log, which also
// knows the runs before them.
RunLog ImportLastRun(const LastRun& last, std::string_view copied, RunLog log);

// The mark that `id` is below, if any. The log cannot show that such a run is
// still to do.
std::optional<std::string> MarkAbove(std::string_view id, const RunLog& log);

}  // namespace tenure

#endif  // TENURE_AUTHORITY_FIRST_FORMAT_H_
