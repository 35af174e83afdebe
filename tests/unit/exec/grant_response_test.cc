#include "sidecar/exec/group/grant_response.h"

#include <gtest/gtest.h>

#include <chrono>
#include <string>

#include "sidecar/support/base/prng.h"

namespace tenure::exec {
namespace {

using std::chrono::milliseconds;
using std::chrono::seconds;

constexpr char kWorkerGrant[] =
    R"({"grant":"w","generation":"42","holder":"h","group":"shop",)"
    R"("remainingMs":{"toRenewBy":9000,"toValidUntil":14000},"waitedMs":700,)"
    R"("shards":[{"shard":7,"grant":"s","generation":"43","holder":"i",)"
    R"("draining":true}]})";

TEST(GrantResponse, TheWaitCountsOnlyAsFarAsItWasMeasured) {
  EXPECT_EQ(ReadGrantResponse(200, kWorkerGrant, {}, seconds(1)).to_renew_by,
            milliseconds(9700));
  const GrantResponse quick =
      ReadGrantResponse(200, kWorkerGrant, {}, milliseconds(5));
  EXPECT_EQ(quick.to_renew_by, milliseconds(9005));
  EXPECT_EQ(quick.to_valid_until, milliseconds(14005));
}

TEST(GrantResponse, EachShardHasAGrantOfItsOwn) {
  const GrantResponse read = ReadGrantResponse(200, kWorkerGrant, {}, {});
  ASSERT_EQ(read.shards.size(), 1U);
  EXPECT_EQ(read.shards[0].shard, 7);
  EXPECT_EQ(read.shards[0].generation, 43);
  EXPECT_TRUE(read.shards[0].draining);
  EXPECT_FALSE(read.grant.draining);
}

TEST(GrantResponse, ASuccessWithoutAGrantGrantsNothing) {
  for (const char* body :
       {"", "42", R"({"grant":"g","generation":"1"})",
        R"({"grant":"g","generation":"1",)"
        R"("remainingMs":{"toRenewBy":-1,"toValidUntil":1}})"}) {
    EXPECT_EQ(ReadGrantResponse(200, body, {}, {}).status, 0) << body;
  }
}

TEST(GrantResponse, DamagedTextNeverYieldsAnIncompleteGrant) {
  for (unsigned seed = 0; seed < 3000; ++seed) {
    Prng random(seed);
    std::string body = kWorkerGrant;
    body.replace(random.Below(body.size()), random.Below(4), random.Below(12),
                 "09-\"{.e\n"[random.Below(8)]);
    const GrantResponse read = ReadGrantResponse(200, body, {}, seconds(1));
    if (read.status != 200) continue;
    SCOPED_TRACE("seed " + std::to_string(seed) + ": " + body);
    ASSERT_GT(read.grant.generation, 0);
    ASSERT_LE(read.to_renew_by, read.to_valid_until);
    for (const Grant& shard : read.shards) {
      ASSERT_TRUE(shard.shard >= 0 && shard.shard < kMostShards);
    }
  }
}

}  // namespace
}  // namespace tenure::exec
