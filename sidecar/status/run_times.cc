#include "sidecar/status/run_times.h"

#include <algorithm>
#include <chrono>
#include <map>
#include <string_view>
#include <tuple>

namespace tenure::status {
namespace {

bool MayNameEntity(std::string_view key) {
  return key.find_first_of(":0123456789") != std::string_view::npos;
}

RunTimes& EntryFor(const std::string& key, std::vector<RunTimes>* all) {
  const auto found = std::ranges::find(*all, key, &RunTimes::key);
  if (found != all->end()) return *found;
  return all->emplace_back(RunTimes{key, std::nullopt, std::nullopt});
}

}  // namespace

std::vector<RunTimes> RunTimesOf(const RecordedRuns& runs) {
  std::map<std::string_view, int> counts;
  for (const RecordedRun& run : runs) ++counts[run.key];
  std::vector<RunTimes> all;
  for (const RecordedRun& run : runs) {
    if (MayNameEntity(run.key) && counts[run.key] < 2) continue;
    RunTimes& times = EntryFor(run.key, &all);
    std::optional<WallTime>& last =
        run.code == 0 ? times.success : times.failure;
    // The first is the newest, even if an earlier run had a wrong clock.
    if (last) continue;
    last = {std::chrono::floor<std::chrono::seconds>(run.ended.since_epoch)};
  }
  return all;
}

void MergeRunTimes(const std::vector<RunTimes>& added, WallTime now,
                   std::vector<RunTimes>* all) {
  const WallTime plausible{now.since_epoch + kMostClockSkew};
  const auto raise = [&](const std::optional<WallTime>& time,
                         std::optional<WallTime>* stored) {
    if (time && (*stored < time || *stored > plausible)) *stored = time;
  };
  for (const RunTimes& one : added) {
    RunTimes& stored = EntryFor(one.key, all);
    raise(one.success, &stored.success);
    raise(one.failure, &stored.failure);
  }
  while (all->size() > kMaxRunTimes) {
    all->erase(std::ranges::min_element(*all, {}, [](const RunTimes& one) {
      return std::tuple(!MayNameEntity(one.key),
                        std::max(one.success, one.failure));
    }));
  }
}

}  // namespace tenure::status
