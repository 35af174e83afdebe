// Summarizes runs by *series*: ids that differ only in their numbers, such as
// "bill:2026-12-01" and "bill:2026-12-02".
//
// Thread safety: pure functions.
#ifndef TENURE_AUTHORITY_LAST_RUN_H_
#define TENURE_AUTHORITY_LAST_RUN_H_

#include <compare>
#include <cstddef>
#include <optional>
#include <string>
#include <string_view>

#include "sidecar/core/authority/run_id.h"

namespace tenure {

inline constexpr std::size_t kMaxRunSeries = 8;

struct LastRun {
  std::string id;     // the last successful run; empty: none
  std::string order;  // the highest id of each series, separated by spaces

  friend bool operator==(const LastRun&, const LastRun&) = default;
};

// Compares the numbers by value, from the left. Returns nullopt unless both ids
// belong to one series.
std::optional<std::strong_ordering> CompareRunIds(std::string_view a,
                                                  std::string_view b);

// Covers the successes that have their own line in `log`.
LastRun LastRunOf(const RunLog& log);

}  // namespace tenure

#endif  // TENURE_AUTHORITY_LAST_RUN_H_
