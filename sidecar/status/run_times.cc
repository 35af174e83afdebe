#include "sidecar/status/run_times.h"

#include <algorithm>
#include <chrono>
#include <map>
#include <string_view>
#include <tuple>

namespace tenure::status {
namespace {

// "mail" of "mail:123".
std::string_view PrefixOf(std::string_view key) {
  return key.substr(0, key.find_first_of(":0123456789"));
}

RunTimes& EntryFor(const std::string& key, std::vector<RunTimes>* all) {
  const auto found = std::ranges::find(*all, key, &RunTimes::key);
  if (found != all->end()) return *found;
  return all->emplace_back(RunTimes{key, std::nullopt, std::nullopt});
}

}  // namespace

std::vector<RunTimes> RunTimesOf(const RecordedRuns& runs) {
  std::map<std::string_view, int> of_key;
  std::map<std::string_view, int> of_prefix;
  for (const RecordedRun& run : runs) {
    ++of_key[run.key];
    ++of_prefix[PrefixOf(run.key)];
  }
  std::vector<RunTimes> all;
  for (const RecordedRun& run : runs) {
    const std::string_view prefix = PrefixOf(run.key);
    if (prefix != run.key && of_prefix[prefix] > 1 && of_key[run.key] == 1) {
      continue;
    }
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
      return std::tuple(PrefixOf(one.key) == one.key,
                        std::max(one.success, one.failure));
    }));
  }
}

}  // namespace tenure::status
