// What a member logs and counts about scheduled jobs.
//
// Thread safety: one thread at a time.
#ifndef TENURE_GROUP_JOBS_JOB_LOG_H_
#define TENURE_GROUP_JOBS_JOB_LOG_H_

#include <string>
#include <vector>

#include "sidecar/core/group/context.h"
#include "sidecar/core/group/job_record.h"

namespace tenure::group {

void LogAboutJob(bool warning, const char* message, const std::string& key,
                 const std::string& detail, Context* context);

// The results that a write adds. Their `missed` counts only the new misses.
std::vector<JobResult> AddedResults(const JobRecord& before,
                                    const JobRecord& after);

// Logs and counts those of `added` that `stored` has.
void LogResults(const std::vector<JobResult>& added, const JobRecord& stored,
                Context* context);

}  // namespace tenure::group

#endif  // TENURE_GROUP_JOBS_JOB_LOG_H_
