#include "sidecar/support/http/message.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>

namespace tenure::http {
namespace {

using ::testing::HasSubstr;
using ::testing::Not;

std::string Bytes(const Reply& reply, bool with_body, bool keep_alive,
                  bool http11) {
  std::string bytes;
  Serialize(reply, with_body, keep_alive, http11, &bytes);
  return bytes;
}

Reply Text(const std::string& body) {
  Reply reply;
  reply.body = body;
  return reply;
}

TEST(HttpMessage, SerializesAWholeReply) {
  EXPECT_EQ(Bytes(Text("12\n"), true, true, true),
            "HTTP/1.1 200 OK\r\n"
            "Content-Type: text/plain; charset=utf-8\r\n"
            "Cache-Control: no-store\r\n"
            "Content-Length: 3\r\n\r\n12\n");
}

TEST(HttpMessage, SaysWhetherTheConnectionGoesOn) {
  const Reply reply = Text("");
  EXPECT_THAT(Bytes(reply, true, true, true), Not(HasSubstr("Connection:")));
  EXPECT_THAT(Bytes(reply, true, false, true),
              HasSubstr("Connection: close\r\n"));
  EXPECT_THAT(Bytes(reply, true, true, false),
              HasSubstr("Connection: keep-alive\r\n"));
  EXPECT_THAT(Bytes(reply, true, false, false),
              HasSubstr("Connection: close\r\n"));
}

TEST(HttpMessage, NamesContentTypesAsPrometheusNeedsThem) {
  Reply reply;
  reply.type = ContentType::kMetricsText;
  EXPECT_THAT(
      Bytes(reply, true, true, true),
      HasSubstr("Content-Type: text/plain; version=0.0.4; charset=utf-8\r\n"));
  reply.type = ContentType::kOpenMetrics;
  EXPECT_THAT(Bytes(reply, true, true, true),
              HasSubstr("Content-Type: application/openmetrics-text; "
                        "version=1.0.0; charset=utf-8\r\n"));
  reply.type = ContentType::kJson;
  EXPECT_THAT(Bytes(reply, true, true, true),
              HasSubstr("Content-Type: application/json\r\n"));
}

TEST(HttpMessage, AnEventStreamHasNoLengthAndEndsWithItsConnection) {
  Reply reply;
  reply.type = ContentType::kEventStream;
  reply.framing = Framing::kUntilClosed;
  const std::string head = Bytes(reply, true, false, true);
  EXPECT_THAT(head, HasSubstr("Content-Type: text/event-stream\r\n"));
  EXPECT_THAT(head, HasSubstr("Connection: close\r\n"));
  EXPECT_THAT(head, Not(HasSubstr("Content-Length")));
}

TEST(HttpMessage, AClearedRequestKeepsNothing) {
  Request request;
  request.target.assign(8'000, 'x');
  request.has_origin = true;
  request.host_fields = 3;
  request.keep_alive = false;
  request.Clear();
  EXPECT_TRUE(request.target.empty());
  EXPECT_LT(request.target.capacity(), 1'000U);
  EXPECT_FALSE(request.has_origin);
  EXPECT_EQ(request.host_fields, 0);
  EXPECT_TRUE(request.keep_alive);
}

}  // namespace
}  // namespace tenure::http
