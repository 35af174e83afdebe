// Scheduled jobs whose record cannot be read or written.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "tests/unit/group/job_scene.h"

namespace tenure::group {
namespace {

using testing::HasSubstr;

TEST_F(ScheduledJob, ARefusedDeclarationIsASetupError) {
  Withhold("create g.job");
  const auto& reply = Declare("1");
  for (int i = 0; i < 100 && !reply; ++i) {
    if (!withheld.empty()) Fail(ErrorCode::kForbidden);
    Withhold("create g.job");
    Pass(100ms);
  }
  EXPECT_EQ(reply.value().outcome, Outcome::kForbidden);
  EXPECT_THAT(reply.value().error, HasSubstr("upgrade the chart"));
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

}  // namespace
}  // namespace tenure::group
