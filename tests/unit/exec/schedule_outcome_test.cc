#include "sidecar/exec/group/schedule_outcome.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <chrono>
#include <csignal>
#include <string>
#include <string_view>

#include "sidecar/core/status/lease_status.h"
#include "sidecar/exec/group/grant_response.h"
#include "sidecar/exec/process/guard.h"

namespace tenure::exec {
namespace {

using testing::FieldsAre;
using testing::HasSubstr;
using testing::Optional;

class EndOfAttempt : public testing::Test {
 protected:
  static status::LeaseStatus Granted() {
    status::LeaseStatus grant;
    grant.certainty = Certainty::kHeld;
    grant.generation = 1;
    grant.to_renew_by = std::chrono::seconds(10);
    grant.to_valid_until = std::chrono::seconds(14);
    return grant;
  }

  AttemptEnd AfterExit(int code, int stop_signal = 0) {
    guard_.OnExit(code, {});
    return EndOfCommand(guard_, stop_signal, "bill");
  }

  Guard guard_{{}, Granted()};
};

TEST_F(EndOfAttempt, ExitWithZeroSucceeds) {
  EXPECT_THAT(AfterExit(0), FieldsAre(0, "", false));
}

TEST_F(EndOfAttempt, ACodeAboveTheSignalsIsAFailure) {
  EXPECT_EQ(EndText(AfterExit(255)), "failed: bill exited with 255");
}

TEST_F(EndOfAttempt, ACrashIsAnInterruption) {
  EXPECT_EQ(EndText(AfterExit(137)),
            "did not complete: bill was ended by signal 9");
}

TEST_F(EndOfAttempt, TheLossOfAnInnerLockIsAnInterruption) {
  EXPECT_EQ(EndText(AfterExit(79)),
            "did not complete: bill has lost a lock or lease");
}

TEST_F(EndOfAttempt, ZeroAfterAStopSignalIsAnInterruption) {
  EXPECT_EQ(AfterExit(0, SIGTERM).code, 143);
}

TEST_F(EndOfAttempt, AFailureAfterAStopSignalIsAnInterruption) {
  EXPECT_EQ(AfterExit(1, SIGQUIT).code, 143);
}

TEST_F(EndOfAttempt, ZeroAfterDoubtIsAnInterruption) {
  guard_.OnDoubt("no renewal", {});
  EXPECT_THAT(AfterExit(0), FieldsAre(143, HasSubstr("no renewal"), false));
}

TEST_F(EndOfAttempt, AKilledWatchdogIsAnInterruption) {
  guard_.OnOrphaned();
  EXPECT_EQ(EndOfCommand(guard_, 0, "bill").code, 137);
}

GrantResponse Response(int status, std::string_view body) {
  GrantResponse response = ReadGrantResponse(status, body, {}, {});
  response.responded = true;
  return response;
}

TEST(ScheduleOutcome, ASuccessNeedsARecordAndAFailureOnlyAResponse) {
  const AttemptEnd failed{3, "bill exited with 3"};
  EXPECT_EQ(UnlockText({}, Response(200, R"({"recorded":true})")), "");
  EXPECT_EQ(UnlockText(failed, Response(200, "{}")), "");
  EXPECT_THAT(UnlockText({}, Response(200, "{}")),
              HasSubstr("not be recorded"));
  EXPECT_THAT(UnlockText(failed, Response(503, R"({"error":"no quorum"})")),
              HasSubstr("not be recorded: no quorum"));
  EXPECT_THAT(UnlockText({}, Response(409, R"({"reason":"repeated"})")),
              HasSubstr("ran twice"));
}

TEST(ScheduleOutcome, OnlySetupErrorsEndTheLoop) {
  EXPECT_THAT(SetupError(Response(404, "{}")),
              Optional(FieldsAre(64, HasSubstr("not a control socket"))));
  EXPECT_THAT(SetupError(Response(404, R"({"reason":"group","error":"a"})")),
              Optional(FieldsAre(64, "the sidecar refused the schedule: a")));
  EXPECT_THAT(SetupError(Response(400, "{}")),
              Optional(FieldsAre(64, testing::_)));
  EXPECT_THAT(SetupError(Response(503, R"({"reason":"forbidden"})")),
              Optional(FieldsAre(77, testing::_)));
  for (const std::string reason : {"draining", "limit", "uncertain"}) {
    EXPECT_FALSE(SetupError(Response(503, R"({"reason":")" + reason + "\"}")));
  }
  EXPECT_FALSE(SetupError(Response(409, R"({"reason":"lost"})")));
  EXPECT_FALSE(SetupError(GrantResponse{}));
}

}  // namespace
}  // namespace tenure::exec
