#include "sidecar/kubernetes/kube/socks_handshake.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <cstdint>
#include <string>

#include "sidecar/support/base/prng.h"

namespace tenure::kube {
namespace {

using std::string_literals::operator""s;

TEST(SocksHandshakeTest, RepliesMayArriveInAnyPieces) {
  for (std::uint64_t seed = 0; seed < 500; ++seed) {
    SCOPED_TRACE(seed);
    Prng random(seed);
    const std::string name(random.Below(256), 'x');
    const std::string bound[] = {"\1abcd", "\4" + std::string(16, 'x'),
                                 "\3"s + static_cast<char>(name.size()) + name};
    SocksHandshake socks("kube", 443, "me:p:w");
    std::string sent = socks.Greeting();
    for (std::string reply :
         {"\5\2"s, "\1\0"s, "\5\0\0"s + bound[seed % 3] + "pp"}) {
      while (!reply.empty()) {
        ASSERT_FALSE(socks.done());
        const auto size = 1 + random.Below(reply.size());
        sent += socks.Receive(reply.substr(0, size)).value_or("failed");
        reply.erase(0, size);
      }
    }
    EXPECT_TRUE(socks.done());
    EXPECT_EQ(sent, "\5\2\0\2\1\2me\3p:w\5\1\0\3\4kube\1\xbb"s);
  }
}

TEST(SocksHandshakeTest, RefusalsAndOtherProtocolsFail) {
  for (const std::string& reply :
       {"HTTP/1.1 400"s, "\5\xff"s, "\5\2"s, "\5\0x"s}) {
    EXPECT_FALSE(SocksHandshake("kube", 443, "").Receive(reply).has_value());
  }
  for (const std::string& reply : {"\5\5"s, "\5\0\0\7x"s, "\5\0\0\1abcdpp+"s}) {
    SocksHandshake socks("::1", 443, "");
    EXPECT_THAT(socks.Receive("\5\0"s).value_or(""), testing::SizeIs(22));
    EXPECT_FALSE(socks.Receive(reply).has_value());
  }
  const std::string too_long(256, 'x');
  EXPECT_FALSE(SocksHandshake("kube", 1, too_long).Receive("\5\2").has_value());
  EXPECT_FALSE(SocksHandshake(too_long, 1, "").Receive("\5\0"s).has_value());
}

}  // namespace
}  // namespace tenure::kube
