#include "sidecar/daemon/server/routes.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>
#include <utility>
#include <vector>

#include "tests/unit/server/asked_routes.h"

namespace tenure::server {
namespace {

using ::testing::AllOf;
using ::testing::HasSubstr;
using ::testing::Not;

struct Served {
  const char* path;
  std::string_view method;
  Route route;
  std::vector<Surface> surfaces;
};

const std::vector<Surface> kRead = {Surface::kStatusUnix, Surface::kStatusTcp,
                                    Surface::kControl};

const std::vector<Served> kServed = {
    {"/v1/status", "GET", Route::kStatus, kRead},
    {"/v1/generation", "GET", Route::kGeneration, kRead},
    {"/v1/check", "GET", Route::kCheck, kRead},
    {"/v1/watch", "GET", Route::kWatch, kRead},
    {"/v1/embedded", "GET", Route::kEmbedded, kRead},
    {"/v1/work", "POST", Route::kWork, {Surface::kControl}},
    {"/v1/done", "POST", Route::kDone, {Surface::kControl}},
    {"/v1/release", "POST", Route::kRelease, {Surface::kControl}},
    {"/v1/run", "POST", Route::kRun, {Surface::kControl}},
    {"/v1/floor", "POST", Route::kFloor, {Surface::kControl}},
    {"/startupz", "GET", Route::kStartup, {Surface::kProbe}},
    {"/v1/stopping",
     "POST",
     Route::kStopping,
     {Surface::kStatusUnix, Surface::kControl}},
    {"/decidedz", "GET", Route::kDecided, {Surface::kProbe}},
    {"/livez", "GET", Route::kLive, {Surface::kProbe}},
    {"/readyz", "GET", Route::kReady, {Surface::kProbe}},
    {"/metrics", "GET", Route::kMetrics, {Surface::kProbe}},
};

constexpr Surface kSurfaces[] = {Surface::kStatusUnix, Surface::kStatusTcp,
                                 Surface::kControl, Surface::kProbe};

// With what the route asks for.
std::string TargetOf(const Served& served) {
  std::string target = served.path;
  if (served.route == Route::kStopping) return target;
  if (served.route == Route::kCheck || served.method == "POST") {
    target += served.route == Route::kFloor ? "?floor=5" : "?generation=5";
  }
  if (served.route == Route::kRun) target += "&run=r-1";
  return target;
}

TEST(Routes, EachIsServedOnItsListenersAndNamedOnTheOthers) {
  for (const Served& served : kServed) {
    for (const Surface surface : kSurfaces) {
      const auto call =
          Resolve(Request(served.method, TargetOf(served)), surface, kOne);
      const bool here = std::ranges::count(served.surfaces, surface) > 0;
      ASSERT_EQ(call.has_value(), here) << served.path;
      if (here) {
        EXPECT_EQ(call->route, served.route);
      } else {
        EXPECT_EQ(call.error().status, 404);
        EXPECT_THAT(call.error().body, HasSubstr("is served on the "));
      }
    }
  }
}

TEST(Routes, AWrongMethodNamesTheRightOnes) {
  for (const Served& served : kServed) {
    for (const std::string_view method : {"GET", "HEAD", "POST", "PUT"}) {
      const bool read = served.method == "GET";
      const bool right = method == served.method || (read && method == "HEAD");
      const auto call = Resolve(Request(method, TargetOf(served)),
                                served.surfaces.front(), kOne);
      ASSERT_EQ(call.has_value(), right) << served.path;
      if (right) continue;
      EXPECT_EQ(call.error().status, 405);
      EXPECT_STREQ(call.error().allow, read ? "GET, HEAD" : "POST");
    }
  }
}

TEST(Routes, AnUnknownPathListsTheRoutesOfItsListener) {
  auto call = Get("/v2/x", Surface::kStatusTcp, kOne);
  ASSERT_FALSE(call.has_value());
  EXPECT_EQ(call.error().status, 404);
  EXPECT_THAT(call.error().body,
              AllOf(HasSubstr("GET /v1/generation"), HasSubstr("GET /v1/watch"),
                    Not(HasSubstr("/v1/work")), Not(HasSubstr("/livez"))));
  call = Get("/", Surface::kProbe, kOne);
  EXPECT_THAT(call.error().body,
              AllOf(HasSubstr("GET /livez"), Not(HasSubstr("/v1/"))));
  call = Get("/", Surface::kControl, kOne);
  EXPECT_THAT(call.error().body, HasSubstr("POST /v1/release"));
  for (const char* odd : {"*", "", "/v1/status/", "//v1/status"}) {
    EXPECT_EQ(Get(odd, Surface::kStatusTcp, kOne).error().status, 404) << odd;
  }
}

TEST(Routes, OneLeaseNeedsNoNameSeveralDo) {
  EXPECT_EQ(Get("/v1/generation", Surface::kStatusUnix, kOne)->lease, 0U);
  EXPECT_EQ(Get("/v1/generation?lease=demo", Surface::kStatusUnix, kTwo)->lease,
            1U);
  const auto call = Get("/v1/generation", Surface::kStatusUnix, kTwo);
  ASSERT_FALSE(call.has_value());
  EXPECT_EQ(call.error().status, 400);
  EXPECT_THAT(call.error().body, HasSubstr("billing, demo"));
  EXPECT_EQ(Get("/v1/watch", Surface::kStatusUnix, kTwo).error().status, 400);
}

TEST(Routes, OfSlotsTheOneGivenServesWhoNamesNone) {
  const auto ask = [](const char* target) {
    return Resolve(Request("GET", target), Surface::kStatusUnix, kTwo, 1);
  };
  EXPECT_EQ(ask("/v1/generation")->lease, 1U);
  EXPECT_EQ(ask("/v1/check?generation=5")->lease, 1U);
  EXPECT_EQ(ask("/v1/generation?lease=billing")->lease, 0U);
  EXPECT_EQ(ask("/v1/status")->lease, std::nullopt);
  EXPECT_EQ(ask("/v1/watch").error().status, 400);
}

TEST(Routes, AnUnknownLeaseNamesTheKnownOnes) {
  for (const char* name : {"other", "", "dem", "demo%00"}) {
    const auto call = Get(std::string("/v1/status?lease=") + name,
                          Surface::kStatusUnix, kTwo);
    ASSERT_FALSE(call.has_value()) << name;
    EXPECT_EQ(call.error().status, 404);
    EXPECT_THAT(call.error().body, HasSubstr("billing, demo"));
  }
  EXPECT_EQ(Get("/v1/status?lease=a&lease=b", Surface::kStatusUnix, kTwo)
                .error()
                .status,
            400);
}

TEST(Routes, StatusWithoutANameIsAllLeases) {
  EXPECT_EQ(Get("/v1/status", Surface::kStatusUnix, kTwo)->lease, std::nullopt);
  EXPECT_EQ(Get("/v1/status", Surface::kStatusUnix, kOne)->lease, 0U);
}

TEST(Routes, CheckNeedsAGeneration) {
  auto call =
      Get("/v1/check?generation=17&fresh=true", Surface::kStatusTcp, kOne);
  ASSERT_TRUE(call.has_value());
  EXPECT_EQ(call->generation, 17);
  EXPECT_TRUE(call->fresh);
  EXPECT_EQ(call->answerer, Answerer::kLoop);
  call = Get("/v1/check?generation=17", Surface::kStatusTcp, kOne);
  EXPECT_EQ(call->answerer, Answerer::kSnapshot);
  for (const char* query :
       {"", "?generation=", "?generation=0", "?generation=-1", "?generation=x",
        "?generation=1&generation=1", "?generation=01",
        "?generation=9007199254740992", "?generation=5&fresh=maybe",
        "?generation=%3"}) {
    const auto refused =
        Get(std::string("/v1/check") + query, Surface::kStatusTcp, kOne);
    ASSERT_FALSE(refused.has_value()) << query;
    EXPECT_EQ(refused.error().status, 400) << query;
  }
}

TEST(Routes, BrowsersAreRefusedOnEveryListener) {
  for (const Surface surface : kSurfaces) {
    http::Request request = Request("GET", "/v1/generation");
    request.has_origin = true;
    EXPECT_EQ(Resolve(request, surface, kOne).error().status, 403);
  }
}

TEST(Routes, OnlyLoopbackHostsReachTheStatusPort) {
  const auto status = [](const std::string& host, Surface surface) {
    http::Request request = Request("GET", "/v1/generation");
    request.host = host;
    const auto call = Resolve(request, surface, kOne);
    return call ? 200 : call.error().status;
  };
  for (const char* host : {"localhost", "LOCALHOST:1", "127.0.0.1:7421",
                           "[::1]", "[::1]:65535", "127.0.0.1"}) {
    EXPECT_EQ(status(host, Surface::kStatusTcp), 200) << host;
  }
  for (const char* host :
       {"", "evil.example", "localhost.evil.example", "localhost:80.evil",
        "127.0.0.1.nip.io", "127.0.0.2", "::1", "[::1", "localhost:123456",
        "localhost@evil"}) {
    EXPECT_EQ(status(host, Surface::kStatusTcp), 403) << host;
    EXPECT_EQ(status(host, Surface::kStatusUnix), 200) << host;
  }
}

TEST(Routes, ProbesAreAskedByAddressAndByNoOtherName) {
  const auto status = [](const std::string& host) {
    http::Request request = Request("GET", "/metrics");
    request.host = host;
    const auto call = Resolve(request, Surface::kProbe, kOne);
    return call ? 200 : call.error().status;
  };
  for (const char* host : {"10.0.0.7:7422", "[fd00::7]:7422", "localhost"}) {
    EXPECT_EQ(status(host), 200) << host;
  }
  for (const char* host : {"evil.example", "evil.example:7422", ""}) {
    EXPECT_EQ(status(host), 403) << host;
  }
}

TEST(Routes, AnAbsoluteTargetCountsBeforeTheHostHeader) {
  EXPECT_TRUE(Get("http://LOCALHOST:7421/v1/%67eneration?lease=demo",
                  Surface::kStatusTcp, kOne)
                  .has_value());
  EXPECT_EQ(Get("http://evil.example/v1/generation", Surface::kStatusTcp, kOne)
                .error()
                .status,
            403);
}

TEST(Routes, OneHostHeaderIsExpected) {
  http::Request request = Request("GET", "/v1/generation");
  request.host_fields = 0;
  EXPECT_EQ(Resolve(request, Surface::kStatusUnix, kOne).error().status, 400);
  request.host_fields = 2;
  EXPECT_EQ(Resolve(request, Surface::kStatusUnix, kOne).error().status, 400);
  request.host_fields = 0;
  request.http11 = false;
  EXPECT_TRUE(Resolve(request, Surface::kStatusTcp, kOne).has_value());
}

TEST(Routes, OtherExpectationsAreRefused) {
  http::Request request = Request("GET", "/v1/generation");
  request.expects_continue = true;
  EXPECT_TRUE(Resolve(request, Surface::kStatusUnix, kOne).has_value());
  request.expects_other = true;
  EXPECT_EQ(Resolve(request, Surface::kStatusUnix, kOne).error().status, 417);
}

TEST(Routes, ErrorsAreTextOrJsonAsTheClientPrefers) {
  http::Request request = Request("GET", "/nothing");
  request.accept = "application/json";
  EXPECT_THAT(Resolve(request, Surface::kStatusUnix, kOne).error().body,
              HasSubstr("{\"error\":\"no route"));
  request.accept = "*/*";
  EXPECT_THAT(Resolve(request, Surface::kStatusUnix, kOne).error().body,
              HasSubstr("no route \"/nothing\""));
}

TEST(Routes, AnErrorQuotesOnlyTheBeginningOfALongPath) {
  const auto call =
      Get("/" + std::string(8'000, 'x'), Surface::kStatusUnix, kOne);
  EXPECT_LT(call.error().body.size(), 400U);
}

TEST(Routes, AnErrorIsOneLineWhateverItQuotes) {
  http::Reply reply;
  SetError(400, false, "a\r\nSet-Cookie: b\x01\x7f", &reply);
  EXPECT_EQ(reply.body, "a  Set-Cookie: b  \n");
  SetError(400, true, "a\n\"b\xff", &reply);
  EXPECT_EQ(reply.type, http::ContentType::kJson);
  EXPECT_EQ(reply.body, "{\"error\":\"a\\n\\\"b\xEF\xBF\xBD\"}\n");
}

TEST(Routes, ASidecarWithOnlyAGroupSaysSoByAReason) {
  const http::Request request{
      "GET", "/v1/generation", "application/json", "", "", "localhost", 1};
  const auto call = Resolve(request, Surface::kControl, {});
  ASSERT_FALSE(call);
  EXPECT_THAT(call.error().body, HasSubstr(R"("reason":"onlyGroup")"));
}

}  // namespace
}  // namespace tenure::server
