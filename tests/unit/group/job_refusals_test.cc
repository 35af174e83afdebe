// Scheduled jobs whose record cannot be read or written.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <expected>
#include <memory>

#include "tests/unit/group/job_scene.h"

namespace tenure::group {
namespace {

using testing::Contains;
using testing::HasSubstr;

Response JobExceedsQuota(const Request& request) {
  return {request.id,
          std::unexpected(StoreError{ErrorCode::kForbidden, "exceeded quota"})};
}

TEST_F(ScheduledJob, ARefusedDeclarationIsASetupError) {
  Withhold("create g.job");
  const auto& reply = Declare("1");
  for (int i = 0; i < 100 && !reply; ++i) {
    if (!withheld.empty()) Fail(ErrorCode::kForbidden);
    Withhold("create g.job");
    Pass(100ms);
  }
  EXPECT_EQ(reply.value().outcome, Outcome::kForbidden);
  EXPECT_FALSE(Has("g.lock.a"));
}

TEST_F(ScheduledJob, LaterRefusalsBackOffFreeTheKeyAndEndNoWait) {
  for (const char* const request : {"update g.job", "create g.lock"}) {
    const auto& reply = Declare(request);
    int refused = 0;
    int held = 0;
    for (int second = 0; second < 600; ++second) {
      Withhold(request);
      Pass(1s);
      if (!withheld.empty()) {
        Fail(ErrorCode::kForbidden);
        ++refused;
      }
      if (Has("g.lock.a")) ++held;
    }
    EXPECT_FALSE(reply) << request;
    EXPECT_LT(held, 10) << request;
    EXPECT_GT(refused, 10) << request;
    EXPECT_LT(refused, 300) << request;
    Withhold("none");
    Pass(40s);
    EXPECT_EQ(reply.value().outcome, Outcome::kOk) << request;
    Unlock(request);
  }
}

TEST_F(ScheduledJob, AResultIsStoredSoonAfterAnOutageThatEndsWithRefusals) {
  Begin();
  Withhold("update g.job");
  Report(0, "");
  for (int failure = 0; failure < 10; ++failure) {
    Fail(failure < 7 ? ErrorCode::kNotSent : ErrorCode::kForbidden);
    Withhold("read g.job");
    ASSERT_LE(RunUntilSent("read g.job.a"), 4s) << failure;
  }
  Serve();
  EXPECT_TRUE(Record().last_success);
  EXPECT_FALSE(Has("g.lock.a"));
}

TEST_F(ScheduledJob, ARecordThatCannotBeDecodedIsLeftAlone) {
  Put(LeaseOf(kJobOfA, ""));
  const auto& reply = Declare("1");
  Pass(10s);
  EXPECT_THAT(reply.value().error, HasSubstr("tenure runs forget"));
  EXPECT_EQ(server.objects.at(kJobOfA).job, nullptr);
}

TEST_F(ScheduledJob, ARecordThatMayNotBeReadIsASetupError) {
  Withhold("read g.job");
  const auto& reply = Declare("1");
  for (int i = 0; i < 100 && !reply; ++i) {
    if (!withheld.empty()) Fail(ErrorCode::kForbidden);
    Withhold("read g.job");
    Pass(100ms);
  }
  EXPECT_EQ(reply.value().outcome, Outcome::kForbidden);
}

TEST_F(ScheduledJob, AFullQuotaFreesTheKeyAndIsNoSetupError) {
  Withhold("create g.job");
  const auto& reply = Declare("1");
  for (int failure = 1; failure <= 6; ++failure) {
    Give(JobExceedsQuota(TakeWithheld()));
    EXPECT_EQ(Has("g.lock.a"), failure < 3) << failure;
    Withhold("create g.job");
    RunUntilSent("create g.job.a");
  }
  Serve();
  Pass(1min);
  EXPECT_EQ(reply.value().outcome, Outcome::kOk);
}

TEST_F(ScheduledJob, AFullQuotaIsNotBlamedOnTheChart) {
  Call call;
  call.verb = Call::Verb::kSchedule;
  call.grant = "1";
  call.key = "a";
  call.job = std::make_shared<const cron::JobSpec>(spec_);
  call.wait = 1s;
  Withhold("create g.job");
  const auto& reply = Submit(call);
  Give(JobExceedsQuota(TakeWithheld()));
  Withhold("create g.job");
  Pass(5s);
  EXPECT_EQ(reply.value().error, "exceeded quota");
}

TEST_F(ScheduledJob, ARefusalUnderALostLockDoesNotEndTheWaitForTheNext) {
  Withhold("create g.job");
  const auto& reply = Declare("1");
  Withhold("create g.lock");
  Erase("g.lock.a");
  Fail(ErrorCode::kForbidden);
  Pass(10s);
  Serve();
  Pass(50s);
  EXPECT_EQ(reply.value().outcome, Outcome::kOk);
}

TEST_F(ScheduledJob, ATurnIsNotWrittenWhileTheApiServerAsksForAPause) {
  const auto& reply = Declare("1");
  Withhold("read g.job");
  Declare("2", "b");
  Pass(1min);
  Fail(ErrorCode::kThrottled, 3s);
  Serve();
  EXPECT_FALSE(reply);
  EXPECT_EQ(RunUntilSent("update g.job.a"), 3s);
  EXPECT_EQ(reply.value().facts.firing.attempt, 1);
}

TEST_F(ScheduledJob, ATurnThatAdmissionHasChangedIsAFailedRequest) {
  for (const bool changes_mark : {false, true}) {
    const auto& reply = Declare("1");
    Withhold("update g.job");
    RunUntilSent("update g.job.a");
    JobRecord changed = *withheld.at(0).object.job;
    if (changes_mark) {
      changed.mark = Record().mark;
    } else {
      changed.current.reset();
    }
    withheld.at(0).object.job = std::make_shared<const JobRecord>(changed);
    Serve();
    EXPECT_FALSE(reply) << changes_mark;
    EXPECT_THAT(TakeNotices(),
                Contains("warning: Request for a job's record failed"));
    Unlock("1");
  }
}

}  // namespace
}  // namespace tenure::group
