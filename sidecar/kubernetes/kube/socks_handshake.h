// SocksHandshake: the client side of a SOCKS5 CONNECT (RFC 1928, RFC 1929),
// without I/O. The proxy resolves the server's name.
//
// Thread safety: one thread.
#ifndef TENURE_KUBE_SOCKS_HANDSHAKE_H_
#define TENURE_KUBE_SOCKS_HANDSHAKE_H_

#include <cstdint>
#include <string>
#include <string_view>

#include "sidecar/support/base/error.h"

namespace tenure::kube {

class SocksHandshake {
 public:
  // `login` is "name:password", or empty.
  SocksHandshake(std::string host, std::uint16_t port, std::string login);

  // The first message to send.
  std::string Greeting() const;
  // Takes bytes from the proxy. Returns the next message to send; it is empty
  // if more bytes are needed or the tunnel is open. Errors: kNotSent.
  Result<std::string> Receive(std::string_view bytes);
  bool done() const { return step_ == Step::kDone; }

 private:
  enum class Step { kMethod, kLogin, kConnect, kDone };

  Result<std::string> LoginRequest();
  Result<std::string> ConnectRequest();
  Result<std::string> ReadConnectReply();

  const std::string host_;
  const std::uint16_t port_;
  const std::string login_;
  Step step_ = Step::kMethod;
  std::string reply_;  // received so far in this step
};

}  // namespace tenure::kube

#endif  // TENURE_KUBE_SOCKS_HANDSHAKE_H_
