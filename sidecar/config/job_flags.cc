#include "sidecar/config/job_flags.h"

#include <cstddef>
#include <string>
#include <string_view>

#include "sidecar/config/verb_flags.h"
#include "sidecar/support/base/check.h"
#include "sidecar/support/cron/job_spec.h"

namespace tenure::config {

std::vector<ExecFlag> JobFlagRows() {
  std::vector<ExecFlag> rows = {
      {.spec = {"schedule", 0, "CRON",
                "With --lock: keep running, and run COMMAND in one pod of the "
                "group each time this fires. It has the five fields of a "
                "CronJob, or is a macro such as @daily or @every 10s.",
                "none"},
       .not_with_shards = "a schedule belongs to the key of a --lock"},
      {.spec = {"time-zone", 0, "ZONE",
                "The time zone of --schedule, such as Europe/Berlin.", "UTC"}},
      {.spec = {"start-deadline", 0, "DURATION",
                "A firing that cannot begin within this time is missed. none: "
                "no limit.",
                "1h"},
       .unlimited = "none"},
      {.spec = {"retries", 0, "N",
                "How often a firing is tried again after COMMAND has failed.",
                "0"},
       .most = cron::kMaxRepeats},
      {.spec = {"resumes", 0, "N",
                "How often a firing is started again after a crash, a stop or "
                "a lost lock. 0: it starts at most once.",
                "5"},
       .most = cron::kMaxRepeats},
      {.spec = {"retry-pause", 0, "DURATION",
                "The pause before a retry or resume. It doubles for each "
                "further one.",
                "30s"}},
      {.spec = {"max-runtime", 0, "DURATION",
                "Stop COMMAND after this time. The attempt has then failed.",
                "none"},
       .unlimited = "none"},
      {.spec =
           {"overdue-after", 0, "DURATION",
            "The job is overdue this long after the first firing that "
            "follows its last success. Without this flag, also once a due "
            "firing has had no pod for 15m, or for a given --start-deadline.",
            "1h, plus a longer --max-runtime"}},
  };
  CHECK(rows.size() == cron::kJobOptions.size());
  for (std::size_t i = 0; i < rows.size(); ++i) {
    CHECK(rows[i].spec.name == cron::kJobOptions[i].flag);
  }
  return rows;
}

Result<ScheduledJob> ReadScheduledJob(const ParsedFlags& flags,
                                      ValueSource values) {
  ScheduledJob job;
  const Result<cron::JobSpec> spec =
      cron::ReadJobSpec([&](const cron::JobOption& option) {
        cron::GivenOption given{std::string("--") + option.flag, {}};
        if (!flags.given.contains(option.flag)) return given;
        const std::string value = FlagValue(flags, option.flag, "");
        job.parameters.emplace_back(option.parameter, value);
        if (values == ValueSource::kProcess || !value.contains("$(")) {
          given.value = value;
        } else if (std::string_view(option.flag) == "schedule") {
          // The other options can be checked with any expression.
          given.value = "@every 1h";
        }
        return given;
      });
  if (!spec) return Usage(spec.error().message);
  job.schedule = spec->schedule;
  return job;
}

}  // namespace tenure::config
