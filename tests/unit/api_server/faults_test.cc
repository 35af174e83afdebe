#include "lab/api_server/faults.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <chrono>
#include <string>

#include "tests/unit/api_server/exchange.h"

namespace tenure::api_server {
namespace {

using testing::HasSubstr;

const FaultTarget kUpdate{"update", "team", "job"};

http::Reply Post(Faults* faults, const std::string& body) {
  return faults->Handle({"POST", "/faults", "", "", body});
}

TEST(Faults, StrikeInTheOrderOfTheirPostingAsOftenAsAsked) {
  Faults faults;
  EXPECT_EQ(
      Post(&faults, R"({"action":"fail","status":429,"retryAfterSeconds":3,)"
                    R"("count":2,"match":{"verb":"update"}})")
          .status,
      201);
  EXPECT_EQ(Post(&faults, R"({"action":"delay","delayMs":50})").status, 201);
  for (int i = 0; i < 2; ++i) {
    const auto first = faults.Take(kUpdate);
    ASSERT_TRUE(first.has_value());
    const http::Reply answer = FaultAnswer(*first);
    EXPECT_EQ(answer.status, 429);
    EXPECT_EQ(answer.retry_after_seconds, 3);
  }
  EXPECT_EQ(faults.Take(kUpdate)->delay, std::chrono::milliseconds(50));
  EXPECT_THAT(faults.Handle({"GET", "/faults", "", "", ""}).body,
              HasSubstr(R"("strikes":2)"));
  faults.Handle({"DELETE", "/faults", "", "", ""});
  EXPECT_FALSE(faults.Take(kUpdate).has_value());
}

TEST(Faults, OfSlowAdmissionAreForWritesAlone) {
  Faults faults;
  Post(&faults, R"({"action":"slowAdmission","delayMs":50})");
  EXPECT_FALSE(faults.Take({"get", "team", "job"}).has_value());
  EXPECT_TRUE(faults.Take(kUpdate).has_value());
}

TEST(Faults, AMuteActsOnceAndAFreezeAsLongAsItIsThere) {
  Faults faults;
  Post(&faults, R"({"action":"muteWatch"})");
  Post(&faults, R"({"action":"freezeWatch","match":{"name":"job"}})");
  EXPECT_TRUE(faults.TakeMute().has_value());
  EXPECT_FALSE(faults.TakeMute().has_value());
  EXPECT_TRUE(faults.Frozen({"watch", "team", "job"}));
  EXPECT_FALSE(faults.Frozen({"watch", "team", "other"}));
}

TEST(Faults, WhatIsWrongIsNamed) {
  Faults faults;
  const std::pair<const char*, const char*> wrong[] = {
      {R"({"action":"explode"})", "found \\\"explode\\\""},
      {R"({"action":"delay"})", "delayMs: expected how long"},
      {R"({"action":"fail"})", "status: expected what to answer"},
      {R"({"action":"close","sometimes":true})", "sometimes: unknown field"},
      {R"({"action":"close","match":{"verb":"put"}})", "match.verb"},
      {R"({"action":"close","count":0})", "count: expected a whole number"},
      {R"({"action":"close","reset":"yes"})", "reset: expected true or false"}};
  for (const auto& [body, expected] : wrong) {
    const http::Reply refused = Post(&faults, body);
    EXPECT_EQ(refused.status, 400) << body;
    EXPECT_THAT(refused.body, HasSubstr(expected));
  }
  EXPECT_FALSE(faults.Take(kUpdate).has_value());
}

}  // namespace
}  // namespace tenure::api_server
