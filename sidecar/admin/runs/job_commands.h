// The commands of `tenure runs` that change a scheduled job.
//
// Thread safety: only the main thread uses it.
#ifndef TENURE_ADMIN_RUNS_JOB_COMMANDS_H_
#define TENURE_ADMIN_RUNS_JOB_COMMANDS_H_

#include <optional>
#include <string>
#include <vector>

#include "sidecar/admin/runs/job_store.h"
#include "sidecar/support/base/error.h"
#include "sidecar/support/base/instant.h"

namespace tenure::admin {

struct JobCommand {
  enum class Kind { kStart, kPause, kResume, kForget };
  Kind kind = Kind::kStart;
  std::optional<WallTime> time;  // of kStart
};

// Reads the arguments of `tenure runs`. Nothing if there are none, or if they
// are `forget ID`. Errors: kInvalidArgument.
Result<std::optional<JobCommand>> ReadJobCommand(
    const std::vector<std::string>& words);

// Prints what it did, and returns the exit code.
int RunJobCommand(const JobCommand& command, const std::string& key,
                  JobStore* store);

}  // namespace tenure::admin

#endif  // TENURE_ADMIN_RUNS_JOB_COMMANDS_H_
