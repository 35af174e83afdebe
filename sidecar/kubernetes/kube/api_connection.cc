#include "sidecar/kubernetes/kube/api_connection.h"

#include <unistd.h>

#include <algorithm>
#include <array>
#include <boost/asio/ip/address.hpp>
#include <boost/asio/post.hpp>
#include <cerrno>
#include <optional>
#include <system_error>
#include <utility>

#include "sidecar/kubernetes/access/request_policy.h"
#include "sidecar/support/base/check.h"
#include "sidecar/support/base/text.h"

namespace tenure::kube {
namespace {

namespace asio = boost::asio;
using asio::ip::tcp;

constexpr std::size_t kReadBytes = 4096;
constexpr std::size_t kMaxHeadBytes = std::size_t{64} * 1024;
// Head, body and chunk framing together: what a server can make us read for one
// answer.
constexpr std::size_t kMaxAnswerBytes = std::size_t{1344} * 1024;
// How many reads a streamed answer gets before it yields to other handlers.
constexpr int kReadsInATurn = 16;

}  // namespace

ApiConnection::ApiConnection(asio::io_context& context,
                             std::shared_ptr<const access::ApiAccess> access,
                             std::shared_ptr<const access::TlsContext> tls)
    : socket_(context),
      access_(std::move(access)),
      tls_context_(std::move(tls)),
      reader_(kMaxHeadBytes) {}

ApiConnection::~ApiConnection() { Abandon(); }

std::string ApiConnection::OpenSocket(const std::string& address,
                                      const Patience& patience) {
  boost::system::error_code error;
  const auto literal = asio::ip::make_address(address, error);
  if (error) return "\"" + address + "\" is not an IP address";
  const std::uint16_t port =
      access_->proxy_host.empty() ? access_->port : access_->proxy_port;
  peer_ = HostAndPort(address, port);
  to_loopback_ = literal.is_loopback();
  const tcp::endpoint endpoint(literal, port);
  const int fd = NewWireSocket(endpoint.protocol().family(), patience);
  if (fd < 0) {
    return "no socket: " + std::system_category().message(errno);
  }
  socket_.assign(endpoint.protocol(), fd, error);
  if (error) {
    ::close(fd);
    return "no socket: " + error.message();
  }
  socket_.native_non_blocking(true, error);
  wire_.Attach(fd);
  phase_ = Phase::kConnecting;
  socket_.async_connect(
      endpoint, [weak = weak_from_this()](boost::system::error_code failed) {
        const auto self = weak.lock();
        if (self == nullptr || self->phase_ != Phase::kConnecting) return;
        if (failed) return self->FailWith(failed.message());
        self->AfterConnect();
      });
  return "";
}

void ApiConnection::Open(const std::string& address, const Patience& patience,
                         Opened opened) {
  CHECK(phase_ == Phase::kNew);
  opened_ = std::move(opened);
  const std::string error = OpenSocket(address, patience);
  if (!error.empty()) FailWith(error);
}

void ApiConnection::AfterConnect() {
  if (!access_->proxy_host.empty()) return AskProxy();
  StartTls();
}

void ApiConnection::StartTls() {
  if (tls_context_ == nullptr) return BecomeIdle();
  wire_.StartTls(tls_context_);
  phase_ = Phase::kHandshaking;
  Handshake();
}

void ApiConnection::AskProxy() {
  if (const auto& login = access_->socks_login) {
    socks_ =
        std::make_unique<SocksHandshake>(access_->host, access_->port, *login);
    return SendToProxy(socks_->Greeting());
  }
  const std::string target = HostAndPort(access_->host, access_->port);
  std::string request =
      "CONNECT " + target + " HTTP/1.1\r\nHost: " + target + "\r\n";
  if (!access_->proxy_authorization.empty()) {
    request += "Proxy-Authorization: " + access_->proxy_authorization + "\r\n";
  }
  SendToProxy(request + "\r\n");
}

void ApiConnection::SendToProxy(std::string request) {
  proxy_request_ = std::move(request);
  unsent_ = proxy_request_;
  phase_ = Phase::kAskingProxy;
  Write();
}

void ApiConnection::ReadSocks() {
  std::array<char, kReadBytes> piece;
  const IoResult result = wire_.Read(piece.data(), piece.size());
  if (result.state == IoState::kFailed || result.state == IoState::kClosed) {
    return FailWith(wire_.failure());
  }
  if (result.state != IoState::kDone) return AwaitState(result.state);
  Result<std::string> next = socks_->Receive({piece.data(), result.bytes});
  if (!next) return FailWith(next.error().message);
  if (socks_->done()) return StartTls();
  SendToProxy(*std::move(next));
}

void ApiConnection::Handshake() {
  const IoResult result = wire_.Handshake();
  if (result.state == IoState::kDone) return BecomeIdle();
  if (result.state == IoState::kFailed || result.state == IoState::kClosed) {
    return FailWith(wire_.failure());
  }
  AwaitState(result.state);
}

void ApiConnection::BecomeIdle() {
  phase_ = Phase::kIdle;
  if (Opened opened = std::exchange(opened_, nullptr)) opened("");
}

void ApiConnection::Send(std::string_view request, Answered answered) {
  CHECK(phase_ == Phase::kIdle);
  unsent_ = request;
  answered_ = std::move(answered);
  keep_alive_ = false;
  out_before_ = wire_.bytes_out();
  phase_ = Phase::kWriting;
  Write();
}

void ApiConnection::Follow(std::string_view request, Received received,
                           Answered answered) {
  streaming_ = std::move(received);
  Send(request, std::move(answered));
}

std::string ApiConnection::Refuses(const access::ApiAccess& access) const {
  return access::PlainHttpRefusal(access, to_loopback_);
}

void ApiConnection::Write() {
  while (!unsent_.empty()) {
    const IoResult result = wire_.Write(unsent_);
    if (result.state == IoState::kDone) {
      unsent_.remove_prefix(result.bytes);
      continue;
    }
    if (result.state == IoState::kFailed || result.state == IoState::kClosed) {
      return FailWith(wire_.failure());
    }
    return AwaitState(result.state);
  }
  const bool proxy = phase_ == Phase::kAskingProxy;
  phase_ = proxy ? Phase::kAwaitingProxy : Phase::kReading;
  reader_.Begin(/*head_only=*/proxy);
  received_ = 0;
  Await(tcp::socket::wait_read);
}

void ApiConnection::Read() {
  std::array<char, kReadBytes> piece;
  for (int turn = 0; streaming_ == nullptr || turn < kReadsInATurn; ++turn) {
    const IoResult result = wire_.Read(piece.data(), piece.size());
    if (result.state == IoState::kFailed) return FailWith(wire_.failure());
    const bool closed = result.state == IoState::kClosed;
    if (!closed && result.state != IoState::kDone) {
      return AwaitState(result.state);
    }
    received_ += result.bytes;
    const Result<void> read =
        closed ? reader_.End() : reader_.Add({piece.data(), result.bytes});
    if (!read) return FailWith(read.error().message);
    if (streaming_ != nullptr) HandOver();
    if (phase_ == Phase::kClosed) return;
    if (reader_.done()) return FinishReading();
    if (streaming_ == nullptr && received_ > kMaxAnswerBytes) {
      return FailWith(kTooLarge);
    }
    if (result.bytes < piece.size() && !wire_.MayHoldMore()) {
      return Await(tcp::socket::wait_read);  // wakes us when more arrives
    }
  }
  // Yield, then read on: the socket would not signal already buffered data.
  asio::post(socket_.get_executor(), [weak = weak_from_this()] {
    if (const auto self = weak.lock()) self->Proceed();
  });
}

// Passes the body to the owner, whose callback may abandon this connection.
void ApiConnection::HandOver() {
  if (reader_.status() != 200) return;
  const Received receive = streaming_;
  receive(reader_.TakeBody());
}

void ApiConnection::FinishReading() {
  if (phase_ == Phase::kAwaitingProxy) return FinishProxy();
  FinishExchange();
}

void ApiConnection::FinishProxy() {
  if (reader_.status() != 200) {
    return FailWith("the proxy answered CONNECT with " +
                    std::to_string(reader_.status()));
  }
  if (reader_.surplus()) return FailWith("the proxy sent data of its own");
  StartTls();
}

void ApiConnection::FinishExchange() {
  HttpAnswer answer;
  answer.status = static_cast<unsigned>(reader_.status());
  if (answer.status < 200) return FailWith("it was not asked for");
  if (const std::optional<std::string>& after = reader_.retry_after()) {
    answer.has_retry_after = true;
    // Whole seconds; a date counts as 0.
    answer.retry_after = std::chrono::seconds(
        std::min(ReadNumber<std::uint32_t>(*after).value_or(0), 3600U));
  }
  keep_alive_ = reader_.keep_alive();
  answer.location = reader_.location();
  answer.date = reader_.date();
  answer.body = reader_.TakeBody();
  phase_ = Phase::kIdle;
  streaming_ = nullptr;
  std::exchange(answered_, nullptr)(std::move(answer));
}

void ApiConnection::FailWith(const std::string& why) {
  // Include the HTTP status in the message if we have received it.
  const std::string status =
      phase_ == Phase::kReading && reader_.status() != 0
          ? "status " + std::to_string(reader_.status()) + ", "
          : "";
  HttpFailure failure{sent(), Doing() + ": " + status + why};
  const bool opening = opened_ != nullptr;
  const Opened opened = std::exchange(opened_, nullptr);
  const Answered answered = std::exchange(answered_, nullptr);
  Abandon();
  if (opening) return opened(failure.message);
  if (answered != nullptr) answered(std::unexpected(std::move(failure)));
}

void ApiConnection::Proceed() {
  switch (phase_) {
    case Phase::kAskingProxy:
    case Phase::kWriting:
      return Write();
    case Phase::kAwaitingProxy:
      return socks_ != nullptr ? ReadSocks() : Read();
    case Phase::kReading:
      return Read();
    case Phase::kHandshaking:
      return Handshake();
    case Phase::kNew:
    case Phase::kConnecting:
    case Phase::kIdle:
    case Phase::kClosed:
      return;
  }
}

void ApiConnection::Await(tcp::socket::wait_type what) {
  socket_.async_wait(
      what, [weak = weak_from_this()](boost::system::error_code error) {
        const auto self = weak.lock();
        if (self == nullptr || self->phase_ == Phase::kClosed) return;
        if (error) return self->FailWith(error.message());
        self->Proceed();
      });
}

void ApiConnection::AwaitState(IoState state) {
  Await(state == IoState::kWantWrite ? tcp::socket::wait_write
                                     : tcp::socket::wait_read);
}

bool ApiConnection::Usable() { return phase_ == Phase::kIdle && wire_.Quiet(); }

bool ApiConnection::sent() const {
  const bool exchanging =
      phase_ == Phase::kWriting || phase_ == Phase::kReading;
  return exchanging && wire_.bytes_out() > out_before_;
}

std::string ApiConnection::Doing() const {
  switch (phase_) {
    case Phase::kNew:
    case Phase::kConnecting:
      return "connecting to " + peer_;
    case Phase::kAskingProxy:
    case Phase::kAwaitingProxy:
      return "asking the proxy " + peer_;
    case Phase::kHandshaking:
      return "TLS handshake with " + peer_;
    case Phase::kWriting:
      return "sending to " + peer_;
    case Phase::kReading:
      return "waiting for the answer of " + peer_;
    case Phase::kIdle:
    case Phase::kClosed:
      break;
  }
  return "idle on " + peer_;
}

void ApiConnection::Abandon() {
  phase_ = Phase::kClosed;
  opened_ = nullptr;
  answered_ = nullptr;
  streaming_ = nullptr;
  if (!socket_.is_open()) return;
  boost::system::error_code ignored;
  socket_.set_option(asio::socket_base::linger(true, 0), ignored);
  socket_.close(ignored);
}

void ApiConnection::Retire() {
  if (phase_ == Phase::kIdle) wire_.SayGoodbye();
  phase_ = Phase::kClosed;
  boost::system::error_code ignored;
  socket_.close(ignored);
}

}  // namespace tenure::kube
