#include "sidecar/support/cron/job_spec.h"

#include <algorithm>
#include <array>
#include <chrono>
#include <csignal>
#include <cstdint>
#include <expected>
#include <functional>
#include <string>
#include <utility>
#include <vector>

#include "sidecar/support/base/duration_text.h"
#include "sidecar/support/base/error.h"
#include "sidecar/support/base/exit_code.h"
#include "sidecar/support/base/instant.h"
#include "sidecar/support/base/rfc3339.h"
#include "sidecar/support/base/text.h"
#include "sidecar/support/cron/schedule.h"

namespace tenure::cron {
namespace {

std::unexpected<Error> InvalidOption(const GivenOption& option,
                                     const std::string& cause) {
  return Fail(ErrorCode::kInvalidArgument, option.name + ": " + cause);
}

Result<void> ReadCount(const GivenOption& option, std::int32_t* count) {
  if (!option.value) return {};
  *count = ReadNumber<std::int32_t>(*option.value).value_or(-1);
  if (*count >= 0 && *count <= kMaxRepeats) return {};
  return InvalidOption(option, "expected a count from 0 to " +
                                   std::to_string(kMaxRepeats) + ", found " +
                                   OneLine(*option.value, 40));
}

Result<void> ReadLength(const GivenOption& option, Duration* length) {
  if (!option.value) return {};
  const Result<Duration> read = ParseDuration(*option.value);
  if (!read) return InvalidOption(option, read.error().message);
  *length = *read;
  return {};
}

// A limit below a second would end every firing.
Result<void> ReadLimit(const GivenOption& option, Duration* limit) {
  if (option.value == "none") {
    *limit = Duration::max();
    return {};
  }
  Result<void> read = ReadLength(option, limit);
  if (!read || *limit >= std::chrono::seconds(1)) return read;
  return InvalidOption(option, "expected at least 1s, or none, found " +
                                   OneLine(*option.value, 40));
}

}  // namespace

bool IsInterruption(int code) {
  const int signal = code - kExitSignal;
  return signal == SIGHUP || signal == SIGINT || signal == SIGKILL ||
         signal == SIGTERM;
}

std::string NextFiringsText(const Schedule& schedule, WallTime now) {
  std::vector<std::string> times;
  std::optional<WallTime> time = schedule.Next(now);
  for (int i = 0; i < 3 && time; ++i) {
    times.push_back(FormatSecondsTime(*time));
    time = schedule.Next(*time);
  }
  return "\"" + schedule.expression() + "\" in " + schedule.zone() +
         " fires next at " + Joined(times);
}

Result<JobSpec> ReadJobSpec(
    const std::function<GivenOption(const JobOption&)>& given) {
  std::array<GivenOption, kJobOptions.size()> options;
  std::ranges::transform(kJobOptions, options.begin(), given);
  const auto& [expression, zone, start_deadline, retries, resumes, retry_pause,
               max_runtime, overdue_after] = options;
  if (!expression.value) {
    return InvalidOption(expression,
                         "expected a cron expression, such as '0 2 * * *'");
  }
  if (zone.value == "") {
    return InvalidOption(zone,
                         "expected a name such as Europe/Berlin, found none; "
                         "is a variable unset?");
  }
  // Without the zone first, to name the option that is wrong.
  Result<Schedule> schedule = Schedule::Parse(*expression.value, "");
  if (!schedule) return InvalidOption(expression, schedule.error().message);
  schedule = Schedule::Parse(*expression.value, zone.value.value_or(""));
  if (!schedule) return InvalidOption(zone, schedule.error().message);
  JobSpec spec;
  spec.schedule = *std::move(schedule);
  Result<void> read = ReadLimit(start_deadline, &spec.start_deadline);
  if (read) read = ReadCount(retries, &spec.retries);
  if (read) read = ReadCount(resumes, &spec.resumes);
  if (read) read = ReadLength(retry_pause, &spec.retry_pause);
  if (read) read = ReadLimit(max_runtime, &spec.max_runtime);
  // Only a longer limit says that healthy work may need more than the default.
  if (spec.max_runtime != Duration::max() &&
      spec.max_runtime > spec.overdue_after) {
    spec.overdue_after += spec.max_runtime;
  }
  if (read) read = ReadLength(overdue_after, &spec.overdue_after);
  if (!read) return std::unexpected(read.error());
  if (start_deadline.value) spec.unattended_after = spec.start_deadline;
  if (overdue_after.value) spec.unattended_after = Duration::max();
  // As they are stored.
  for (Duration* const length : {&spec.overdue_after, &spec.unattended_after}) {
    if (*length == Duration::max()) continue;
    *length = std::chrono::ceil<std::chrono::milliseconds>(*length);
  }
  return spec;
}

}  // namespace tenure::cron
