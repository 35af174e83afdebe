#include "sidecar/kubernetes/access/status_message.h"

#include <gtest/gtest.h>

#include <string>

#include "sidecar/support/http/json.h"

namespace tenure::access {
namespace {

TEST(StatusMessage, TakesMessageAndReason) {
  EXPECT_EQ(StatusMessage(R"({"kind":"Status","message":"it is\nbroken",)"
                          R"("reason":"Conflict"})"),
            "it is broken (Conflict)");
  EXPECT_EQ(StatusMessage(R"({"message":"only this"})"), "only this");
  EXPECT_EQ(StatusMessage(R"({"reason":"Expired"})"), "Expired");
}

TEST(StatusMessage, MakesOneShortLineOfAnythingElse) {
  EXPECT_EQ(StatusMessage(""), "an empty answer");
  EXPECT_EQ(StatusMessage("<html>\r\n\x01\xff"), "<html>  ??");
  EXPECT_EQ(StatusMessage("[1]"), "[1]");
  EXPECT_LE(StatusMessage(std::string(100'000, 'x')).size(), 130U);
  EXPECT_LE(StatusMessage(R"({"message":")" + std::string(100'000, 'x') + "\"}")
                .size(),
            510U);
}

TEST(StatusMessage, IsNotLookedForInWhatIsNestedTooDeep) {
  const std::string deep = R"({"a":)" + std::string(http::kMaxJsonDepth, '[') +
                           std::string(http::kMaxJsonDepth, ']') +
                           R"(,"message":"m","reason":"NotFound"})";
  EXPECT_EQ(StatusMessage(deep).substr(0, 6), R"({"a":[)");
  EXPECT_FALSE(SaysNotFound(deep));
}

TEST(SaysNotFound, IsTheApiServersOwnWordAlone) {
  EXPECT_TRUE(SaysNotFound(R"({"kind":"Status","reason":"NotFound"})"));
  EXPECT_FALSE(SaysNotFound(R"({"kind":"Status","reason":"Gone"})"));
  EXPECT_FALSE(SaysNotFound("<html>404 NotFound</html>"));
}

}  // namespace
}  // namespace tenure::access
