#include "sidecar/kubernetes/kube/socks_handshake.h"

#include <arpa/inet.h>

#include <array>
#include <cstddef>
#include <utility>

#include "sidecar/support/base/text.h"

namespace tenure::kube {
namespace {

constexpr char kSocksVersion = 5;
constexpr char kLoginVersion = 1;
constexpr char kNoLogin = 0;
constexpr char kPasswordLogin = 2;
constexpr char kConnectCommand = 1;
constexpr char kIpv4Address = 1;
constexpr char kNameAddress = 3;
constexpr char kIpv6Address = 4;
constexpr std::size_t kLongestField = 255;

std::unexpected<Error> SocksFailure(const std::string& why) {
  return Fail(ErrorCode::kNotSent, "SOCKS5: " + why);
}

std::unexpected<Error> NotSocks() {
  return SocksFailure("the reply is malformed; check proxy-url");
}

std::string LengthPrefixed(std::string_view field) {
  return static_cast<char>(field.size()) + std::string(field);
}

}  // namespace

SocksHandshake::SocksHandshake(std::string host, std::uint16_t port,
                               std::string login)
    : host_(std::move(host)), port_(port), login_(std::move(login)) {}

std::string SocksHandshake::Greeting() const {
  if (login_.empty()) return {kSocksVersion, 1, kNoLogin};
  return {kSocksVersion, 2, kNoLogin, kPasswordLogin};
}

Result<std::string> SocksHandshake::Receive(std::string_view bytes) {
  if (done()) return NotSocks();
  reply_ += bytes;
  if (reply_.size() < 2) return "";
  if (reply_[0] != (step_ == Step::kLogin ? kLoginVersion : kSocksVersion)) {
    return NotSocks();
  }
  if (step_ == Step::kConnect) return ReadConnectReply();
  if (reply_.size() > 2) return NotSocks();
  const char code = reply_[1];
  reply_.clear();
  if (code == 0) return ConnectRequest();
  if (step_ == Step::kMethod && code == kPasswordLogin && !login_.empty()) {
    return LoginRequest();
  }
  return SocksFailure(
      "the login was refused; check the name and password in proxy-url");
}

Result<std::string> SocksHandshake::LoginRequest() {
  std::string_view password = login_;
  const std::string_view name = TakeUntil(&password, ":");
  if (name.size() > kLongestField || password.size() > kLongestField) {
    return SocksFailure("the name or password in proxy-url exceeds 255 bytes");
  }
  step_ = Step::kLogin;
  return kLoginVersion + LengthPrefixed(name) + LengthPrefixed(password);
}

Result<std::string> SocksHandshake::ConnectRequest() {
  if (host_.size() > kLongestField) {
    return SocksFailure("the server's name exceeds 255 bytes");
  }
  std::string request = {kSocksVersion, kConnectCommand, 0};
  std::array<char, 16> address{};
  if (::inet_pton(AF_INET, host_.c_str(), address.data()) == 1) {
    request += kIpv4Address + std::string(address.data(), 4);
  } else if (::inet_pton(AF_INET6, host_.c_str(), address.data()) == 1) {
    request += kIpv6Address + std::string(address.data(), 16);
  } else {
    request += kNameAddress + LengthPrefixed(host_);
  }
  request += {static_cast<char>(port_ >> 8U), static_cast<char>(port_)};
  step_ = Step::kConnect;
  return request;
}

Result<std::string> SocksHandshake::ReadConnectReply() {
  if (reply_[1] != 0) {
    return SocksFailure("the proxy did not connect to " +
                        HostAndPort(host_, port_) + " (reply code " +
                        std::to_string(static_cast<unsigned char>(reply_[1])) +
                        ")");
  }
  if (reply_.size() < 5) return "";
  std::size_t size = 6;  // four bytes before the address, the port after it
  switch (reply_[3]) {
    case kIpv4Address:
      size += 4;
      break;
    case kIpv6Address:
      size += 16;
      break;
    case kNameAddress:
      size += 1U + static_cast<unsigned char>(reply_[4]);
      break;
    default:
      return NotSocks();
  }
  if (reply_.size() > size) return NotSocks();
  if (reply_.size() == size) step_ = Step::kDone;
  return "";
}

}  // namespace tenure::kube
