#include "sidecar/core/status/status_summary.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <chrono>

#include "sidecar/support/base/error.h"
#include "sidecar/support/base/instant.h"

namespace tenure::cli {
namespace {

using std::chrono::milliseconds;
using testing::AllOf;
using testing::HasSubstr;
using testing::Not;

status::StatusSummary Read(const char* json,
                           Duration since_asked = Duration{0}) {
  const Result<status::StatusSummary> summary =
      status::Summarize(json, since_asked);
  EXPECT_TRUE(summary.has_value()) << json;
  return summary.value_or(status::StatusSummary{});
}

TEST(StatusSummary, HeldShowsGenerationAndTimeLeft) {
  const status::StatusSummary held =
      Read(R"({"lease":"a","namespace":"n","certainty":"held",
               "generation":"7","remainingMs":{"toRenewBy":42},
               "draining":true})");
  EXPECT_EQ(held.text, "n/a: held, generation 7, 42 ms left, draining\n");
  EXPECT_EQ(held.exit_code, 0);
}

TEST(StatusSummary, AStandbyShowsItsLeaderAndAFailedRevision) {
  EXPECT_EQ(Read(R"({"lease":"a","namespace":"n","certainty":"standby",
                     "holder":"p","rollout":{"revision":"r","state":"unready",
                     "failed":[{"revision":"s","pod":"q"},3]}})")
                .text,
            "n/a: standby, held by p; the leader is unready; revision s has "
            "failed in pod q. Only a crash within two minutes is retried, "
            "three times. Roll "
            "back or deploy a fix, then delete the "
            "pods of that revision that remain. For one more attempt, only "
            "delete them\n");
}

TEST(StatusSummary, AdviceThatAWarningGivesIsNotRepeated) {
  EXPECT_EQ(Read(R"({"lease":"a","namespace":"n","certainty":"standby",
                     "holder":"p","revision":{"name":"s"},"warning":"s failed",
                     "warningReasons":["trialFailed"],
                     "rollout":{"failed":[{"revision":"s","pod":"q"}]}})")
                .text,
            "n/a: standby, held by p; revision s has failed in pod q; "
            "warning: s failed\n");
}

constexpr char kHeldForThreeSeconds[] =
    R"({"lease":"a","namespace":"n","certainty":"held","generation":"7",)"
    R"("remainingMs":{"toRenewBy":3000,"toValidUntil":4000}})";

TEST(StatusSummary, WhatRemainsCountsFromBeforeAsking) {
  const status::StatusSummary soon =
      Read(kHeldForThreeSeconds, milliseconds(1000));
  EXPECT_EQ(soon.text, "n/a: held, generation 7, 2 s left\n");
  EXPECT_EQ(soon.OneLease()->generation, 7);
  EXPECT_THAT(soon.Json(),
              HasSubstr(R"({"toRenewBy":2000,"toValidUntil":3000})"));
}

TEST(StatusSummary, AnAnswerThatCameTooLateIsUncertain) {
  for (const Duration late : {Duration(milliseconds(3000)),
                              Duration(Duration{1} + milliseconds(2999)),
                              Duration(milliseconds(9000)), Duration::max()}) {
    const status::StatusSummary summary = Read(kHeldForThreeSeconds, late);
    EXPECT_EQ(summary.exit_code, 2);
    EXPECT_EQ(summary.text, "n/a: uncertain, renewBy\n");
    EXPECT_THAT(summary.Json(), AllOf(HasSubstr(R"("certainty":"uncertain")"),
                                      HasSubstr(R"("toRenewBy":0)"),
                                      Not(HasSubstr("generation"))));
  }
  EXPECT_EQ(Read(R"({"leases":[{"lease":"a","certainty":"held",
                     "generation":"7","remainingMs":{"toRenewBy":5}}]})",
                 milliseconds(6))
                .exit_code,
            2);
}

TEST(StatusSummary, HeldWithoutATimeIsUncertain) {
  EXPECT_EQ(Read(R"({"certainty":"held","generation":"7"})").exit_code, 2);
}

TEST(StatusSummary, StandbyNamesTheHolder) {
  const status::StatusSummary standby =
      Read(R"({"lease":"a","namespace":"n","certainty":"standby",
               "holder":"h","holderGeneration":"7"})");
  EXPECT_EQ(standby.text, "n/a: standby, held by h, generation 7\n");
  EXPECT_EQ(standby.exit_code, 1);
  EXPECT_EQ(Read(R"({"lease":"a","namespace":"n","certainty":"standby",
                     "holder":"","refusal":"why"})")
                .text,
            "n/a: standby, nobody holds it; why\n");
  EXPECT_EQ(Read(R"({"lease":"a","namespace":"n","certainty":"standby",
                     "holder":"","durationsMs":{"takeOver":15150}})")
                .text,
            "n/a: standby, nobody holds it; it is free after 16 s at the "
            "latest\n");
}

TEST(StatusSummary, AStandbySaysSinceWhenTheApiServerIsSilent) {
  EXPECT_EQ(Read(R"({"lease":"a","namespace":"n","certainty":"standby",
                     "reason":"silence","holder":"","serverSilentMs":33500,
                     "serverError":"Connection refused"})",
                 milliseconds(500))
                .text,
            "n/a: standby, last seen held by nobody; no answer from the API "
            "server for 34 s: Connection refused\n");
}

TEST(StatusSummary, UncertainSaysWhy) {
  const status::StatusSummary uncertain =
      Read(R"({"lease":"a","namespace":"n","certainty":"uncertain",
               "reason":"renewBy"})");
  EXPECT_EQ(uncertain.text, "n/a: uncertain, renewBy\n");
  EXPECT_EQ(uncertain.exit_code, 2);
}

TEST(StatusSummary, OfSeveralTheHighestCodeCounts) {
  const status::StatusSummary both =
      Read(R"({"leases":[{"lease":"a","certainty":"standby"},
                         {"lease":"b","certainty":"held","generation":"7",
                          "remainingMs":{"toRenewBy":42}}]})");
  EXPECT_EQ(both.exit_code, 1);
  EXPECT_EQ(
      both.text,
      "/a: standby, nobody holds it\n/b: held, generation 7, 42 ms left\n");
}

TEST(StatusSummary, OfSlotsOneThatIsHeldIsEnough) {
  const std::string held =
      R"({"slot":true,"certainty":"held","generation":"7",
          "remainingMs":{"toRenewBy":42}})";
  const std::string standby = R"({"slot":true,"certainty":"standby"})";
  const std::string both = "{\"leases\":[" + standby + "," + held + "]}";
  EXPECT_EQ(Read(both.c_str()).exit_code, 0);
  const std::string neither = "{\"leases\":[" + standby + "]}";
  EXPECT_EQ(Read(neither.c_str()).exit_code, 1);
}

TEST(StatusSummary, NothingInItSteersTheTerminal) {
  EXPECT_EQ(Read(R"({"lease":"a","namespace":"n","certainty":"standby",
                     "holder":"\u001b[2J\n\u00e4"})")
                .text,
            "n/a: standby, held by ?[2J ä\n");
}

TEST(StatusSummary, AnythingElseIsRefused) {
  EXPECT_FALSE(status::Summarize("{}", Duration{0}).has_value());
  EXPECT_EQ(Read(R"({"certainty":"held","generation":"7","draining":1,
                     "remainingMs":[]})")
                .exit_code,
            2);
}

}  // namespace
}  // namespace tenure::cli
