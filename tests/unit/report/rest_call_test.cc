#include "sidecar/daemon/report/rest_call.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <chrono>
#include <future>
#include <string>

#include "tests/unit/kube/watch_server.h"

namespace tenure::report {
namespace {

using kube::Peer;
using kube::WatchServer;
using ::testing::HasSubstr;

access::ApiAccess At(const WatchServer& server) {
  access::ApiAccess access;
  access.tls = false;
  access.host = "127.0.0.1";
  access.port = server.port();
  access.addresses = {"127.0.0.1"};
  return access;
}

RestResponse Ask(const access::ApiAccess& access) {
  std::promise<RestResponse> end;
  const auto running = RestCall::Create(
      [&](const RestResponse& response) { end.set_value(response); });
  RestRequest call;
  call.access = std::make_shared<const access::ApiAccess>(access);
  call.address = AddressFor(access, 0);
  call.request = {"GET", "/api", ""};
  call.user_agent = "tenure/test";
  call.timeout = std::chrono::seconds(30);
  running->Run(call);
  return end.get_future().get();
}

TEST(RestCallTest, HandsOverStatusAndBody) {
  WatchServer server([](Peer& peer) { peer.SayAnswer(409, "no"); });
  const RestResponse response = Ask(At(server));
  EXPECT_EQ(response.status, 409);
  EXPECT_EQ(response.message, "no");
  EXPECT_THAT(server.heads()[0], HasSubstr("GET /api HTTP/1.1"));
}

TEST(RestCallTest, KeepsOnlyTheFirstPartOfALongBody) {
  const std::string long_body(3 * kMaxBody, 'x');
  WatchServer server([&](Peer& peer) { peer.SayAnswer(200, long_body); });
  EXPECT_EQ(Ask(At(server)).message.size(), kMaxBody);
}

TEST(RestCallTest, SaysWhyNobodyAnswered) {
  access::ApiAccess access;
  {
    WatchServer gone([](Peer&) {});
    access = At(gone);
  }
  const RestResponse response = Ask(access);
  EXPECT_EQ(response.status, 0);
  EXPECT_FALSE(response.message.empty());
}

TEST(RestCallTest, AddressesOfBothFamiliesAreTriedInTurn) {
  access::ApiAccess access;
  access.addresses = {"::1", "127.0.0.1"};
#ifdef TENURE_CPPREST_PATCHED
  EXPECT_FALSE(NeedsOwnConnection(access));
#else
  EXPECT_TRUE(NeedsOwnConnection(access));
#endif
  EXPECT_EQ(AddressFor(access, 0), "::1");
  EXPECT_EQ(AddressFor(access, 1), "127.0.0.1");
  access.addresses.clear();
  EXPECT_EQ(AddressFor(access, 0), "");
}

// Debian's library aborts the process at a chunk of size -1 and takes any other
// negative one for a wait without end; ours refuses both. Only an authenticated
// API server can send one.
TEST(RestCallTest, ANegativeChunkSizeIsRefused) {
#ifndef TENURE_CPPREST_PATCHED
  GTEST_SKIP()
      << "linked with Debian's unpatched cpprestsdk, which ABORTS at a "
         "negative chunk size; the release build is tested";
#endif
  for (const char* size : {"-1", "-3", "-80000000", "7fffffff"}) {
    WatchServer server([&](Peer& peer) {
      peer.SayStreamHead();
      peer.Say(std::string(size) + "\r\nabc\r\n");
      peer.WaitForClose();
    });
    EXPECT_THAT(Ask(At(server)).message, ::testing::Not("")) << size;
  }
}

TEST(RestCallTest, HeadersWithoutEndAreRefused) {
#ifndef TENURE_CPPREST_PATCHED
  GTEST_SKIP() << "linked with Debian's unpatched cpprestsdk, which holds "
                  "headers of ANY size; the release build is tested";
#endif
  WatchServer server([](Peer& peer) {
    peer.Say("HTTP/1.1 200 OK\r\n");
    const std::string header = "X: " + std::string(100'000, 'x') + "\r\n";
    while (peer.Say(header)) {
    }
  });
  EXPECT_EQ(Ask(At(server)).status, 0);
}

}  // namespace
}  // namespace tenure::report
