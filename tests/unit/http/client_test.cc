#include "sidecar/support/http/client.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <netinet/in.h>
#include <sys/socket.h>
#include <unistd.h>

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <string>
#include <system_error>
#include <thread>
#include <utility>

#include "tests/unit/exec/peer.h"

namespace tenure::http {
namespace {

using exec::Peer;
using std::chrono::milliseconds;
using std::chrono::seconds;
using testing::AllOf;
using testing::EndsWith;
using testing::HasSubstr;
using testing::Not;
using testing::StartsWith;

constexpr Duration kGenerous = seconds(30);

// Accepts one connection, sends `reply`, and keeps what it was asked.
class OneShotServer {
 public:
  explicit OneShotServer(std::string reply) : reply_(std::move(reply)) {
    listening_ = socket(AF_INET, SOCK_STREAM, 0);
    sockaddr_in address{};
    address.sin_family = AF_INET;
    address.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
    auto* generic = reinterpret_cast<sockaddr*>(&address);
    EXPECT_EQ(bind(listening_, generic, sizeof address), 0);
    EXPECT_EQ(listen(listening_, 1), 0);
    socklen_t size = sizeof address;
    getsockname(listening_, generic, &size);
    port_ = ntohs(address.sin_port);
    thread_ = std::thread([this] { Serve(); });
  }

  ~OneShotServer() {
    if (thread_.joinable()) thread_.join();
    close(listening_);
  }

  Address address() const { return {"", port_, "--port"}; }

  std::string Asked() {
    thread_.join();
    return asked_;
  }

 private:
  void Serve() {
    const int connection = accept(listening_, nullptr, nullptr);
    char buffer[4096];
    while (asked_.find("\r\n\r\n") == std::string::npos) {
      const ssize_t got = read(connection, buffer, sizeof buffer);
      if (got <= 0) break;
      asked_.append(buffer, static_cast<std::size_t>(got));
    }
    std::size_t sent = 0;
    while (sent < reply_.size()) {
      const ssize_t n = send(connection, reply_.data() + sent,
                             reply_.size() - sent, MSG_NOSIGNAL);
      if (n <= 0) break;
      sent += static_cast<std::size_t>(n);
    }
    // With nothing to say, hold on until the client gives up.
    if (reply_.empty()) {
      while (read(connection, buffer, sizeof buffer) > 0) {
      }
    }
    close(connection);
  }

