// Scheduled jobs: what the routes ask the group, and what callers get.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <chrono>
#include <string>
#include <utility>

#include "tests/unit/server/asked_routes.h"
#include "tests/unit/server/grant_scene.h"
#include "tests/unit/server/snapshots.h"

namespace tenure::server {
namespace {

class ScheduleRoutes : public testing::Test {
 protected:
  static LocalServerOptions Options() {
    LocalServerOptions options;
    options.group = "shop";
    return options;
  }
  static group::Reply Firing() {
    group::Reply reply;
    reply.facts.grant = "job-1";
    reply.facts.firing.scheduled = WallTime{std::chrono::hours(2)};
    reply.facts.firing.attempt = 1;
    reply.grounds = Held(41);
    reply.validity = {At(seconds(0)).instant, seconds(4)};
    return reply;
  }
  group::Call Unlock(const std::string& parameters) {
    const GrantCaller& caller = scene_.Ask("unlock?grant=job-1" + parameters);
    group::Call call = scene_.GroupReplies({});
    EXPECT_EQ(call.verb, group::Call::Verb::kUnlock);
    EXPECT_EQ(call.grant, "job-1");
    EXPECT_EQ(caller.Result(), "200");
    return call;
  }

  const std::string hourly_ = "schedule?key=bill&schedule=@hourly";
  GrantScene scene_{Options()};
};

TEST_F(ScheduleRoutes, ACallerDeclaresItsJobAndWaitsWithoutLimit) {
  scene_.Ask(hourly_ + "&retries=3&maxRuntime=1m");
  const group::Call call = scene_.GroupReplies(Firing());
  EXPECT_EQ(call.verb, group::Call::Verb::kSchedule);
  EXPECT_THAT(call.grant, testing::StartsWith("job-"));
  EXPECT_EQ(call.key, "bill");
  EXPECT_EQ(call.wait, Duration::max());
  EXPECT_FALSE(call.confirms);
  ASSERT_TRUE(call.job);
  EXPECT_EQ(call.job->retries, 3);
  EXPECT_EQ(call.job->max_runtime, seconds(60));
}

TEST_F(ScheduleRoutes, TheHeadersOfARunByKeyApply) {
  scene_.headers.AddCustomField("Tenure-Lapse", "yes");
  scene_.Ask(hourly_ + "&bind=true");
  const group::Call call = scene_.GroupReplies(Firing());
  EXPECT_EQ(call.lapse, group::Lapse::kYes);
  EXPECT_TRUE(call.confirms);
  EXPECT_TRUE(call.bound);
}

TEST_F(ScheduleRoutes, AGrantNamesItsFiringAndTheLastSuccessIfThereIsOne) {
  GrantCaller& first = scene_.Ask(hourly_);
  scene_.GroupReplies(Firing());
  EXPECT_EQ(first.body["scheduledTime"], "1970-01-01T02:00:00Z");
  EXPECT_EQ(first.body["attempt"], 1);
  EXPECT_FALSE(first.body.contains("lastSuccess"));

  GrantCaller& second = scene_.Ask(hourly_);
  group::Reply reply = Firing();
  reply.facts.firing.last_success = WallTime{std::chrono::hours(1)};
  scene_.GroupReplies(reply);
  EXPECT_EQ(second.body["lastSuccess"], "1970-01-01T01:00:00Z");
}

TEST_F(ScheduleRoutes, AnInvalidOrUndecodableOptionIsRefused) {
  for (const auto& [value, error] :
       {std::pair{"many", "retries"}, std::pair{"%zz", "hexadecimal"}}) {
    const auto read = Post("/v1/" + hourly_ + "&retries=" + value, "");
    ASSERT_FALSE(read) << value;
    EXPECT_EQ(read.error().status, 400);
    EXPECT_THAT(read.error().body, testing::HasSubstr(error));
  }
}

TEST_F(ScheduleRoutes, AnUnlockPassesOnOnlyTheTypeOfItsError) {
  EXPECT_EQ(Unlock("&error=*pq.Error").error, "*pq.Error");
  EXPECT_EQ(Unlock("&error=a.B_2$C:%20password%3Dx").error, "a.B_2$C");
  EXPECT_EQ(Unlock("&error=no%20login%20with%20x:%20denied").error, "");
}

TEST_F(ScheduleRoutes, AnUnlockOfExecPassesOnItsCodeAndErrorText) {
  scene_.headers.AddCustomField("Tenure-Error", "text");
  const group::Call call = Unlock("&code=3&error=disk%20full");
  EXPECT_EQ(call.code, 3);
  EXPECT_EQ(call.error, "disk full");
  EXPECT_FALSE(call.withdrawn);
}

TEST_F(ScheduleRoutes, AnAttemptWithoutACodeHasFailed) {
  EXPECT_EQ(Unlock("").code, 1);
}

TEST_F(ScheduleRoutes, AWithdrawnAttemptIsNeverASuccess) {
  const group::Call call = Unlock("&code=0&withdraw=true");
  EXPECT_TRUE(call.withdrawn);
  EXPECT_NE(call.code, 0);
}

TEST_F(ScheduleRoutes, ASuccessIsConfirmedOnlyIfItWasRecorded) {
  GrantCaller& caller = scene_.Ask("unlock?grant=job-1&code=0");
  group::Reply recorded;
  recorded.outcome = group::Reply::Outcome::kRecorded;
  EXPECT_EQ(scene_.GroupReplies(recorded).code, 0);
  EXPECT_EQ(caller.body["recorded"], true);

  const GrantCaller& unknown = scene_.Ask("unlock?grant=job-2&code=0");
  scene_.GroupReplies({});
  EXPECT_EQ(unknown.Result(), "409 lost");
}

}  // namespace
}  // namespace tenure::server
