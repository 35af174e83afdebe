#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <chrono>
#include <cstddef>
#include <optional>
#include <string>
#include <vector>

#include "sidecar/admin/runs/failure_history.h"
#include "sidecar/admin/runs/last_runs.h"
#include "sidecar/admin/runs/monitor_server.h"
#include "sidecar/admin/runs/overview_metrics.h"
#include "sidecar/admin/runs/public_keys.h"
#include "sidecar/core/group/earlier_runs.h"
#include "sidecar/support/base/instant.h"

namespace tenure::cli {
namespace {

using ::testing::ElementsAre;
using ::testing::Field;
using ::testing::HasSubstr;
using ::testing::Not;

WallTime AtSecond(int second) { return {std::chrono::seconds(second)}; }

admin::JobSummary ScheduleNamed(const std::string& key,
                                admin::JobHealth health) {
  admin::JobSummary job;
  job.name_space = "shop";
  job.group = "orders";
  job.name = key;
  job.health = health;
  return job;
}

TEST(MonitorTest, AReadingExpiresWhileTheNextOneHangs) {
  using std::chrono::seconds;
  admin::MonitorServer server;
  EXPECT_FALSE(server.IsReady());
  server.Publish("green", AtSecond(77), {Instant{}, seconds(120)});
  EXPECT_EQ(*server.MetricsAt({seconds(119), seconds(119)}), "green");
  // The second clock stands still while the machine is suspended.
  const std::string expired = *server.MetricsAt({seconds(120), seconds(1)});
  EXPECT_THAT(expired, HasSubstr(R"(up_to_date{source="tenure-monitor"} 0)"));
  EXPECT_THAT(expired, HasSubstr(R"(seconds{source="tenure-monitor"} 77)"));
}

TEST(MonitorTest, TheLastJobsBeyondTheLimitAreCounted) {
  admin::JobOverview overview;
  for (std::size_t i = 0; i < admin::kMostServedJobs + 2; ++i) {
    overview.jobs.push_back(
        ScheduleNamed("j" + std::to_string(i), admin::JobHealth::kOk));
  }
  const std::string text = admin::OverviewMetrics(overview, {}, {});
  EXPECT_TRUE(text.contains(R"(key="j19999")"));
  EXPECT_FALSE(text.contains(R"(key="j20000")"));
  EXPECT_TRUE(text.contains(R"(omitted_jobs{source="tenure-monitor"} 2)"));
}

TEST(MonitorTest, NoKeyBreaksTheExposition) {
  admin::JobOverview overview;
  overview.jobs.assign(2, ScheduleNamed("a\xff\n", admin::JobHealth::kFailing));
  const std::string text = admin::OverviewMetrics(overview, {}, {});
  EXPECT_THAT(text, Not(HasSubstr("\xff")));
  EXPECT_NE(text.find("tenure_job_state{"), std::string::npos);
  EXPECT_EQ(text.find("tenure_job_state{"), text.rfind("tenure_job_state{"));
}

TEST(MonitorTest, OnlyAPlainWordIsAPrefix) {
  EXPECT_EQ(admin::KeyPattern("mail:ada:1"), "mail:*");
  EXPECT_EQ(admin::KeyPattern("Daily_mail-eu:ada"), "Daily_mail-eu:*");
  for (const char* key :
       {"", "ada/x", ":ada", "ada@x:1", "ada.l:1", "ada1:1"}) {
    EXPECT_EQ(admin::KeyPattern(key), "*") << key;
  }
}

TEST(MonitorTest, JoinedRowsHaveTheWorstStateAndTheLastSuccess) {
  std::vector jobs{ScheduleNamed("ada", admin::JobHealth::kSucceeded),
                   ScheduleNamed("bob", admin::JobHealth::kRunning),
                   ScheduleNamed("eve", admin::JobHealth::kSucceeded),
                   ScheduleNamed("bill", admin::JobHealth::kOk)};
  jobs[0].kind = jobs[1].kind = jobs[2].kind = admin::JobSummary::Kind::kKey;
  jobs[1].last_success = AtSecond(7);
  jobs[2].name_space = "web";
  admin::HideKeys({}, &jobs);
  ASSERT_THAT(jobs, ElementsAre(Field(&admin::JobSummary::name, "*"),
                                Field(&admin::JobSummary::name, "*"),
                                Field(&admin::JobSummary::name, "bill")));
  EXPECT_EQ(jobs[0].health, admin::JobHealth::kRunning);
  EXPECT_EQ(jobs[0].last_success, AtSecond(7));
}

TEST(MonitorTest, AShownKeyHasItsOwnTimesAndOthersShareTheirs) {
  group::RunRecords runs;
  runs.rows = {{"mail:1", "a", AtSecond(9), "", 0},
               {"mail:2", "b", AtSecond(8), "", 1},
               {"mail:3", "b", AtSecond(7), "", 0},
               {"mail:3", "a", AtSecond(99), "", 0}};
  runs.earlier = group::DigestOf("mail:2", "a", AtSecond(5));
  const std::vector<admin::LastRuns> all =
      admin::LastRunsOfGroup("web", "shop", {}, runs, {"web/shop/mail:2"});
  ASSERT_THAT(all, ElementsAre(Field(&admin::LastRuns::key, "mail:*"),
                               Field(&admin::LastRuns::key, "mail:2")));
  EXPECT_EQ(all[0].success, AtSecond(9));
  EXPECT_EQ(all[0].failure, std::nullopt);
  EXPECT_EQ(all[1].success, AtSecond(5));
  EXPECT_EQ(all[1].failure, AtSecond(8));
}

TEST(MonitorTest, ManyPrefixesDoNotDisplaceAShownKey) {
  group::RunRecords runs;
  std::string prefix;
  for (int i = 0; i < 200; ++i) {
    runs.rows.push_back(
        {(prefix += 'm') + ":1", "a", AtSecond(999 - i), "", 0});
  }
  runs.rows.push_back({"digest", "a", AtSecond(1), "", 0});
  const std::vector<admin::LastRuns> all =
      admin::LastRunsOfGroup("web", "shop", {}, runs, {"web/shop/digest"});
  ASSERT_EQ(all.size(), admin::kMostPatternsOfGroup + 1);
  EXPECT_EQ(all[0].key, "digest");
  EXPECT_EQ(all[0].name, "shop.runs");
  EXPECT_EQ(all[1].key, "m:*");
}

TEST(MonitorTest, AFailureCountsOnceAndOutlastsItsRecord) {
  admin::FailureHistory history;
  admin::JobSummary job = ScheduleNamed("bill", admin::JobHealth::kOk);
  const auto read = [&](int failed, int succeeded) {
    job.runs = {
        {admin::PastRun::Outcome::kFailed, AtSecond(failed), "", "", "", ""}};
    job.last_success = AtSecond(succeeded);
    history.Update({job});
    return history.ThirdNewest(job);
  };
  EXPECT_EQ(read(10, 11), std::nullopt);
  EXPECT_EQ(read(20, 21), std::nullopt);
  EXPECT_EQ(read(20, 22), std::nullopt);
  EXPECT_EQ(read(30, 22), std::nullopt);
  EXPECT_EQ(read(30, 31), AtSecond(10));
  EXPECT_EQ(read(40, 41), AtSecond(20));
  history.Update({});
  EXPECT_EQ(history.ThirdNewest(job), std::nullopt);
}

}  // namespace
}  // namespace tenure::cli
