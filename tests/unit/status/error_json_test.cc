#include "sidecar/core/status/error_json.h"

#include <gtest/gtest.h>

namespace tenure::status {
namespace {

TEST(ErrorJson, IsReadBack) {
  const std::string why = "no lease \"c\" here";
  EXPECT_EQ(ReadError(ErrorJson(why)), why);
}

TEST(ErrorJson, OfAnythingElseTheFirstLineIsRead) {
  EXPECT_EQ(ReadError("draining\nmore"), "draining");
  EXPECT_EQ(ReadError("{}"), "{}");
  EXPECT_EQ(ReadError("[]"), "[]");
  EXPECT_EQ(ReadError(R"({"error":7})"), R"({"error":7})");
  EXPECT_EQ(ReadError(""), "");
}

TEST(SidecarHasOnlyGroup, GoesByTheReason) {
  EXPECT_TRUE(SidecarHasOnlyGroup(ErrorJson("any words", kOnlyGroupReason)));
  EXPECT_FALSE(
      SidecarHasOnlyGroup(ErrorJson("this sidecar has a group", "limit")));
  EXPECT_FALSE(
      SidecarHasOnlyGroup(ErrorJson("this sidecar has several leases")));
}

}  // namespace
}  // namespace tenure::status
