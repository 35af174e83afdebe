#include "sidecar/support/http/listening_socket.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <unistd.h>

#include <utility>

#include "sidecar/support/http/port_owner.h"

namespace tenure::http {
namespace {

using ::testing::HasSubstr;

TEST(ListeningSocket, PortZeroIsAnyFreePort) {
  auto first = ListenOnTcp("127.0.0.1", 0, "--p");
  ASSERT_TRUE(first.has_value() && first->has_value());
  EXPECT_NE((*first)->port(), 0);
}

TEST(ListeningSocket, APortHeldOnOneAddressIsTakenOnAll) {
  auto first = ListenOnTcp("127.0.0.1", 0, "--p");
  ASSERT_TRUE(first.has_value() && first->has_value());
  for (const char* const address : {"127.0.0.1", "0.0.0.0"}) {
    const auto second = ListenOnTcp(address, (*first)->port(), "--p");
    ASSERT_FALSE(second.has_value());
    EXPECT_EQ(second.error().code, ErrorCode::kConflict);
    EXPECT_THAT(second.error().message, HasSubstr("choose another with --p"));
  }
}

TEST(ListeningSocket, MovingKeepsOneOwner) {
  auto made = ListenOnTcp("127.0.0.1", 0, "--p");
  ASSERT_TRUE(made.has_value() && made->has_value());
  const std::uint16_t port = (*made)->port();
  ListeningSocket second = *std::move(*made);
  EXPECT_EQ(second.port(), port);
  EXPECT_EQ((*made)->fd(), -1);
}

TEST(PortOwner, IsSilentAboutAFreePort) {
  std::uint16_t port = 0;
  {
    auto made = ListenOnTcp("127.0.0.1", 0, "--p");
    ASSERT_TRUE(made.has_value() && made->has_value());
    port = (*made)->port();
  }
  EXPECT_EQ(PortOwner(port), "");
}

}  // namespace
}  // namespace tenure::http
