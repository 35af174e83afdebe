#include "sidecar/admin/runs/public_keys.h"

#include <algorithm>
#include <cstddef>
#include <map>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "sidecar/admin/runs/job_summary.h"

namespace tenure::admin {

std::string KeyPattern(std::string_view key) {
  const std::size_t end = key.find_first_not_of(
      "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ-_");
  const bool has_prefix = end > 0 && end < key.size() && key[end] == ':';
  return std::string(key.substr(0, has_prefix ? end + 1 : 0)) + "*";
}

void HideKeys(const ShownKeys& shown, std::vector<JobSummary>* jobs) {
  std::map<std::string, std::size_t> places;
  std::size_t kept = 0;
  for (JobSummary& entry : *jobs) {
    JobSummary job = std::move(entry);
    const std::string group = job.name_space + "/" + job.group + "/";
    if (job.kind == JobSummary::Kind::kKey &&
        !shown.contains(group + job.name)) {
      job.name = KeyPattern(job.name);
      const auto [place, added] = places.emplace(group + job.name, kept);
      if (!added) {
        JobSummary& row = jobs->at(place->second);
        row.Raise(job.health);
        row.last_success = std::max(row.last_success, job.last_success);
        continue;
      }
    }
    jobs->at(kept++) = std::move(job);
  }
  jobs->resize(kept);
}

}  // namespace tenure::admin
