#include "sidecar/admin/runs/failure_history.h"

#include <cstddef>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "sidecar/admin/runs/job_summary.h"
#include "sidecar/support/base/instant.h"

namespace tenure::admin {
namespace {

constexpr std::size_t kKeptFailures = 3;

std::string PathOfSchedule(const JobSummary& job) {
  return job.name_space + "/" + job.group + "/" + job.name;
}

}  // namespace

void FailureHistory::Update(const std::vector<JobSummary>& jobs) {
  auto earlier = std::exchange(failures_, {});
  for (const JobSummary& job : jobs) {
    if (job.kind != JobSummary::Kind::kSchedule) continue;
    const std::string path = PathOfSchedule(job);
    std::set<WallTime> times;
    if (auto known = earlier.extract(path)) times = std::move(known.mapped());
    for (const PastRun& run : job.runs) {
      if (run.outcome == PastRun::Outcome::kFailed &&
          run.time <= job.last_success) {
        times.insert(run.time);
      }
    }
    while (times.size() > kKeptFailures) times.erase(times.begin());
    if (!times.empty()) failures_[path] = std::move(times);
  }
}

std::optional<WallTime> FailureHistory::ThirdNewest(
    const JobSummary& job) const {
  if (job.kind != JobSummary::Kind::kSchedule) return std::nullopt;
  const auto found = failures_.find(PathOfSchedule(job));
  if (found == failures_.end() || found->second.size() < kKeptFailures) {
    return std::nullopt;
  }
  return *found->second.begin();
}

}  // namespace tenure::admin
