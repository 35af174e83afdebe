// JobSpec: what a user declares about a scheduled job. The HTTP API, `exec` and
// `inject` all read it here, so they have the same defaults and errors.
//
// Thread safety: values. ReadJobSpec calls Schedule::Parse.
#ifndef TENURE_CRON_JOB_SPEC_H_
#define TENURE_CRON_JOB_SPEC_H_

#include <array>
#include <chrono>
#include <cstdint>
#include <functional>
#include <optional>
#include <string>

#include "sidecar/support/base/error.h"
#include "sidecar/support/base/instant.h"
#include "sidecar/support/cron/schedule.h"

namespace tenure::cron {

inline constexpr std::int32_t kMaxRepeats = 100;

struct JobSpec {
  Schedule schedule;
  // A firing that cannot begin within this time is missed. max(): none.
  Duration start_deadline = std::chrono::hours(1);
  std::int32_t retries = 0;  // after a reported failure
  std::int32_t resumes = 5;  // after a crash, a stop or a lost lock
  // Before the first retry or resume. It doubles for each further one.
  Duration retry_pause = std::chrono::seconds(30);
  Duration max_runtime = Duration::max();
  // Counted from the first firing after the last success.
  Duration overdue_after = std::chrono::hours(1);
  // It is also overdue once a due firing has had no pod for this long. The
  // default leaves time for a rollback before the start deadline. max(): never.
  Duration unattended_after = std::chrono::minutes(15);
};

// Whether work that ends with this exit code was stopped from outside, by
// SIGHUP, SIGINT, SIGKILL or SIGTERM. With any other signal it has failed.
bool IsInterruption(int code);

// Names the next three firings, for the log.
std::string NextFiringsText(const Schedule& schedule, WallTime now);

// The two names of an option.
struct JobOption {
  const char* parameter;  // of POST /v1/schedule
  const char* flag;       // of `tenure exec`
};

inline constexpr auto kJobOptions = std::to_array<JobOption>({
    {"schedule", "schedule"},
    {"timeZone", "time-zone"},
    {"startDeadline", "start-deadline"},
    {"retries", "retries"},
    {"resumes", "resumes"},
    {"retryPause", "retry-pause"},
    {"maxRuntime", "max-runtime"},
    {"overdueAfter", "overdue-after"},
});

// An option as the user has given it. `name` is the one for an error message.
struct GivenOption {
  std::string name;
  std::optional<std::string> value;
};

// Errors: kInvalidArgument, beginning with the option's name.
Result<JobSpec> ReadJobSpec(
    const std::function<GivenOption(const JobOption&)>& given);

}  // namespace tenure::cron

#endif  // TENURE_CRON_JOB_SPEC_H_