  const std::string reply_;
  int listening_ = -1;
  std::uint16_t port_ = 0;
  std::string asked_;
  std::thread thread_;
};

constexpr char kYes[] =
    "HTTP/1.1 200 OK\r\nX: y\r\nContent-Length: 3\r\n\r\nyes";

TEST(Client, AsksOverOneConnectionThatIsKept) {
  Peer peer;
  Client link({peer.path()});
  ASSERT_TRUE(link.Send({"/v1/status"}));
  peer.Accept();
  EXPECT_THAT(peer.Read(), StartsWith("GET /v1/status HTTP/1.1\r\n"));
  peer.Write(kYes);
  auto answer = link.Receive();
  ASSERT_TRUE(answer && *answer);
  EXPECT_EQ((*answer)->status, 200);
  EXPECT_EQ((*answer)->body, "yes");
  ASSERT_TRUE(link.Send({"/v1/done?generation=3", "POST"}));
  EXPECT_THAT(peer.Read(), EndsWith("Content-Length: 0\r\n\r\n"));
}

TEST(Client, PutsAnAnswerTogetherFromPieces) {
  Peer peer;
  Client link({peer.path()});
  ASSERT_TRUE(link.Send({"/"}));
  peer.Accept();
  const std::string whole = kYes;
  for (std::size_t i = 0; i + 1 < whole.size(); ++i) {
    peer.Write(whole.substr(i, 1));
    ASSERT_FALSE(link.Receive()) << i;
  }
  peer.Write(whole.substr(whole.size() - 1));
  EXPECT_EQ((*link.Receive())->body, "yes");
}

TEST(Client, NobodyThereIsToldWithThePathAndNothingWasAsked) {
  Client link({"/nonexistent/s", 0, "--control-socket"});
  const auto asked = link.Send({"/"});
  ASSERT_FALSE(asked);
  EXPECT_EQ(asked.error().code, ErrorCode::kNotSent);
  EXPECT_THAT(asked.error().message, HasSubstr("/nonexistent/s"));
  EXPECT_THAT(asked.error().message, HasSubstr("with --control-socket"));
  EXPECT_THAT(asked.error().message, EndsWith("needs no sidecar"));
  EXPECT_FALSE(link.waiting());
  EXPECT_FALSE(Client({std::string(200, 'x')}).Send({"/"}));
}

TEST(HowToReach, IsSaidOnlyWhereItIsTheWayOut) {
  const auto how = [](std::errc error, const char* flag) {
    return HowToReach(std::make_error_code(error), flag);
  };
  using enum std::errc;
  EXPECT_THAT(
      how(no_such_file_or_directory, "--status-socket"),
      AllOf(StartsWith("; start `tenure run`"), EndsWith("--status-socket")));
  EXPECT_EQ(how(connection_refused, "--port"),
            how(no_such_file_or_directory, "--port"));
  EXPECT_THAT(how(permission_denied, "--status-socket"),
              HasSubstr("sidecar's user"));
  EXPECT_EQ(how(timed_out, "--status-socket"), "");
  EXPECT_EQ(HowToReach({}, "--status-socket"), "");
  EXPECT_EQ(how(no_such_file_or_directory, ""), "");
}

TEST(Client, AConnectionClosedBetweenQuestionsIsMadeAgain) {
  Peer peer;
  Client link({peer.path()});
  ASSERT_TRUE(link.Send({"/"}));
  peer.Accept();
  peer.Write("HTTP/1.1 200 OK\r\nContent-Length: 0\r\n\r\n");
  ASSERT_TRUE(link.Receive());
  peer.Hang();
  ASSERT_TRUE(link.Send({"/again"}));
  peer.Accept();
  EXPECT_THAT(peer.Read(), StartsWith("GET /again"));
}

TEST(Client, WhatIsNoAnswerEndsTheConnection) {
  for (const char* text :
       {"nonsense\r\n\r\n", "HTTP/1.1 200 OK\r\nContent-Length: x\r\n\r\n",
        "HTTP/1.1 200 OK\r\nContent-Length: 99999999\r\n\r\n"}) {
    Peer peer;
    Client link({peer.path()});
    ASSERT_TRUE(link.Send({"/"}));
    peer.Accept();
    peer.Write(text);
    auto answer = link.Receive();
    if (!answer) {  // more was promised than is taken
      peer.Hang();
      answer = link.Receive();
    }
    ASSERT_TRUE(answer) << text;
    EXPECT_FALSE(*answer) << text;
    EXPECT_EQ(link.fd(), -1) << text;
  }
}

TEST(Client, AnEndlessHeadIsGivenUp) {
  Peer peer;
  Client link({peer.path()});
  ASSERT_TRUE(link.Send({"/"}));
  peer.Accept();
  peer.Write("HTTP/1.1 200 OK\r\nX: " + std::string(8 * 1024, 'x'));
  EXPECT_FALSE(link.Receive());
  peer.Write(std::string(16 * 1024, 'x'));
  const auto answer = link.Receive();
  ASSERT_TRUE(answer);
  EXPECT_FALSE(*answer);
}

TEST(Client, GivesAnAnswerWithoutEndAsItComes) {
  Peer peer;
  Client link({peer.path()});
  ASSERT_TRUE(link.Send({"/v1/watch"}));
  peer.Accept();
  EXPECT_THAT(peer.Read(), StartsWith("GET /v1/watch"));
  peer.Write("HTTP/1.1 200 OK\r\n");
  EXPECT_EQ(link.ReceivePart()->status, 0);
  peer.Write("\r\nevent: status\n");
  EXPECT_EQ(link.ReceivePart()->body, "event: status\n");
  // More than is ever held at once.
  const std::string piece(64 * 1024, 'x');
  for (int i = 0; i < 32; ++i) {
    peer.Write(piece);
    const auto part = link.ReceivePart();
    ASSERT_TRUE(part) << i;
    EXPECT_EQ(part->body, piece);
  }
  EXPECT_GE(link.fd(), 0);
  peer.Hang();
  ASSERT_TRUE(link.ReceivePart());
  EXPECT_EQ(link.fd(), -1);
}

TEST(Ask, AsksAndReturnsTheAnswer) {
  OneShotServer server(
      "HTTP/1.1 409 Conflict\r\nContent-Length: 8\r\n\r\nstandby\n");
  const auto got = Ask(server.address(), {"/v1/generation"}, kGenerous);
  ASSERT_TRUE(got.has_value()) << got.error().message;
  EXPECT_EQ(got->status, 409);
  EXPECT_EQ(got->body, "standby\n");
  const std::string asked = server.Asked();
  EXPECT_THAT(asked, HasSubstr("GET /v1/generation HTTP/1.1\r\n"));
  EXPECT_THAT(asked, HasSubstr("Host: localhost\r\n"));
  EXPECT_THAT(asked, HasSubstr("Accept: application/json\r\n"));
}

TEST(Ask, ASilentServerIsGivenUp) {
  OneShotServer server("");
  const auto got = Ask(server.address(), {"/v1/status"}, milliseconds(50));
  ASSERT_FALSE(got.has_value());
  EXPECT_EQ(got.error().code, ErrorCode::kUnavailable);
}

TEST(Ask, GarbageIsAnError) {
  OneShotServer server("what?\r\n\r\n");
  EXPECT_FALSE(Ask(server.address(), {"/v1/status"}, kGenerous).has_value());
}

// One of Beast's errors, whose number is that of "No such file" in errno.
TEST(Ask, AnAnswerCutShortIsNoReasonToStartASidecar) {
  OneShotServer server("HTTP/1.1 200 OK\r\nContent-Length: 8\r\n\r\nhi");
  const auto got = Ask(server.address(), {"/v1/status"}, kGenerous);
  ASSERT_FALSE(got.has_value());
  EXPECT_THAT(got.error().message, HasSubstr("no sidecar answers"));
  EXPECT_THAT(got.error().message, Not(HasSubstr("tenure run")));
}

TEST(Ask, ABodyAboveTheLimitIsRefused) {
  OneShotServer server("HTTP/1.1 200 OK\r\nContent-Length: 1048577\r\n\r\n" +
                       std::string(1'048'577, 'x'));
  EXPECT_FALSE(Ask(server.address(), {"/v1/status"}, kGenerous).has_value());
}

TEST(Ask, WhereNobodyListensTheAddressIsNamed) {
  const auto none =
      Ask({"/nonexistent/tenure.sock", 0, ""}, {"/v1/status"}, kGenerous);
  ASSERT_FALSE(none.has_value());
  EXPECT_THAT(none.error().message, HasSubstr("/nonexistent/tenure.sock"));
  const auto too_long =
      Ask({std::string(200, 'a'), 0, ""}, {"/v1/status"}, kGenerous);
  EXPECT_FALSE(too_long.has_value());
}

}  // namespace
}  // namespace tenure::http
