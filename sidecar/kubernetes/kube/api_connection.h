// ApiConnection: one TCP connection to the API server, with TLS and through a
// proxy where asked for, and one HTTP/1.1 exchange at a time on it, or
// an answer without end. Private to sidecar/kubernetes/kube, because it
// includes Asio.
//
// It waits for readiness and does the reading and writing itself, so that the
// byte after which a request may have been applied is known exactly (S5), and
// so that an idle connection costs no buffers. It has no deadline: its owner
// must call Abandon.
//
// Thread safety: the loop thread only.
// Invariants: after Abandon or destruction no callback comes, and nothing that
// was not yet on the wire is sent (linger 0). The socket is not inherited by
// child processes, which would keep it open past our reset.
#ifndef TENURE_KUBE_API_CONNECTION_H_
#define TENURE_KUBE_API_CONNECTION_H_

#include <boost/asio/io_context.hpp>
#include <boost/asio/ip/tcp.hpp>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <string_view>

#include "sidecar/kubernetes/access/api_access.h"
#include "sidecar/kubernetes/kube/http_outcome.h"
#include "sidecar/kubernetes/kube/socks_handshake.h"
#include "sidecar/kubernetes/kube/wire.h"
#include "sidecar/support/http/response_reader.h"

namespace tenure::kube {

// The error for an answer above the size limit.
inline constexpr char kTooLarge[] = "the answer is larger than allowed";

class ApiConnection : public std::enable_shared_from_this<ApiConnection> {
 public:
  // `error` is empty on success, otherwise a one-line reason.
  using Opened = std::function<void(const std::string& error)>;
  using Answered = std::function<void(HttpOutcome)>;
  using Received = std::function<void(std::string body)>;

  // `tls` is null for plain http.
  ApiConnection(boost::asio::io_context& context,
                std::shared_ptr<const access::ApiAccess> access,
                std::shared_ptr<const access::TlsContext> tls);
  ~ApiConnection();

  // Dials `address`, a literal, once. `opened` may be called from inside.
  void Open(const std::string& address, const Patience& patience,
            Opened opened);

  // Sends a whole request, which must stay where it is until the answer or
  // Abandon. `answered` may be called from inside.
  // REQUIRES: open, and no other request on it.
  void Send(std::string_view request, Answered answered);
  // Like Send, for a streamed answer. For a 200, calls `received` when the
  // headers arrive (perhaps with no data) and then with each piece of the body.
  // The outcome does not include that body.
  void Follow(std::string_view request, Received received, Answered answered);

  // The server has neither closed nor sent anything unasked.
  bool Usable();
  // The answer allowed another request after it.
  bool keep_alive() const { return keep_alive_; }
  // Whether bytes of the present request went to the kernel.
  bool sent() const;
  // Why a request made for `access` must not be sent here; empty: it may.
  std::string Refuses(const access::ApiAccess& access) const;
  const access::ApiAccess& access() const { return *access_; }
  // What it is busy with, for messages: "connecting to 10.0.0.1:443".
  std::string Doing() const;

  // Resets: what was not yet sent never will be.
  void Abandon();
  // Closes in good order. REQUIRES: no request on it.
  void Retire();

 private:
  enum class Phase {
    kNew,
    kConnecting,
    kAskingProxy,
    kAwaitingProxy,
    kHandshaking,
    kIdle,
    kWriting,
    kReading,
    kClosed
  };

  std::string OpenSocket(const std::string& address, const Patience& patience);
  void Proceed();
  void AfterConnect();
  void StartTls();
  void AskProxy();
  void SendToProxy(std::string request);
  void ReadSocks();
  void Write();
  void Read();
  void Handshake();
  void HandOver();
  void FinishReading();
  void FinishProxy();
  void FinishExchange();
  void BecomeIdle();
  void FailWith(const std::string& why);
  void Await(boost::asio::ip::tcp::socket::wait_type what);
  void AwaitState(IoState state);

  boost::asio::ip::tcp::socket socket_;
  const std::shared_ptr<const access::ApiAccess> access_;
  const std::shared_ptr<const access::TlsContext> tls_context_;
  Wire wire_;
  Phase phase_ = Phase::kNew;
  std::string peer_;  // "10.0.0.1:443", for messages
  bool to_loopback_ = false;
  bool keep_alive_ = false;
  std::uint64_t out_before_ = 0;           // bytes_out() when the request began
  std::unique_ptr<SocksHandshake> socks_;  // null without a SOCKS5 proxy
  std::string proxy_request_;
  std::string_view unsent_;   // of the present request
  std::size_t received_ = 0;  // of the present answer, framing included
  http::ResponseReader reader_;
  Opened opened_;
  Received streaming_;  // null: the answer is taken whole
  Answered answered_;
};

}  // namespace tenure::kube

#endif  // TENURE_KUBE_API_CONNECTION_H_
