#include "sidecar/exec/probe/grpc_health.h"

#include <cstddef>
#include <cstdint>
#include <expected>
#include <optional>
#include <string>
#include <string_view>

#include "sidecar/support/base/error.h"

namespace tenure::probe {
namespace {

// RFC 9113, sections 4.1 and 6.
enum FrameType : std::uint8_t {
  kData = 0,
  kHeaders = 1,
  kReset = 3,
  kSettings = 4,
  kPing = 6,
};
constexpr std::size_t kEndStream = 1;
constexpr std::size_t kAck = 1;
constexpr std::size_t kEndHeaders = 4;
constexpr std::size_t kPadded = 8;
constexpr std::size_t kFrameHeader = 9;
constexpr std::size_t kMaxFrame = 16384;
constexpr std::size_t kMessageHeader = 5;  // "compressed", then the length

std::string BigEndian(std::size_t number, int bytes) {
  std::string text;
  while (bytes-- > 0) text += static_cast<char>(number >> (8 * bytes));
  return text;
}

std::size_t FromBigEndian(std::string_view bytes) {
  std::size_t number = 0;
  for (const char byte : bytes) {
    number = number << 8 | static_cast<unsigned char>(byte);
  }
  return number;
}

std::string Varint(std::size_t number) {
  std::string text;
  for (; number >= 128; number >>= 7) text += static_cast<char>(number | 128);
  return text + static_cast<char>(number);
}

// RFC 7541, section 5.2, without Huffman coding.
std::string HpackString(std::string_view text) {
  const std::string length = text.size() < 127
                                 ? Varint(text.size())
                                 : Varint(127) + Varint(text.size() - 127);
  return length + std::string(text);
}

std::string HpackField(std::string_view name, std::string_view value) {
  return '\0' + HpackString(name) + HpackString(value);
}

std::string Frame(FrameType type, std::size_t flags, std::size_t stream,
                  std::string_view payload) {
  return BigEndian(payload.size(), 3) + BigEndian(type, 1) +
         BigEndian(flags, 1) + BigEndian(stream, 4) + std::string(payload);
}

std::unexpected<Error> NotServing(const std::string& why) {
  return Fail(ErrorCode::kUnavailable, why);
}

}  // namespace

std::string GrpcHealthRequest(std::string_view authority,
                              std::string_view service) {
  const std::string headers =
      HpackField(":method", "POST") + HpackField(":scheme", "http") +
      HpackField(":path", "/grpc.health.v1.Health/Check") +
      HpackField(":authority", authority) +
      HpackField("content-type", "application/grpc") +
      HpackField("te", "trailers");
  // HealthCheckRequest has the service as field 1.
  const std::string message =
      service.empty() ? ""
                      : '\x0a' + Varint(service.size()) + std::string(service);
  return "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n" + Frame(kSettings, 0, 0, "") +
         Frame(kHeaders, kEndHeaders, 1, headers) +
         Frame(kData, kEndStream, 1,
               '\0' + BigEndian(message.size(), 4) + message);
}

std::optional<Result<void>> GrpcHealthReader::Add(std::string_view bytes,
                                                  std::string* reply) {
  unread_ += bytes;
  while (unread_.size() >= kFrameHeader) {
    const std::string_view frame = unread_;
    const std::size_t length = FromBigEndian(frame.substr(0, 3));
    if (length > kMaxFrame) return NotServing("the response is not HTTP/2");
    if (frame.size() < kFrameHeader + length) break;
    const std::size_t type = FromBigEndian(frame.substr(3, 1));
    const std::size_t flags = FromBigEndian(frame.substr(4, 1));
    const std::string_view payload = frame.substr(kFrameHeader, length);
    if (type == kSettings && (flags & kAck) == 0) {
      *reply += Frame(kSettings, kAck, 0, "");
    } else if (type == kPing && (flags & kAck) == 0) {
      *reply += Frame(kPing, kAck, 0, payload);
    } else if (type == kData) {
      if (auto end = AddData(payload, (flags & kPadded) != 0)) return end;
    }
    if (type == kReset || (type <= kHeaders && (flags & kEndStream) != 0)) {
      return NotServing(
          "the call failed; does the server implement the gRPC health "
          "protocol, and know this service?");
    }
    unread_.erase(0, kFrameHeader + length);
  }
  return std::nullopt;
}

std::optional<Result<void>> GrpcHealthReader::AddData(std::string_view payload,
                                                      bool padded) {
  if (padded) {
    const std::size_t padding = FromBigEndian(payload.substr(0, 1));
    if (padding >= payload.size()) return NotServing("malformed HTTP/2 frame");
    payload = payload.substr(1, payload.size() - 1 - padding);
  }
  message_ += payload;
  if (message_.size() < kMessageHeader) return std::nullopt;
  const std::string_view message = message_;
  const std::size_t length = FromBigEndian(message.substr(1, 4));
  if (length > kMaxFrame) return NotServing("the response is not gRPC");
  if (message.size() < kMessageHeader + length) return std::nullopt;
  // HealthCheckResponse has the status as field 1, and SERVING is 1.
  if (message.substr(kMessageHeader, length).starts_with("\x08\x01")) {
    return Result<void>();
  }
  return NotServing("the service is not SERVING");
}

}  // namespace tenure::probe
