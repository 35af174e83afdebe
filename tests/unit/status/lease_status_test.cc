#include "sidecar/core/status/lease_status.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <chrono>
#include <nlohmann/json.hpp>
#include <string>

#include "sidecar/core/status/holder_text.h"

namespace tenure::status {
namespace {

using nlohmann::json;
using std::chrono::microseconds;
using std::chrono::milliseconds;
using std::chrono::seconds;
using testing::HasSubstr;

// No field has the value that it has in a new LeaseStatus.
LeaseStatus EveryField() {
  LeaseStatus status;
  status.lease = "demo";
  status.slot = true;
  status.name_space = "jobs";
  status.identity = "pod-a";
  status.certainty = Certainty::kHeld;
  status.reason = "why";
  status.generation = 41;
  status.to_renew_by = milliseconds(1'990);
  status.to_valid_until = milliseconds(2'960);
  status.draining = true;
  status.work_running = 2;
  status.runs_under_way = {"bill-21", "bill-22"};
  status.runs = {"bill-20 now pod-a 0", "bill-4"};
  status.attempts = {"bill-21 started now pod-a key="};
  status.revision = {"6c7", "trial", true, "it has to", true};
  status.rollout = {"6c7", "trial", {{"5b6", "pod-d"}}};
  status.holder = "pod-b";
  status.holder_generation = 40;
  status.holder_since = "2026-12-23T02:00:00.000000Z";
  status.holder_silent = seconds(3);
  status.refusal = "may not update leases";
  status.refusal_reason = "forbidden";
  status.warning_reasons = {"foreignElector"};
  status.warning = "an elector holds it";
  status.wanted_by = "pod-c";
  status.last_run = {"a:1", "a:1"};
  status.holder_activity = "idle";
  status.server_error = "Connection refused";
  status.server_silent = seconds(4);
  status.renewal_error = "Too Many Requests";
  status.lease_duration = seconds(15);
  status.renew_deadline = seconds(10);
  status.renew_interval = seconds(2);
  status.try_limit = milliseconds(1'500);
  status.take_over = milliseconds(15'150);
  status.last_renewal = "2026-12-01T00:00:00.000000Z";
  status.renewals = 7;
  status.round_trip_last = microseconds(4'213);
  status.round_trip_p99 = milliseconds(12);
  status.margin = milliseconds(-300);
  return status;
}

TEST(LeaseStatus, EveryFieldGoesThereAndBack) {
  // One that is new is missing here, and in EveryField().
  const auto& [asked, lease, slot, name_space, identity, certainty, reason,
               generation, to_renew_by, to_valid_until, draining, work_running,
               runs_under_way, runs, last_run, attempts, revision, rollout,
               holder, holder_generation, holder_since, holder_silent, refusal,
               refusal_reason, warning_reasons, warning, wanted_by,
               holder_activity, server_error, server_silent, renewal_error,
               lease_duration, renew_deadline, renew_interval, try_limit,
               take_over, last_renewal, renewals, round_trip_last,
               round_trip_p99, margin] = EveryField();
  const LeaseStatus status = EveryField();
  EXPECT_EQ(ReadStatus(StatusJson(status)), status);
  EXPECT_EQ(ReadStatusAnswer(StatusListJson(std::array{status, status}))
                ->leases.back(),
            status);
  EXPECT_EQ(json::parse(StatusJson(status)).flatten().size(), 50U);
}

TEST(LeaseStatus, TheAnswerToAControlRequestHasLess) {
  const Result<LeaseStatus> told = ReadStatus(AuthorityJson(EveryField()));
  ASSERT_TRUE(told.has_value());
  EXPECT_EQ(told->to_valid_until, milliseconds(2'960));
  EXPECT_EQ(told->runs_under_way.size(), 2U);
  EXPECT_EQ(told->holder, "");
}

TEST(LeaseStatus, WhatIsMissingOrMalformedIsNothingLeft) {
  for (const char* remaining :
       {"null", "[]", "{}", R"({"toRenewBy":"5"})", R"({"toRenewBy":-5})"}) {
    const auto status =
        ReadStatus(std::string(R"({"certainty":"held","generation":"4",)") +
                   R"("remainingMs":)" + remaining + "}");
    ASSERT_TRUE(status.has_value()) << remaining;
    EXPECT_EQ(status->to_renew_by, Duration{0}) << remaining;
  }
}

TEST(LeaseStatus, NothingLastsLongerThanAYear) {
  const auto status = ReadStatus(
      R"({"certainty":"standby","marginMs":-1e300,"holderSilentMs":1e300})");
  ASSERT_TRUE(status.has_value());
  EXPECT_EQ(status->holder_silent, Duration(std::chrono::hours(24 * 366)));
  EXPECT_EQ(status->margin, -Duration(std::chrono::hours(24 * 366)));
}

TEST(LeaseStatus, NamesThatAreNotUtf8BreakNothing) {
  LeaseStatus status = EveryField();
  status.holder = "a\xff\x01\"b";
  EXPECT_EQ(ReadStatus(StatusJson(status))->holder, "a\xEF\xBF\xBD\x01\"b");
}

TEST(HolderName, IsThePodUnlessThatIsOursToo) {
  EXPECT_EQ(HolderName("pod-b_uid_1", "pod-a_uid_2"), "pod-b");
  EXPECT_EQ(HolderName("laptop_boot_1", "laptop_boot_2"), "laptop_boot_1");
  EXPECT_EQ(HolderName("laptop_boot_1", "laptop_boot_1"), "laptop");
  EXPECT_EQ(HolderName("elector", "pod-a_uid_2"), "elector");
  EXPECT_EQ(HolderName("_x", "pod-a_uid_2"), "_x");
}

TEST(LeaseStatus, ADeepDocumentDoesNotExhaustTheStack) {
  const std::string text = R"({"a":)" + std::string(400'000, '[') +
                           std::string(400'000, ']') +
                           R"(,"certainty":"standby"})";
  EXPECT_FALSE(ReadStatus(text).has_value());
  EXPECT_FALSE(ReadStatusAnswer(text).has_value());
}

// Whoever has the port may send it. Each key was once compared with all before
// it, which took minutes.
TEST(LeaseStatus, ADocumentOfManyKeysIsRead) {
  std::string text = R"({"certainty":"standby")";
  for (int i = 0; i < 100'000; ++i) text += ",\"" + std::to_string(i) + "\":0";
  EXPECT_TRUE(ReadStatus(text + "}").has_value());
  EXPECT_TRUE(ReadStatusAnswer(text + "}").has_value());
}

TEST(LeaseStatus, AnythingElseIsRefused) {
  for (const char* text :
       {"", "{", "[]", "7", "{}", "null", "\xff", R"({"leases":[]})",
        R"({"leases":[1]})", R"({"leases":{"a":1}})", R"({"certainty":7})",
        R"({"certainty":"perhaps"})", R"({"certainty":"held"})",
        R"({"certainty":"held","generation":"x"})",
        R"({"certainty":"held","generation":"-1"})",
        R"({"certainty":"held","generation":"99999999999999999999"})"}) {
    EXPECT_FALSE(ReadStatus(text).has_value()) << text;
    EXPECT_FALSE(ReadStatusAnswer(text).has_value()) << text;
  }
  EXPECT_THAT(ReadStatus("{}").error().message, HasSubstr("is this a sidecar"));
}

}  // namespace
}  // namespace tenure::status
