#include "sidecar/support/cron/job_spec.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <chrono>
#include <map>
#include <optional>
#include <string>
#include <utility>

#include "sidecar/support/base/error.h"
#include "sidecar/support/base/instant.h"

namespace tenure::cron {
namespace {

using std::chrono::hours;
using std::chrono::seconds;

Result<JobSpec> ReadFlags(std::map<std::string, std::string> flags) {
  flags.emplace("schedule", "@daily");
  return ReadJobSpec([&](const JobOption& option) {
    GivenOption given{std::string("--") + option.flag, std::nullopt};
    if (flags.contains(option.flag)) given.value = flags[option.flag];
    return given;
  });
}

TEST(JobSpec, OnlyTheScheduleIsRequired) {
  const JobSpec spec = ReadFlags({}).value();
  EXPECT_EQ(spec.schedule.zone(), "UTC");
  EXPECT_EQ(spec.start_deadline, hours(1));
  EXPECT_EQ(spec.retries, 0);
  EXPECT_EQ(spec.resumes, 5);
  EXPECT_EQ(spec.retry_pause, seconds(30));
  EXPECT_EQ(spec.max_runtime, Duration::max());
  EXPECT_EQ(spec.overdue_after, hours(1));
  const Result<JobSpec> none = ReadJobSpec([](const JobOption& option) {
    return GivenOption{option.parameter, std::nullopt};
  });
  ASSERT_FALSE(none);
  EXPECT_THAT(none.error().message, testing::StartsWith("schedule: expected"));
}

TEST(JobSpec, EachOptionSetsItsField) {
  const JobSpec spec = ReadFlags({{"schedule", "0  2 * * *"},
                                  {"time-zone", "Asia/Tokyo"},
                                  {"start-deadline", "2d"},
                                  {"retries", "100"},
                                  {"resumes", "0"},
                                  {"retry-pause", "0"},
                                  {"max-runtime", "1s"},
                                  {"overdue-after", "3h"}})
                           .value();
  EXPECT_EQ(spec.schedule.expression(), "0 2 * * *");
  EXPECT_EQ(spec.schedule.zone(), "Asia/Tokyo");
  EXPECT_EQ(spec.start_deadline, hours(48));
  EXPECT_EQ(spec.retries, 100);
  EXPECT_EQ(spec.resumes, 0);
  EXPECT_EQ(spec.retry_pause, seconds(0));
  EXPECT_EQ(spec.max_runtime, seconds(1));
  EXPECT_EQ(spec.overdue_after, hours(3));
}

TEST(JobSpec, OnlyALimitAboveAnHourMakesAJobOverdueLater) {
  EXPECT_EQ(ReadFlags({{"max-runtime", "30m"}}).value().overdue_after,
            hours(1));
  EXPECT_EQ(ReadFlags({{"max-runtime", "1h"}}).value().overdue_after, hours(1));
  EXPECT_EQ(ReadFlags({{"max-runtime", "2h"}}).value().overdue_after, hours(3));
  EXPECT_EQ(ReadFlags({{"max-runtime", "none"}}).value().overdue_after,
            hours(1));
}

TEST(JobSpec, TheStartDeadlineMayBeNone) {
  EXPECT_EQ(ReadFlags({{"start-deadline", "none"}}).value().start_deadline,
            Duration::max());
}

TEST(JobSpec, AnErrorNamesTheOption) {
  for (const auto& [flag, value] : {
           std::pair("schedule", "0 0 30 2 *"),
           {"time-zone", "Berlin"},
           {"time-zone", ""},
           {"start-deadline", "999ms"},
           {"retries", "101"},
           {"retries", ""},
           {"resumes", "-1"},
           {"retry-pause", "none"},
           {"max-runtime", "0"},
           {"overdue-after", "367d"},
       }) {
    const Result<JobSpec> spec = ReadFlags({{flag, value}});
    ASSERT_FALSE(spec) << flag;
    EXPECT_EQ(spec.error().code, ErrorCode::kInvalidArgument);
    EXPECT_THAT(spec.error().message,
                testing::StartsWith(std::string("--") + flag + ": expected"));
  }
}

TEST(JobSpec, AGivenTimeReplacesTheFifteenMinutesWithoutAPod) {
  const auto patience = [](std::map<std::string, std::string> flags) {
    return ReadFlags(std::move(flags)).value().unattended_after;
  };
  EXPECT_EQ(patience({}), std::chrono::minutes(15));
  EXPECT_EQ(patience({{"max-runtime", "3h"}}), std::chrono::minutes(15));
  EXPECT_EQ(patience({{"start-deadline", "1h"}}), hours(1));
  EXPECT_EQ(patience({{"start-deadline", "10s"}}), seconds(10));
  EXPECT_EQ(patience({{"start-deadline", "none"}}), Duration::max());
  EXPECT_EQ(patience({{"start-deadline", "10s"}, {"overdue-after", "1h"}}),
            Duration::max());
}

}  // namespace
}  // namespace tenure::cron
