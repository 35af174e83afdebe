#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <chrono>
#include <cstddef>
#include <string>
#include <vector>

#include "sidecar/base/instant.h"
#include "sidecar/cli/runs/last_runs.h"
#include "sidecar/cli/runs/monitor_server.h"
#include "sidecar/cli/runs/overview_metrics.h"
#include "sidecar/group/earlier_runs.h"

namespace tenure::cli {
namespace {

using ::testing::ElementsAre;
using ::testing::Field;
using ::testing::HasSubstr;
using ::testing::Not;

WallTime AtSecond(int second) { return {std::chrono::seconds(second)}; }

JobSummary ScheduleNamed(const std::string& key, JobHealth health) {
  JobSummary job;
  job.name_space = "shop";
  job.group = "orders";
  job.name = key;
  job.health = health;
  return job;
}

TEST(MonitorTest, AReadingExpiresWhileTheNextOneHangs) {
  using std::chrono::seconds;
  MonitorServer server;
  EXPECT_FALSE(server.IsReady());
  server.Publish("green", AtSecond(77), {Instant{}, seconds(120)});
  EXPECT_EQ(*server.MetricsAt({seconds(119), seconds(119)}), "green");
  // The second clock stands still while the machine is suspended.
  const std::string expired = *server.MetricsAt({seconds(120), seconds(1)});
  EXPECT_THAT(expired, HasSubstr(R"(up_to_date{source="tenure-monitor"} 0)"));
  EXPECT_THAT(expired, HasSubstr(R"(seconds{source="tenure-monitor"} 77)"));
}

TEST(MonitorTest, TheLastJobsBeyondTheLimitAreCounted) {
  JobOverview overview;
  for (std::size_t i = 0; i < kMostServedJobs + 2; ++i) {
    overview.jobs.push_back(
        ScheduleNamed("j" + std::to_string(i), JobHealth::kOk));
  }
  const std::string text = OverviewMetrics(overview, {});
  EXPECT_TRUE(text.contains(R"(key="j19999")"));
  EXPECT_FALSE(text.contains(R"(key="j20000")"));
  EXPECT_TRUE(text.contains(R"(omitted_jobs{source="tenure-monitor"} 2)"));
}

TEST(MonitorTest, NoKeyBreaksTheExposition) {
  JobOverview overview;
  overview.jobs.assign(2, ScheduleNamed("a\xff\n", JobHealth::kFailing));
  const std::string text = OverviewMetrics(overview, {});
  EXPECT_THAT(text, Not(HasSubstr("\xff")));
  EXPECT_NE(text.find("tenure_job_state{"), std::string::npos);
  EXPECT_EQ(text.find("tenure_job_state{"), text.rfind("tenure_job_state{"));
}

TEST(MonitorTest, AKeyOfAnEntityGetsSeriesWithItsSecondRun) {
  group::RunRecords runs;
  runs.rows = {{"mail:1", "a", AtSecond(9), "", 0},
               {"mail:2", "b", AtSecond(8), "", 1},
               {"mail:3", "b", AtSecond(7), "", 0},
               {"mail:3", "a", AtSecond(99), "", 0}};
  runs.earlier = group::DigestOf("mail:2", "a", AtSecond(5));
  const std::vector<LastRuns> all = LastRunsOfGroup("shop", {}, runs);
  ASSERT_THAT(all, ElementsAre(Field(&LastRuns::key, "mail:2"),
                               Field(&LastRuns::key, "mail:3")));
  EXPECT_EQ(all[0].success, AtSecond(5));
  EXPECT_EQ(all[0].failure, AtSecond(8));
  EXPECT_EQ(all[1].success, AtSecond(7));
}

TEST(MonitorTest, ManyEntitiesDoNotDisplaceANamedJob) {
  group::RunRecords runs;
  for (int i = 0; i < 600; ++i) {
    runs.rows.push_back({"mail:" + std::to_string(i / 2), std::to_string(i),
                         AtSecond(1000 - i), "", 0});
  }
  runs.rows.push_back({"digest", "a", AtSecond(1), "", 0});
  const std::vector<LastRuns> all = LastRunsOfGroup("shop", {}, runs);
  ASSERT_EQ(all.size(), kMostKeysOfGroup);
  EXPECT_EQ(all.front().key, "digest");
  EXPECT_EQ(all.front().name, "shop.runs");
}

}  // namespace
}  // namespace tenure::cli
