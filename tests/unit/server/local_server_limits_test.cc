// Every limit of the local surface is reached, answered and survived.
#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <poll.h>
#include <sys/resource.h>
#include <unistd.h>

#include <atomic>
#include <chrono>
#include <fstream>
#include <future>
#include <string>
#include <vector>

#include "tests/unit/server/scene.h"

namespace tenure::server {
namespace {

using ::testing::HasSubstr;

void Shorten(ServerWaits* waits) {
  waits->http.read = milliseconds(50);
  waits->http.write = milliseconds(50);
  waits->http.idle = milliseconds(50);
  waits->http.linger = milliseconds(50);
  waits->http.sweep = milliseconds(10);
}

#ifdef __SANITIZE_ADDRESS__
// Freed memory stays resident: it is quarantined.
constexpr long kAllowedKiB = 256 * 1024;
#else
constexpr long kAllowedKiB = 16 * 1024;
#endif

long ResidentKiB() {
  std::ifstream file("/proc/self/statm");
  long total = 0;
  long resident = 0;
  file >> total >> resident;
  return resident * (sysconf(_SC_PAGESIZE) / 1024);
}

// Whoever keeps connections to the probe port made the kubelet's be refused, so
// that it ended a healthy holder.
TEST(LocalServerLimits, WhoIsIdleLongestMakesRoomForANewcomer) {
  Scene scene;
  scene.options().max_connections = 3;
  scene.Start();
  scene.Publish(Held(41));
  std::vector<Client> clients;
  for (int i = 0; i < 3; ++i) {
    clients.push_back(scene.Status());
    ASSERT_EQ(StatusOf(clients.back().Get("/v1/generation")), 200);
  }
  ASSERT_EQ(StatusOf(clients[0].Get("/v1/generation")), 200);
  Client late = scene.Status();
  EXPECT_EQ(StatusOf(late.Get("/v1/generation")), 200);
  EXPECT_TRUE(clients[1].ReadsEnd());
  for (Client* const inside : {&clients[0], &clients[2], &late}) {
    EXPECT_EQ(StatusOf(inside->Get("/v1/generation")), 200);
  }
}

TEST(LocalServerLimits, ProbesAreAnsweredWhateverStrangersKeepOpen) {
  Scene scene;
  scene.options().max_connections = 8;
  scene.SetMetrics(std::string(1024 * 1024, 'm'));
  scene.Start();
  std::vector<Client> strangers;
  for (const char* const first :
       {"", "GET /livez HTTP/1.1\r\nX: ",
        "GET /metrics HTTP/1.1\r\nHost: localhost\r\n\r\n"}) {
    for (int i = 0; i < 20; ++i) {
      strangers.push_back(scene.Probe());
      strangers.back().Send(first);
      EXPECT_EQ(StatusOf(scene.Probe().Get("/livez")), 200) << first << i;
    }
  }
}

TEST(LocalServerLimits, WhoAsksMuchAtOnceIsAnsweredInTurnWithOthers) {
  Scene scene;
  std::promise<void> answering;
  std::promise<void> another_asked;
  int answers = 0;
  scene.MakeMetricsBy([&] {
    if (++answers == 1) {
      answering.set_value();
      another_asked.get_future().wait();
    }
    return std::to_string(answers) + "\n";
  });
  scene.Start();
  const std::string question =
      "GET /metrics HTTP/1.1\r\nHost: localhost\r\n\r\n";
  std::string many;
  for (int i = 0; i < 20; ++i) many += question;
  Client greedy = scene.Probe();
  greedy.Send(many);
  answering.get_future().wait();
  Client modest = scene.Probe();
  modest.Send(question);
  another_asked.set_value();
  const std::string reply = modest.ReadReply();
  EXPECT_LT(std::stoi(BodyOf(reply)), 6) << reply;
}

TEST(LocalServerLimits, WhoIsBeingAnsweredMakesNoRoom) {
  Scene scene;
  scene.options().max_connections = 3;
  scene.Start();
  scene.Publish(Held(41));
  std::vector<Client> clients;
  for (std::size_t i = 1; i <= 3; ++i) {
    clients.push_back(scene.Control());
    clients.back().Send(
        "POST /v1/work?generation=41 HTTP/1.1\r\nHost: a\r\n\r\n");
    scene.loop().WaitFor(i);
  }
  const std::string reply = scene.Control().ReadToEnd();
  EXPECT_EQ(StatusOf(reply), 503);
  EXPECT_THAT(reply, HasSubstr("at most 3 connections"));
  // Each listener has its own limit.
  EXPECT_EQ(StatusOf(scene.Status().Get("/v1/generation")), 200);
  scene.loop().Answer(ControlReply{std::nullopt, 41});
  EXPECT_EQ(StatusOf(clients[0].ReadReply()), 200);
  EXPECT_EQ(StatusOf(scene.Control().Get("/v1/generation")), 200);
}

TEST(LocalServerLimits, FreshChecksOnOneListenerLeaveTheOthersTheirs) {
  HoldingScene scene;
  const std::string check =
      "GET /v1/check?generation=41&fresh=true HTTP/1.1\r\nHost: "
      "localhost\r\n\r\n";
  std::vector<Client> strangers;
  for (std::size_t i = 1; i <= kMaxFreshChecks; ++i) {
    strangers.push_back(scene.StatusTcp());
    strangers.back().Send(check);
    scene.loop().WaitFor(i);
  }
  const std::string refusal = scene.StatusTcp().Ask(check);
  EXPECT_EQ(StatusOf(refusal), 503);
  EXPECT_THAT(refusal, HasSubstr("at most 64 fresh checks"));
  scene.loop().AnswerAlways(ControlReply{std::nullopt, 41});
  EXPECT_EQ(StatusOf(scene.Status().Ask(check)), 200);
  EXPECT_EQ(StatusOf(scene.Control().Ask(check)), 200);
}

TEST(LocalServerLimits, TheListenersShareWhatAllMayHaveAndTellOnce) {
  Scene scene;
  std::atomic<int> told = 0;
  scene.options().max_all_connections = 14;  // for 4 or 5 listeners
  scene.options().on_refusal = [&told](const std::string& why) {
    EXPECT_THAT(why, HasSubstr("connections to the status socket"));
    ++told;
  };
  scene.Start();
  scene.Publish(Held(41));
  std::vector<Client> clients;
  for (int i = 0; i < 20; ++i) {
    clients.push_back(scene.Status());
    EXPECT_EQ(StatusOf(clients.back().Get("/v1/generation")), 200);
  }
  int open = 0;
  for (Client& client : clients) {
    if (client.Send("GET /v1/generation HTTP/1.1\r\nHost: a\r\n\r\n") &&
        StatusOf(client.ReadReply()) == 200) {
      ++open;
    }
  }
  EXPECT_GE(open, 14 / 5);
  EXPECT_LE(open, 14 / 4);
  EXPECT_EQ(told, 1);
  // However many readers come, probes have their own part.
  EXPECT_EQ(StatusOf(scene.Probe().Get("/livez")), 200);
}

TEST(LocalServerLimits, TenThousandConnectionsLeaveNothingBehind) {
  HoldingScene scene;
  const auto connect = [&scene](int count) {
    std::vector<Client> open;
    for (int i = 0; i < count; ++i) {
      open.push_back(scene.StatusTcp());
      open.back().SendSome("GET /v1/gen");
      if (open.size() == 400) open.clear();
    }
  };
  connect(2'000);
  const long before = ResidentKiB();
  connect(10'000);
  EXPECT_LT(ResidentKiB() - before, kAllowedKiB);
  EXPECT_EQ(scene.Generation(), "41\n");
}

TEST(LocalServerLimits, WithoutDescriptorsItWaitsAndRecovers) {
  Scene scene;
  std::atomic<bool> told = false;
  scene.options().waits.http.accept_retry = milliseconds(5);
  scene.options().on_refusal = [&told](const std::string&) { told = true; };
  scene.Start();
  scene.Publish(Held(41));
  Client inside = scene.Status();
  ASSERT_EQ(BodyOf(inside.Get("/v1/generation")), "41\n");
  Client starved = Client::Unconnected();
  const auto give_up = std::chrono::steady_clock::now() + seconds(30);
  rlimit limit{};
  ASSERT_EQ(getrlimit(RLIMIT_NOFILE, &limit), 0);
  // No more descriptors for anybody in this process, also not for UBSan, which
  // looks at memory through a pipe and without one takes good objects for bad
  // ones. So until there are some again, nothing is judged here.
  rlimit none = limit;
  none.rlim_cur = 1;
  ASSERT_EQ(setrlimit(RLIMIT_NOFILE, &none), 0);
  const bool connected = starved.Connect(scene.status_socket());
  starved.Send("GET /v1/generation HTTP/1.1\r\nHost: a\r\n\r\n");
  // The connections it has are served all the while.
  int served = 0;
  while ((served < 100 || !told) &&
         std::chrono::steady_clock::now() < give_up &&
         BodyOf(inside.Get("/v1/generation")) == "41\n") {
    ++served;
  }
  ASSERT_EQ(setrlimit(RLIMIT_NOFILE, &limit), 0);
  EXPECT_TRUE(connected);
  EXPECT_TRUE(told);
  EXPECT_GE(served, 100);
  EXPECT_EQ(BodyOf(starved.ReadReply()), "41\n");
}

TEST(LocalServerLimits, AnEndlessHeaderIsAnsweredThoughTheClientSendsOn) {
  Scene scene;
  scene.Start();
  Client client = scene.StatusTcp();
  client.Send("GET / HTTP/1.1\r\nX: " + std::string(40'000, 'x'));
  EXPECT_EQ(StatusOf(client.ReadReply()), 431);
  // It may not go on for ever either: the server hangs up.
  int more = 0;
  while (more < 10'000 && client.Send(std::string(64 * 1024, 'x'))) ++more;
  EXPECT_LT(more, 10'000);
}

TEST(LocalServerLimits, ChunkHeadersWithoutEndAreRefused) {
  Scene scene;
  scene.Start();
  Client client = scene.Control();
  client.Send(
      "POST /v1/work HTTP/1.1\r\nHost: a\r\nTransfer-Encoding: chunked\r\n\r\n"
      "1;x=" +
      std::string(20'000, 'x'));
  EXPECT_EQ(StatusOf(client.ReadToEnd()), 400);
}

TEST(LocalServerLimits, ALargeRequestThatFitsIsServed) {
  HoldingScene scene;
  Client client = scene.Status();
  for (int i = 0; i < 10; ++i) {
    const std::string reply =
        client.Get("/v1/generation",
                   "Host: localhost\r\nX: " + std::string(8'000, 'x') + "\r\n");
    ASSERT_EQ(BodyOf(reply), "41\n");
    ASSERT_EQ(BodyOf(client.Get("/v1/generation")), "41\n");
  }
}

TEST(LocalServerLimits, AHalfSentRequestIs408) {
  Scene scene;
  Shorten(&scene.options().waits);
  scene.Start();
  Client client = scene.StatusTcp();
  client.Send("GET /v1/generation HTTP/1.1\r\nHo");
  EXPECT_EQ(StatusOf(client.ReadToEnd()), 408);
  Client body = scene.Control();
  body.Send("POST /v1/work HTTP/1.1\r\nHost: a\r\nContent-Length: 5\r\n\r\nab");
  EXPECT_EQ(StatusOf(body.ReadToEnd()), 408);
}

TEST(LocalServerLimits, ADrippedRequestDoesNotLast) {
  Scene scene;
  Shorten(&scene.options().waits);
  scene.Start();
  Client client = scene.StatusTcp();
  client.Send("GET /v1/generation HTTP/1.1\r\nX: ");
  // Each byte is sent only once the one before may have been read, for as long
  // as the server stays: progress does not extend the wait.
  std::string reply;
  while (client.SendSome("x") == 1 && reply.empty()) {
    pollfd ready{client.fd(), POLLIN, 0};
    if (poll(&ready, 1, 1) == 1) reply = client.ReadReply();
  }
  EXPECT_EQ(StatusOf(reply), 408);
}

TEST(LocalServerLimits, IdleConnectionsAreClosed) {
  Scene scene;
  Shorten(&scene.options().waits);
  scene.Start();
  scene.Publish(Held(41));
  Client silent = scene.StatusTcp();
  EXPECT_EQ(silent.ReadToEnd(), "");
  Client once = scene.Status();
  EXPECT_EQ(StatusOf(once.Get("/v1/generation")), 200);
  EXPECT_EQ(once.ReadToEnd(), "");
}

TEST(LocalServerLimits, AReaderThatTakesNothingIsClosed) {
  Scene scene;
  Shorten(&scene.options().waits);
  scene.SetMetrics(std::string(8 * 1024 * 1024, 'm'));
  scene.Start();
  Client client = scene.Probe();
  client.SetReceiveBuffer(128 * 1024);
  client.Send("GET /metrics HTTP/1.1\r\nHost: localhost\r\n\r\n");
  // How long it keeps the server waiting is the server's to decide: it is gone
  // once sending fails.
  while (client.Send("x")) {
    pollfd closed{client.fd(), 0, 0};
    if (poll(&closed, 1, 1) == 1) break;
  }
  EXPECT_LT(client.ReadToEnd().size(), 8U * 1024 * 1024);
}

// What a client asks and never reads. Replies beyond these are not even made.
std::size_t BytesPinned(Scene* scene, Client client) {
  client.SetReceiveBuffer(4 * 1024);
  const std::string request =
      "GET /v1/status HTTP/1.1\r\nHost: localhost\r\n\r\n";
  std::string flood;
  for (int i = 0; i < 1'000; ++i) flood += request;
  // The server stops reading when its replies are not taken: so does the flood.
  std::size_t sent = 0;
  for (int i = 0; i < 10'000; ++i) {
    const std::size_t some = client.SendSome(flood.substr(sent % flood.size()));
    sent += some;
    pollfd ready{client.fd(), POLLOUT, 0};
    if (some == 0 && poll(&ready, 1, 100) == 0) break;
  }
  // S1: the replies that could not be sent are computed when they can be; one
  // of which a part was sent is broken off.
  scene->SetNow(seconds(10));
  std::size_t pinned = 0;
  std::string reply = client.ReadReply();
  while (reply.find("\"certainty\":\"held\"") != std::string::npos) {
    pinned += reply.size();
    reply = client.ReadReply();
  }
  EXPECT_GT(sent / request.size(), pinned / 1000);
  if (StatusOf(reply) != 0 && reply.ends_with("\n")) {
    EXPECT_THAT(reply, HasSubstr("\"certainty\":\"uncertain\""));
  }
  return pinned;
}

TEST(LocalServerLimits, AFloodOfUnreadRepliesIsHeldBack) {
  HoldingScene scene;
  EXPECT_LT(BytesPinned(&scene, scene.Status()), 64U * 1024);
  scene.SetNow(Duration{0});
  EXPECT_LT(BytesPinned(&scene, scene.StatusTcp()), 128U * 1024);
}

}  // namespace
}  // namespace tenure::server
