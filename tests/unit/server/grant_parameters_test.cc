#include "sidecar/server/grant_parameters.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <array>
#include <chrono>
#include <cstdint>
#include <string>
#include <utility>

#include "sidecar/base/prng.h"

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
    const auto read = ReadGrantParameters(query, Acquires::kLock);
    ASSERT_EQ(read.has_value(), key.size() <= 512) << query;
    EXPECT_EQ(read ? read->key : key, key);
  }
}

TEST(GrantParameters, TheLimitsThemselvesAreAllowed) {
  const auto read =
      ReadGrantParameters("key=" + std::string(512, 'k') +
                              "&holdAtLeast=24h&wait=forever&shards=1024",
                          Acquires::kLock);
  ASSERT_TRUE(read);
  EXPECT_EQ(read->hold.at_least, std::chrono::hours(24));
  EXPECT_EQ(read->wait, Duration::max());
}

TEST(GrantParameters, ARefusalNamesTheLimit) {
  const auto refusal = [](const std::string& query, Acquires what) {
    const auto read = ReadGrantParameters(query, what);
    return read ? "" : read.error().message;
  };
  using testing::HasSubstr;
  EXPECT_THAT(refusal("key=" + std::string(513, 'k'), Acquires::kLock),
              HasSubstr("512"));
  EXPECT_THAT(refusal("key=%FF", Acquires::kLock), HasSubstr("UTF-8"));
  EXPECT_THAT(refusal("key=a", Acquires::kRunByKey), HasSubstr("?run="));
  EXPECT_THAT(refusal("run=r1", Acquires::kRunByKey), HasSubstr("?key="));
  EXPECT_THAT(refusal("key=a&holdAtLeast=8784h1s", Acquires::kLock),
              HasSubstr("8784h"));
  EXPECT_THAT(refusal("shards=0", Acquires::kWorker), HasSubstr("1024"));
  EXPECT_THAT(refusal("shards=1025", Acquires::kWorker), HasSubstr("1024"));
  EXPECT_THAT(refusal("grant=a&wait=3s", Acquires::kNothing),
              HasSubstr("at most 2"));
}

}  // namespace
}  // namespace tenure::server
