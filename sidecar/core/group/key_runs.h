// The finished runs that a Lease GROUP.runs.N stores for its keys.
//
// Thread safety: pure functions.
#ifndef TENURE_GROUP_KEY_RUNS_H_
#define TENURE_GROUP_KEY_RUNS_H_

#include <cstddef>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "sidecar/support/base/instant.h"

namespace tenure::group {

inline constexpr unsigned kRunLeases = 16;  // in a group

struct KeyRun {
  std::string key;
  std::string id;
  WallTime ended;
  std::string holder;  // the nonce of the grant under which it ran
  int code = 0;

  friend bool operator==(const KeyRun&, const KeyRun&) = default;
};

// The newest first.
using KeyRuns = std::vector<KeyRun>;

// Each part is one annotation.
struct RunRecords {
  KeyRuns rows;         // at most one for each key and id
  std::string earlier;  // see earlier_runs.h
  KeyRuns lost;         // attempts that lost their lock

  bool empty() const { return rows.empty() && earlier.empty() && lost.empty(); }
  friend bool operator==(const RunRecords&, const RunRecords&) = default;
};

// Null if there is none.
const KeyRun* FindRun(const KeyRuns& runs, std::string_view key,
                      std::string_view id);
// When the run ended, if it is recorded as done.
std::optional<WallTime> FindSuccess(const RunRecords& records,
                                    std::string_view key, std::string_view id);

// Replaces an earlier attempt.
void AddRun(KeyRun run, KeyRuns* runs);

// The bytes that these take in the annotations, at most.
std::size_t EncodedSize(const KeyRun& run);
std::size_t EncodedSize(const RunRecords& records);

}  // namespace tenure::group

#endif  // TENURE_GROUP_KEY_RUNS_H_
