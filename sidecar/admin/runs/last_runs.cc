#include "sidecar/admin/runs/last_runs.h"

#include <algorithm>
#include <functional>
#include <map>
#include <optional>
#include <ranges>
#include <string>
#include <utility>
#include <vector>

#include "sidecar/admin/runs/public_keys.h"
#include "sidecar/core/group/api.h"
#include "sidecar/core/group/earlier_runs.h"
#include "sidecar/core/group/job_record.h"

namespace tenure::admin {
namespace {

// The first one noted is the newest, even if an earlier run had a wrong clock.
void NoteOlderRun(PastRun::Outcome outcome, WallTime ended, LastRuns* last) {
  if (outcome == PastRun::Outcome::kSucceeded && !last->success) {
    last->success = ended;
  } else if (outcome == PastRun::Outcome::kFailed && !last->failure) {
    last->failure = ended;
  }
}

using RunsByKey = std::map<std::string, LastRuns>;

void JoinLastRuns(const std::string& key, const LastRuns& more, RunsByKey* to) {
  LastRuns& last = (*to)[key];
  last.key = key;
  last.success = std::max(last.success, more.success);
  last.failure = std::max(last.failure, more.failure);
}

RunsByKey LastRunsOfKeys(const group::RunRecords& runs) {
  RunsByKey keys;
  for (const group::KeyRun& run : runs.rows) {
    NoteOlderRun(run.code == 0 ? PastRun::Outcome::kSucceeded
                               : PastRun::Outcome::kFailed,
                 run.ended, &keys[run.key]);
  }
  for (auto& [key, last] : keys) {
    if (!last.success) last.success = group::NewestOfKey(runs.earlier, key);
  }
  return keys;
}

std::vector<LastRuns> NewestPatterns(const RunsByKey& patterns) {
  const auto values = patterns | std::views::values;
  std::vector<LastRuns> all(values.begin(), values.end());
  std::ranges::stable_sort(all, std::greater{}, [](const LastRuns& last) {
    return std::max(last.success, last.failure);
  });
  all.resize(std::min(all.size(), kMostPatternsOfGroup));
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

std::vector<LastRuns> LastRunsOfGroup(const std::string& name_space,
                                      const std::string& name,
                                      const ListedGroup& listed,
                                      const group::RunRecords& runs,
                                      const ShownKeys& shown) {
  RunsByKey by_key;
  for (const group::Object& lease : listed.leases) {
    if (lease.job == nullptr) continue;
    LastRuns own;
    for (const group::JobResult& result : lease.job->results) {
      NoteOlderRun(result.outcome, result.ended, &own);
    }
    if (const auto& success = lease.job->last_success) {
      NoteOlderRun(PastRun::Outcome::kSucceeded, success->ended, &own);
    }
    JoinLastRuns(lease.job->key, own, &by_key);
    by_key[lease.job->key].overdue = group::OverdueAt(*lease.job);
  }
  const std::string path = name_space + "/" + name + "/";
  RunsByKey patterns;
  for (const auto& [key, last] : LastRunsOfKeys(runs)) {
    if (by_key.contains(key) || shown.contains(path + key)) {
      JoinLastRuns(key, last, &by_key);
    } else {
      JoinLastRuns(KeyPattern(key), last, &patterns);
    }
  }
  for (const LastRuns& last : NewestPatterns(patterns)) {
    by_key.emplace(last.key, last);
  }
  std::vector<LastRuns> all;
  all.reserve(by_key.size());
  for (auto& [key, last] : by_key) {
    all.emplace_back(std::move(last)).name = name + ".runs";
  }
  return all;
}

}  // namespace tenure::admin
