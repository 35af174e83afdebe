// What the server promises to any exchange. Its limits are tried through the
// local API, in tests/unit/server.
#include "sidecar/support/http/server.h"

#include <gtest/gtest.h>

#include <chrono>
#include <future>
#include <memory>
#include <optional>
#include <string>

#include "sidecar/support/http/client.h"

namespace tenure::http {
namespace {

// Answers how often it was composed. That is outdated as often as the target
// says: "/2". "/stream" counts to three.
class Counting : public Exchange {
 public:
  explicit Counting(Channel* channel) : channel_(channel) {}

  void OnRequest(const Request& request) override {
    streams_ = request.target == "/stream";
    if (!streams_) outdated_ = std::stoi(request.target.substr(1));
    channel_->SendReply();
  }
  void OnBadRequest(const Request&, int, const std::string&) override {}
  void Compose(Reply* reply) override {
    if (streams_) reply->framing = Framing::kChunked;
    if (!streams_) reply->body += std::to_string(++count_);
  }
  bool StillTrue() override { return outdated_-- <= 0; }
  bool NextPart(std::string* part) override {
    *part = std::to_string(++count_);
    return count_ < 3;
  }
  void OnClosed() override {}

 private:
  Channel* const channel_;
  bool streams_ = false;
  int outdated_ = 0;
  int count_ = 0;
};

Result<Answer> AskCounting(const std::string& target) {
  const std::unique_ptr<Server> server = Server::Open().value();
  ListeningSocket socket = ListenOnTcp("127.0.0.1", 0, "").value().value();
  Address address;
  address.port = socket.port();
  ListenerOptions options;
  options.new_exchange = [](Channel* channel) {
    return std::make_unique<Counting>(channel);
  };
  EXPECT_TRUE(server->Listen(&socket, options) && server->Start());
  Question question;
  question.target = target;
  return Ask(address, question, std::chrono::seconds(60));
}

TEST(HttpServer, AnOutdatedReplyIsComposedAgain) {
  EXPECT_EQ(AskCounting("/0").value().body, "1");
  EXPECT_EQ(AskCounting("/2").value().body, "3");
}

TEST(HttpServer, AReplyThatIsAlwaysOutdatedIsNeverSent) {
  EXPECT_FALSE(AskCounting("/1000000").has_value());
}

TEST(HttpServer, AChunkedStreamEndsAfterItsLastPart) {
  EXPECT_EQ(AskCounting("/stream").value().body, "123");
}

TEST(HttpServer, ATimerThatIsDueCanStillBeCancelledOrDestroyed) {
  using std::chrono::hours;
  const std::unique_ptr<Server> server = Server::Open().value();
  Timer first(server.get());
  Timer cancelled(server.get());
  std::optional<Timer> destroyed(server.get());
  Timer last(server.get());
  std::promise<void> over;
  first.Start(hours(-3), [&] {
    cancelled.Cancel();
    destroyed.reset();
  });
  cancelled.Start(hours(-2), [] { ADD_FAILURE() << "cancelled"; });
  destroyed->Start(hours(-2), [] { ADD_FAILURE() << "destroyed"; });
  last.Start(hours(-1), [&] { over.set_value(); });
  ASSERT_TRUE(server->Start());
  over.get_future().wait();
  server->Stop();
}

TEST(HttpServer, ATaskPostedAfterItsEndIsDropped) {
  const Poster post = Server::Open().value()->poster();
  const auto captured = std::make_shared<int>();
  post([captured] { ADD_FAILURE(); });
  EXPECT_EQ(captured.use_count(), 1);
}

}  // namespace
}  // namespace tenure::http
