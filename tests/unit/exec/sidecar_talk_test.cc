#include "sidecar/exec/lease/sidecar_talk.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <optional>
#include <string>

#include "tests/unit/exec/peer.h"

namespace tenure::exec {
namespace {

using testing::HasSubstr;
using testing::Not;
using testing::StartsWith;

constexpr Instant kNow{std::chrono::hours(3), std::chrono::hours(2)};

std::string Reply(int status, const std::string& body) {
  return "HTTP/1.1 " + std::to_string(status) +
         " X\r\nContent-Length: " + std::to_string(body.size()) + "\r\n\r\n" +
         body;
}

// Sends what is due; the first line of it.
std::string Asked(SidecarTalk* talk, Peer* peer) {
  EXPECT_FALSE(talk->Send(kNow));
  peer->Accept();
  const std::string text = peer->Read();
  return text.substr(0, text.find(" HTTP/"));
}

class SidecarTalkTest : public testing::Test {
 protected:
  // The next question on the connection that is kept.
  std::string Next() {
    EXPECT_FALSE(talk_.Send(kNow));
    const std::string text = peer_.Read();
    return text.substr(0, text.find(" HTTP/"));
  }
  std::optional<SidecarReply> Answer(int status, const std::string& body) {
    peer_.Write(Reply(status, body));
    return talk_.Receive(kNow);
  }

  Peer peer_;
  SidecarTalk talk_{peer_.path(), "job", WorkRun{"", "7-8"}};
};

TEST_F(SidecarTalkTest, EachQuestionSaysWhoAsks) {
  EXPECT_EQ(Asked(&talk_, &peer_), "GET /v1/status?lease=job&by=7-8");
  EXPECT_EQ(Answer(200, "{}")->status, 200);
  talk_.AskControl(SidecarReply::Kind::kWork, 5, "job");
  EXPECT_EQ(Next(), "POST /v1/work?generation=5&lease=job&by=7-8");
  Answer(200, "{}");
  talk_.AskControl(SidecarReply::Kind::kDone, 5, "job", true);
  EXPECT_EQ(Next(),
            "POST /v1/done?generation=5&lease=job&by=7-8&failed=true&code=1");
}

TEST_F(SidecarTalkTest, QueriesAndTheEndCarryTheHealth) {
  talk_.SetHealth(false, std::chrono::seconds(30));
  EXPECT_EQ(Asked(&talk_, &peer_),
            "GET /v1/status?lease=job&by=7-8&healthy=false&startLimit=30000ms");
  Answer(200, "{}");
  talk_.SetHealth(true, Duration{0});
  talk_.AskControl(SidecarReply::Kind::kDone, 5, "job");
  EXPECT_EQ(Next(), "POST /v1/done?generation=5&lease=job&by=7-8&healthy=true");
}

TEST_F(SidecarTalkTest, ARefusalIsHeard) {
  Asked(&talk_, &peer_);
  const auto refused = Answer(400, "expected ?lease=NAME\n");
  ASSERT_TRUE(refused);
  EXPECT_EQ(refused->status, 400);
}

TEST(SidecarTalk, ARunThatIsToHappenOnceIsNamed) {
  Peer peer;
  SidecarTalk talk(peer.path(), "job", WorkRun{"b-2", "7-8"});
  talk.AskControl(SidecarReply::Kind::kWork, 5, "job");
  EXPECT_THAT(Asked(&talk, &peer), HasSubstr("&run=b-2&by=7-8"));
}

TEST(SidecarTalk, WhereNoLeaseIsNamedItSaysWhoAsksAsWell) {
  Peer peer;
  SidecarTalk talk(peer.path(), "", WorkRun{"", "7-8"});
  EXPECT_EQ(Asked(&talk, &peer), "GET /v1/generation?by=7-8");
}

}  // namespace
}  // namespace tenure::exec
