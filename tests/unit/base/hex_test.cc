#include "sidecar/support/base/hex.h"

#include <gtest/gtest.h>

#include <array>
#include <cstdint>

namespace tenure {
namespace {

TEST(Hex, EachByteHasTwoDigits) {
  const std::array<unsigned char, 3> bytes{0x00, 0x0a, 0xf1};
  EXPECT_EQ(LowerHex(bytes), "000af1");
  EXPECT_EQ(UpperHex("\n\xf1"), "0AF1");
}

TEST(Hex, ANumberHasTheGivenWidth) {
  EXPECT_EQ(LowerHex(0xab, 4), "00ab");
  EXPECT_EQ(LowerHex(UINT64_MAX - 1, 16), "fffffffffffffffe");
}

}  // namespace
}  // namespace tenure
