#include "sidecar/daemon/server/grant_parameters.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <array>
#include <chrono>
#include <cstdint>
#include <string>
#include <utility>

#include "sidecar/support/base/prng.h"
#include "tests/unit/server/asked_routes.h"

namespace tenure::server {
namespace {

TEST(GrantParameters, AKeyOfUpTo512BytesArrivesUnchanged) {
  constexpr std::array<std::pair<const char*, const char*>, 6> kPieces{
      {{"a", "a"},
       {"&", "%26"},
       {"%", "%25"},
       {"\n", "%0A"},
       {"+", "%2B"},
       {"é", "%C3%A9"}}};
  Prng random(1);
  for (int i = 0; i < 200; ++i) {
    std::string key;
    std::string query = "key=";
    for (std::uint64_t left = 1 + random.Below(600); left > 0; --left) {
      const auto& [plain, encoded] = kPieces.at(random.Below(kPieces.size()));
      key += plain;
      query += encoded;
    }
    const auto read = Post("/v1/lock?" + query, "");
    ASSERT_EQ(read.has_value(), key.size() <= 512) << query;
    EXPECT_EQ(read ? read->grant.key : key, key);
  }
}

TEST(GrantParameters, TheLimitsThemselvesAreAllowed) {
  const auto read = Post(
      "/v1/lock?key=" + std::string(512, 'k') + "&holdAtLeast=24h&wait=forever",
      "");
  ASSERT_TRUE(read);
  EXPECT_EQ(read->grant.hold.at_least, std::chrono::hours(24));
  EXPECT_EQ(read->grant.wait, Duration::max());
  EXPECT_TRUE(Post("/v1/join?shards=1024", ""));
  EXPECT_TRUE(Post("/v1/unlock?grant=" + std::string(64, 'g'), ""));
}

TEST(GrantParameters, ARefusalNamesTheParameterOrTheLimit) {
  const std::pair<std::string, const char*> refusals[] = {
      {"lock?key=" + std::string(513, 'k'), "512"},
      {"lock?key=%FF", "UTF-8"},
      {"lock?key=", "key: "},
      {"lock?key=a&key=b", "key"},
      {"lock", "?key=NAME"},
      {"lock?key=a&wait=soon", "wait: "},
      {"lock?key=a&holdAtLeast=long", "holdAtLeast: "},
      {"lock?key=a&holdAtLeast=8784h1s", "8784h"},
      {"lock?key=a&bind=perhaps", "bind"},
      {"once?key=a", "?run="},
      {"once?run=r1", "?key="},
      {"once?key=a&run=a%20b", "run: "},
      {"join", "?shards="},
      {"join?shards=0", "1024"},
      {"join?shards=1025", "1024"},
      {"unlock", "?grant="},
      {"unlock?grant=" + std::string(65, 'g'), "?grant="},
      {"unlock?grant=a&code=256", "code: "},
      {"result?grant=a&code=0&trial=long", "trial: "},
      {"result?grant=a", "?code="}};
  for (const auto& [target, error] : refusals) {
    const auto read = Post("/v1/" + target, "");
    EXPECT_THAT(read ? "" : read.error().body, testing::HasSubstr(error))
        << target;
  }
  EXPECT_THAT(
      Get("/v1/grant?grant=a&wait=3s", Surface::kControl, kOne).error().body,
      testing::HasSubstr("at most 2"));
}

}  // namespace
}  // namespace tenure::server
