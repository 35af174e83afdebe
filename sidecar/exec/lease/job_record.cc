#include "sidecar/exec/lease/job_record.h"

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <string>
#include <string_view>
#include <vector>

#include "sidecar/core/authority/run_id.h"
#include "sidecar/support/base/rfc3339.h"

namespace tenure::exec {
namespace {

// A pod cannot see when its Job was created. A Job is assumed to start no more
// pods this long after its command succeeded.
constexpr std::chrono::hours kLongestRetry{24};

// Kubernetes names a Job's pods JOB-RANDOM or JOB-INDEX-RANDOM, and shortens
// the part before the index or the random characters to fit.
bool IsGeneratedName(const JobRun& job, std::string_view pod) {
  constexpr std::size_t kRandom = 5;
  constexpr std::size_t kLongestPrefix = 58;
  if (pod.size() <= kRandom) return false;
  pod.remove_suffix(kRandom);
  if (job.index.empty())
    return pod == (job.name + "-").substr(0, kLongestPrefix);
  const std::string part = "-" + job.index + "-";
  return pod == job.name.substr(0, kLongestPrefix - part.size()) + part;
}

// Without POD_NAME a run is recorded under the host name, JOB-INDEX.
bool HasSameIndex(const JobRun& job, std::string_view pod) {
  return job.index.empty() || IsGeneratedName(job, pod) ||
         pod == job.name + "-" + job.index;
}

}  // namespace

JobRecord JudgeJobRecord(const JobRun& job, std::string_view pod,
                         const RunLog& log) {
  const std::vector<FinishedRun> runs = KnownRuns(log);
  const auto record = std::ranges::find(runs, job.name, &FinishedRun::id);
  if (record == runs.end() || record->code != 0 ||
      !HasSameIndex(job, record->pod)) {
    return JobRecord::kOfAnotherRun;
  }
  if (job.scheduled || (record->pod == pod && IsGeneratedName(job, pod))) {
    return JobRecord::kOfThisRun;
  }
  // Another Job has had the name since then, so this one is newer still.
  const bool replaced =
      std::any_of(runs.begin(), record, [&job](const FinishedRun& newer) {
        return newer.id.starts_with(job.name + ":") &&
               !newer.id.starts_with(job.name + ":" + job.uid);
      });
  const auto ended = ParseMicroTime(record->ended);
  const bool recent =
      ended && job.started.since_epoch - ended->since_epoch < kLongestRetry;
  return recent && !replaced ? JobRecord::kAmbiguous : JobRecord::kOfAnotherRun;
}

}  // namespace tenure::exec
