// What stands in the query and in the body of a request.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>

#include "tests/unit/server/asked_routes.h"

namespace tenure::server {
namespace {

using ::testing::HasSubstr;

TEST(Routes, AControlRequestCarriesItsNumberInBodyOrQuery) {
  for (const char* path : {"/v1/work", "/v1/done", "/v1/release"}) {
    EXPECT_EQ(Post(path, "{\"generation\":\"123\"}")->generation, 123) << path;
    EXPECT_EQ(Post(path, "{\"generation\":123}")->generation, 123) << path;
    EXPECT_EQ(Post(std::string(path) + "?generation=123", "")->generation, 123);
    EXPECT_EQ(Post(path, "{\"generation\":\"1\"}")->answerer, Answerer::kLoop);
  }
  EXPECT_EQ(Post("/v1/floor", "{\"floor\":\"9\"}")->generation, 9);
  EXPECT_FALSE(Post("/v1/floor", "{\"generation\":\"9\"}"));
  EXPECT_EQ(Post("/v1/floor?floor=9", "")->generation, 9);
  EXPECT_FALSE(Post("/v1/floor?generation=9", ""));
}

TEST(Routes, AFloorIsFromNothingToTheLastThatLeavesAGenerationAboveIt) {
  EXPECT_EQ(Post("/v1/floor?floor=0", "")->generation, 0);
  EXPECT_EQ(Post("/v1/floor?floor=9007199254740990", "")->generation,
            9'007'199'254'740'990);
  for (const char* floor : {"9007199254740991", "-1", "00", "1.0", ""}) {
    const auto call = Post(std::string("/v1/floor?floor=") + floor, "");
    ASSERT_FALSE(call) << floor;
    EXPECT_EQ(call.error().status, 400) << floor;
    EXPECT_THAT(call.error().body, HasSubstr("from 0 to 9007199254740990"));
  }
}

TEST(Routes, AParameterThatARouteDoesNotKnowIsRefusedWithThoseItKnows) {
  const auto refusal = [](const std::expected<Call, http::Reply>& call) {
    return call ? "" : std::to_string(call.error().status) + call.error().body;
  };
  EXPECT_EQ(refusal(Get("/v1/check?generation=3&frehs=true",
                        Surface::kStatusUnix, kOne)),
            "400no parameter \"frehs\" of /v1/check; there are: lease, "
            "generation, fresh\n");
  for (const char* target :
       {"/v1/status?leases=demo", "/v1/status?Lease=demo", "/v1/status?x",
        "/v1/status?%6cease=demo", "/v1/status?=demo", "/v1/status?run=a&by=b",
        "/v1/generation?lease=demo&&fresh", "/v1/watch?since=1"}) {
    EXPECT_THAT(refusal(Get(target, Surface::kStatusTcp, kOne)),
                HasSubstr("there are: lease\n"))
        << target;
  }
  EXPECT_TRUE(Get("/v1/status?&lease=demo&", Surface::kStatusTcp, kOne));
}

TEST(Routes, TheControlSocketRefusesWhatItDoesNotKnow) {
  const auto refusal = [](const std::string& target) {
    const auto call = Post(target, "");
    return call ? "" : std::to_string(call.error().status) + call.error().body;
  };
  EXPECT_THAT(refusal("/v1/work?generation=3&alon=true&x%0A=2"),
              HasSubstr("400no parameter \"alon, x?0A\" of /v1/work"));
  EXPECT_THAT(refusal("/v1/run?generation=1&run=a&forget=true"),
              HasSubstr("400no parameter \"forget\""));
  EXPECT_LT(refusal("/v1/done?" + std::string(3'000, 'x')).size(), 300U);
}

TEST(Routes, WorkThatWasStoppedHasACodeAndHasNotFailed) {
  const auto call = Post("/v1/done?generation=3&code=143", "");
  EXPECT_EQ(call->code, 143);
  EXPECT_FALSE(call->failed);
}

TEST(Routes, WorkThatIsDoneMayHaveFailed) {
  EXPECT_FALSE(Post("/v1/done?generation=3", "")->failed);
  EXPECT_TRUE(Post("/v1/done?generation=3&failed=true", "")->failed);
  EXPECT_FALSE(Post("/v1/done?generation=3&failed=false", "")->failed);
  EXPECT_EQ(Post("/v1/done?generation=3&failed=maybe", "").error().status, 400);
}

TEST(Routes, ProbesAreNotRefusedForAParameter) {
  for (const char* path : {"/livez?verbose", "/readyz?x=1", "/metrics?a[]=b"}) {
    EXPECT_TRUE(Get(path, Surface::kProbe, kOne)) << path;
  }
}

TEST(Routes, ARunIsNamedInBodyOrQuery) {
  const std::string both = R"({"generation":"3","run":"bill:2026-11-29"})";
  EXPECT_EQ(Post("/v1/run", both)->run.id, "bill:2026-11-29");
  EXPECT_EQ(Post("/v1/run", both)->generation, 3);
  const auto call = Post("/v1/run?generation=3&run=bill%3A2026-11-29", "");
  EXPECT_EQ(call->run.id, "bill:2026-11-29");
  EXPECT_EQ(call->answerer, Answerer::kLoop);
  for (const char* query :
       {"", "&run=", "&run=a%20b", "&run=a%0Ab", "&run=a&run=b"}) {
    const auto refused = Post(std::string("/v1/run?generation=3") + query, "");
    ASSERT_FALSE(refused) << query;
    EXPECT_EQ(refused.error().status, 400) << query;
  }
}

TEST(Routes, AWorkMaySayWhichRunItCarriesOutAndWhoDoes) {
  const WorkRun run{"bill:2026-11-29", "77-1"};
  for (const char* path : {"/v1/work", "/v1/done"}) {
    const std::string target = path;
    const auto call =
        Post(target + "?generation=3&run=bill%3A2026-11-29&by=77-1", "");
    EXPECT_EQ(call->run, run) << path;
    const std::string body =
        R"({"generation":"3","run":"bill:2026-11-29","by":"77-1"})";
    EXPECT_EQ(Post(target, body)->run, run) << path;
    EXPECT_EQ(Post(target + "?generation=3", "")->run, WorkRun{}) << path;
    EXPECT_EQ(Post(target + "?generation=3&by=c", "")->run, (WorkRun{"", "c"}))
        << path;
    for (const char* query :
         {"&run=a", "&run=a%20b&by=c", "&run=a&by=%0A", "&run=a&by=b&by=c"}) {
      const auto refused = Post(target + "?generation=3" + query, "");
      ASSERT_FALSE(refused) << path << query;
      EXPECT_EQ(refused.error().status, 400) << path << query;
    }
  }
}

TEST(Routes, WhoGuardsWorkIsHeardOnTheControlSocket) {
  const auto call =
      Get("/v1/status?run=bill-20&by=77-1", Surface::kControl, kOne);
  EXPECT_EQ(call->run, (WorkRun{"bill-20", "77-1"}));
  EXPECT_EQ(call->answerer, Answerer::kSnapshot);
  for (const char* target : {"/v1/status?by=7", "/v1/generation?by=7"}) {
    EXPECT_EQ(Get(target, Surface::kControl, kOne)->run, (WorkRun{"", "7"}));
    EXPECT_FALSE(Get(target, Surface::kStatusUnix, kOne));
  }
}

TEST(Routes, AControlRequestWithoutAUsableNumberIsRefused) {
  for (const char* body :
       {"", "{}", "[]", "null", "{", "{\"generation\":null}",
        "{\"generation\":1.5}", "{\"generation\":\"1 \"}",
        "{\"generation\":-1}", "{\"generation\":9007199254740992}",
        "{\"generation\":18446744073709551616}", "{\"generation\":{}}",
        "{\"generation\":\"\"}", "generation=1", "\xff\xfe"}) {
    const auto call = Post("/v1/work", body);
    ASSERT_FALSE(call.has_value()) << body;
    EXPECT_EQ(call.error().status, 400) << body;
  }
  const auto both = Post("/v1/work?generation=1", "{\"generation\":\"1\"}");
  ASSERT_FALSE(both.has_value());
  EXPECT_THAT(both.error().body, HasSubstr("found both"));
}

TEST(Routes, ADeeplyNestedBodyIsRefusedAndNothingElse) {
  EXPECT_FALSE(Post("/v1/work", std::string(4'096, '[')).has_value());
  EXPECT_FALSE(
      Post("/v1/work", std::string(2'048, '[') + std::string(2'048, ']'))
          .has_value());
}

}  // namespace
}  // namespace tenure::server
