#include "sidecar/support/http/request_parser.h"

#include <gtest/gtest.h>

#include <string>
#include <string_view>

#include "sidecar/support/http/response_reader.h"

namespace tenure::http {
namespace {

using State = RequestParser::State;

constexpr std::string_view kPost =
    "POST /v1/work?lease=a HTTP/1.1\r\nHost: localhost\r\n"
    "Accept: application/json\r\nAccept: text/plain\r\n"
    "Content-Length: 5\r\n\r\nhello";

// Feeds `text` in pieces of `step` bytes as a connection does: what is not
// consumed is given again. Returns the last progress.
RequestParser::Progress Feed(std::string_view text, std::size_t step,
                             Request* request) {
  RequestParser parser;
  parser.Begin(request);
  RequestParser::Progress progress;
  std::size_t begin = 0;
  for (std::size_t end = 0; end < text.size();) {
    end = std::min(text.size(), end + step);
    progress = parser.Put(text.substr(begin, end - begin));
    begin += progress.consumed;
    if (progress.state != State::kMore) break;
  }
  return progress;
}

TEST(RequestParser, ReadsARequestHoweverItIsCut) {
  for (std::size_t step = 1; step <= kPost.size(); ++step) {
    Request request;
    ASSERT_EQ(Feed(kPost, step, &request).state, State::kDone) << step;
    EXPECT_EQ(request.method, "POST");
    EXPECT_EQ(request.target, "/v1/work?lease=a");
    EXPECT_EQ(request.host, "localhost");
    EXPECT_EQ(request.accept, "application/json,text/plain");
    EXPECT_EQ(request.body, "hello");
    EXPECT_TRUE(request.keep_alive);
  }
}

TEST(RequestParser, ConsumesOneRequestOnly) {
  RequestParser parser;
  Request request;
  const std::string two = std::string(kPost) + std::string(kPost);
  parser.Begin(&request);
  const auto progress = parser.Put(two);
  EXPECT_EQ(progress.state, State::kDone);
  EXPECT_EQ(progress.consumed, kPost.size());
}

TEST(RequestParser, JoinsChunksAndIgnoresTrailers) {
  Request request;
  const auto progress = Feed(
      "POST /v1/done HTTP/1.1\r\nHost: a\r\nTransfer-Encoding: chunked\r\n\r\n"
      "3;x=y\r\nabc\r\n2\r\nde\r\n0\r\nOrigin: http://evil\r\nHost: b\r\n\r\n",
      7, &request);
  ASSERT_EQ(progress.state, State::kDone) << progress.message;
  EXPECT_EQ(request.body, "abcde");
  EXPECT_FALSE(request.has_origin);
  EXPECT_EQ(request.host, "a");
}

TEST(RequestParser, NotesWhatTheRoutesRefuse) {
  Request request;
  Feed(
      "GET / HTTP/1.0\r\nHost: a\r\nHost: b\r\nOrigin: null\r\n"
      "Expect: 100-Continue\r\nExpect: 200-ok\r\n\r\n",
      1000, &request);
  EXPECT_EQ(request.host_fields, 2);
  EXPECT_TRUE(request.has_origin);
  EXPECT_TRUE(request.expects_continue);
  EXPECT_TRUE(request.expects_other);
  EXPECT_FALSE(request.http11);
  EXPECT_FALSE(request.keep_alive);
}

TEST(RequestParser, TakesAHeaderJustUnderTheLimit) {
  Request request;
  std::string text = "GET / HTTP/1.1\r\nX: \r\n\r\n";
  text.insert(19,
              std::string(RequestLimits().header_bytes - 1 - text.size(), 'x'));
  EXPECT_EQ(Feed(text, 1024, &request).state, State::kDone);
}

TEST(RequestParser, RefusesABodyOverTheLimitHoweverItIsSent) {
  Request request;
  auto progress =
      Feed("POST / HTTP/1.1\r\nContent-Length: 4097\r\n\r\n", 1000, &request);
  EXPECT_EQ(progress.status, 413);
  std::string chunks = "POST / HTTP/1.1\r\nTransfer-Encoding: chunked\r\n\r\n";
  for (int i = 0; i < 5; ++i) {
    chunks += "400\r\n" + std::string(1024, 'x') + "\r\n";
  }
  progress = Feed(chunks, 1000, &request);
  EXPECT_EQ(progress.status, 413);
  EXPECT_LE(request.body.size(), RequestLimits().body_bytes);
}

TEST(RequestParser, RefusesWhatIsNotHttp) {
  for (const char* text :
       {"\x16\x03\x01\x02\x00\x01\x00\x01\xfc\x03\x03\r\n\r\n", "GET\r\n\r\n",
        "\r\n\r\n", "GET / HTTP/1.1\r\nno colon\r\n\r\n",
        "POST / HTTP/1.1\r\nContent-Length: 1\r\nContent-Length: 2\r\n\r\n",
        "POST / HTTP/1.1\r\nContent-Length: -1\r\n\r\n",
        "POST / HTTP/1.1\r\nTransfer-Encoding: chunked\r\n"
        "Content-Length: 3\r\n\r\n",
        "POST / HTTP/1.1\r\nTransfer-Encoding: chunked\r\n\r\n-1\r\n\r\n"}) {
    Request request;
    const auto progress = Feed(text, 1000, &request);
    EXPECT_EQ(progress.state, State::kBad) << text;
    EXPECT_EQ(progress.status, 400) << text;
  }
  Request request;
  EXPECT_EQ(Feed("GET / HTTP/2.0\r\n\r\n", 1000, &request).status, 505);
}

TEST(Chunks, AnEmptyBodyMayArriveByteByByte) {
  const std::string rest = "Transfer-Encoding: chunked\r\n\r\n0\r\n\r\n";
  Request request;
  EXPECT_EQ(Feed("POST / HTTP/1.1\r\n" + rest, 1, &request).state,
            State::kDone);
  ResponseReader reader(1024);
  for (const char& c : "HTTP/1.1 200 OK\r\n" + rest) {
    ASSERT_TRUE(reader.Add({&c, 1}).has_value());
  }
  EXPECT_TRUE(reader.done());
}

}  // namespace
}  // namespace tenure::http
