#include "sidecar/support/base/base64.h"

#include <gtest/gtest.h>

#include <string>

namespace tenure {
namespace {

TEST(Base64, AShortLastGroupIsPadded) {
  EXPECT_EQ(EncodeBase64(""), "");
  EXPECT_EQ(EncodeBase64("f"), "Zg==");
  EXPECT_EQ(EncodeBase64("fo"), "Zm8=");
  EXPECT_EQ(EncodeBase64("foobar"), "Zm9vYmFy");
}

TEST(Base64, EveryByteCounts) {
  EXPECT_EQ(EncodeBase64("\xfb\xff\xbf"), "+/+/");
  EXPECT_EQ(EncodeBase64(std::string(3, '\0')), "AAAA");
}

}  // namespace
}  // namespace tenure
