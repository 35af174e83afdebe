// Connections that stay open and never answer.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <atomic>
#include <memory>
#include <string>

#include "sidecar/kubernetes/kube/group_transport.h"
#include "sidecar/kubernetes/kube/read_repeat.h"
#include "tests/unit/kube/transport_rig.h"

namespace tenure::kube {
namespace {

TEST(SilentConnections, DoNotKeepARequestFromALaterConnection) {
  const TestCa ca;
  for (const bool proxy : {false, true}) {
    HostileServer server({.tls = ca.Issue({.names = {"IP:127.0.0.1"}})},
                         AnswerAll);
    HostileServer relay({}, [&](Peer& peer) {
      if (peer.index() == 0) return peer.Hang();
      if (proxy) {
        peer.ReadRequest();
        peer.Send("HTTP/1.1 200 OK\r\n\r\n");
      }
      peer.TunnelTo("127.0.0.1", server.port());
    });
    access::ApiAccess access = TlsAccess(relay, ca);
    if (proxy) access.proxy_host = "127.0.0.1";
    access.proxy_port = relay.port();
    TransportRig rig(access);
    const RequestDone done = rig.Renew();
    EXPECT_TRUE(done.result.has_value()) << MessageOf(done.result);
    EXPECT_THAT(server.requests(), testing::SizeIs(1));
    EXPECT_GT(done.connect_delay, Duration{0});
    EXPECT_EQ(rig.Renew().connect_delay, Duration{0});
  }
}

TEST(SilentConnections, AreLimitedInNumberAndDoNotDisplaceASlowHandshake) {
  const TestCa ca;
  HostileServer server({.tls = ca.Issue({.names = {"IP:127.0.0.1"}})},
                       AnswerAll);
  HostileServer relay({}, [&](Peer& peer) {
    if (peer.index() > 0) return peer.Hang();
    // The first connection proceeds once the client has closed another.
    if (relay.WaitForEnded(1)) peer.TunnelTo("127.0.0.1", server.port());
  });
  TransportRig rig(TlsAccess(relay, ca));
  const RequestDone done = rig.Renew();
  EXPECT_TRUE(done.result.has_value()) << MessageOf(done.result);
  EXPECT_TRUE(relay.WaitForEnded(3)) << "the other attempts are closed";
}

TEST(SilentConnections, DoNotKeepAReadFromALaterConnection) {
  HostileServer server({}, [](Peer& peer) {
    if (peer.index() > 0) return AnswerAll(peer);
    peer.ReadRequest();
    peer.Hang();
  });
  TransportRig rig(PlainAccess(server));
  const RequestDone done = rig.Do(RequestKind::kRead);
  EXPECT_TRUE(done.result.has_value()) << MessageOf(done.result);
  EXPECT_GE(done.connect_delay, kRepeatReadEvery);
  EXPECT_TRUE(server.WaitForEnded(1)) << "the first connection is closed";
  const int connections = server.connections();
  EXPECT_TRUE(rig.Renew().result);
  EXPECT_EQ(server.connections(), connections);
}

TEST(ASlowRead, OutlastsARepetitionThatFails) {
  HostileServer server({}, [&server](Peer& peer) {
    peer.ReadRequest();
    if (peer.index() > 0) {
      peer.Answer(503, "{}", "Connection: close\r\n");
      peer.ReadToEnd();
    } else if (server.WaitForEnded(1)) {
      peer.Answer(200, kLeaseBody);
    }
  });
  TransportRig rig(PlainAccess(server));
  const RequestDone done = rig.Do(RequestKind::kRead);
  EXPECT_TRUE(done.result.has_value()) << MessageOf(done.result);
  EXPECT_EQ(done.connect_delay, Duration{0});
}

// After KillConnections, a request on an earlier connection fails. The server
// closes that connection only then, which spares the test a timeout.
class IdleConnections : public testing::Test {
 protected:
  void KillConnections() { first_alive_ = server_.connections(); }

  // Sends `count` requests at once, and returns how many succeeded.
  int ReadRecords(int count) {
    group::Request request;
    request.object.name = "billing";
    int succeeded = 0;
    int pending = count;
    for (int i = 0; i < count; ++i) {
      group_->Start(request, [&](const group::Response& response) {
        succeeded += response.result ? 1 : 0;
        --pending;
      });
    }
    rig_.context.restart();
    while (pending > 0) rig_.context.run_one();
    return succeeded;
  }

  std::atomic<int> first_alive_ = 0;
  HostileServer server_{{}, [this](Peer& peer) { Serve(peer); }};
  TransportRig rig_{PlainAccess(server_)};
  const std::unique_ptr<GroupStore> group_ =
      NewGroupTransport(rig_.context, &rig_.access, "team", "shop", "test");

 private:
  void Serve(Peer& peer) {
    while (peer.ReadRequest().contains("/billing") &&
           peer.index() >= first_alive_) {
      peer.Answer(200, kLeaseBody);
    }
  }
};

TEST_F(IdleConnections, AreClosedAfterAFailedRenewal) {
  ASSERT_TRUE(rig_.Renew().result && rig_.Fresh().result);
  KillConnections();
  EXPECT_FALSE(rig_.Renew().result);
  EXPECT_TRUE(rig_.Fresh().result);
}

TEST_F(IdleConnections, AreClosedAfterAFailedRequestOfTheGroup) {
  ASSERT_EQ(ReadRecords(4), 4);
  KillConnections();
  EXPECT_EQ(ReadRecords(1), 0);
  EXPECT_EQ(ReadRecords(4), 4);
}

TEST_F(IdleConnections, AreClosedWhenTheWatchIsReplaced) {
  ASSERT_EQ(ReadRecords(4), 4);
  group_->Watch(7, [](const group::Event&) {});
  KillConnections();
  group_->Watch(7, [](const group::Event&) {});
  EXPECT_EQ(ReadRecords(4), 4);
}

TEST_F(IdleConnections, AreClosedWhenTheWatchBreaks) {
  ASSERT_EQ(ReadRecords(4), 4);
  KillConnections();
  bool broke = false;
  group_->Watch(7, [&](const group::Event&) { broke = true; });
  while (!broke) rig_.context.run_one();
  EXPECT_EQ(ReadRecords(4), 4);
}

}  // namespace
}  // namespace tenure::kube
