#include "sidecar/cli/runs/last_runs.h"

#include <algorithm>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <tuple>
#include <utility>
#include <vector>

#include "sidecar/group/api.h"
#include "sidecar/group/earlier_runs.h"
#include "sidecar/group/job_record.h"

namespace tenure::cli {
namespace {

// The first one noted is the newest, even if an earlier run had a wrong clock.
void NoteOlderRun(PastRun::Outcome outcome, WallTime ended, LastRuns* last) {
  if (outcome == PastRun::Outcome::kSucceeded && !last->success) {
    last->success = ended;
  } else if (outcome == PastRun::Outcome::kFailed && !last->failure) {
    last->failure = ended;
  }
}

std::vector<LastRuns> LastRunsOfKeys(const group::RunRecords& runs) {
  std::map<std::string, std::pair<LastRuns, int>> keys;  // with their rows
  std::map<std::string, int> keys_of_kind;
  for (const group::KeyRun& run : runs.rows) {
    auto& [last, rows] = keys[run.key];
    if (++rows == 1) ++keys_of_kind[KindOfKey(run.key)];
    NoteOlderRun(run.code == 0 ? PastRun::Outcome::kSucceeded
                               : PastRun::Outcome::kFailed,
                 run.ended, &last);
  }
  const auto is_alone = [&keys_of_kind](const std::string& key) {
    const std::string kind = KindOfKey(key);
    return kind == key || keys_of_kind[kind] == 1;
  };
  std::vector<LastRuns> all;
  for (auto& [key, found] : keys) {
    auto& [last, rows] = found;
    const auto earlier = group::NewestOfKey(runs.earlier, key);
    if (rows == 1 && !earlier && !is_alone(key)) continue;
    if (!last.success) last.success = earlier;
    all.emplace_back(std::move(last)).key = key;
  }
  std::ranges::stable_sort(all, std::greater{}, [&](const LastRuns& last) {
    return std::tuple(is_alone(last.key), std::max(last.success, last.failure));
  });
  all.resize(std::min(all.size(), kMostKeysOfGroup));
  return all;
}

}  // namespace

LastRuns LastRunsOfLease(const JobSummary& lease) {
  LastRuns last;
  last.name = lease.name;
  for (const PastRun& run : lease.runs) {
    NoteOlderRun(run.outcome, run.time, &last);
  }
  return last;
}

std::vector<LastRuns> LastRunsOfGroup(const std::string& name,
                                      const ListedGroup& listed,
                                      const group::RunRecords& runs) {
  std::map<std::string, LastRuns> by_key;
  for (LastRuns& last : LastRunsOfKeys(runs)) {
    by_key[last.key] = last;
  }
  for (const group::Object& lease : listed.leases) {
    if (lease.job == nullptr) continue;
    LastRuns own;
    for (const group::JobResult& result : lease.job->results) {
      NoteOlderRun(result.outcome, result.ended, &own);
    }
    if (const auto& success = lease.job->last_success) {
      NoteOlderRun(PastRun::Outcome::kSucceeded, success->ended, &own);
    }
    LastRuns& last = by_key[lease.job->key];
    last.key = lease.job->key;
    last.success = std::max(last.success, own.success);
    last.failure = std::max(last.failure, own.failure);
    last.overdue = group::OverdueAt(*lease.job);
  }
  std::vector<LastRuns> all;
  all.reserve(by_key.size());
  for (auto& [key, last] : by_key) {
    all.emplace_back(std::move(last)).name = name + ".runs";
  }
  return all;
}

}  // namespace tenure::cli
