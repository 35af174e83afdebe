// The list of finished runs that a Lease GROUP.runs.N stores for its keys.
//
// Thread safety: pure functions.
#ifndef TENURE_GROUP_KEY_RUNS_H_
#define TENURE_GROUP_KEY_RUNS_H_

#include <cstddef>
#include <string>
#include <string_view>
#include <vector>

#include "sidecar/base/instant.h"

namespace tenure::group {

inline constexpr unsigned kRunLeases = 16;  // in a group
// In each of them.
inline constexpr std::size_t kMaxKeyRuns = 512;
inline constexpr std::size_t kMaxKeyRunBytes = std::size_t{96} * 1024;

struct KeyRun {
  std::string key;
  std::string id;
  WallTime ended;
  std::string holder;  // the nonce of the grant under which it ran
  int code = 0;

  friend bool operator==(const KeyRun&, const KeyRun&) = default;
};

// The newest first, with at most one entry for each key and id.
using KeyRuns = std::vector<KeyRun>;

// Null if there is none.
const KeyRun* FindRun(const KeyRuns& runs, std::string_view key,
                      std::string_view id);

// Replaces an earlier attempt, and evicts the runs that do not fit.
void AddRun(KeyRun run, KeyRuns* runs);

}  // namespace tenure::group

#endif  // TENURE_GROUP_KEY_RUNS_H_
