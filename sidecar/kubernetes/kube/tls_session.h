// TlsSession: OpenSSL as a client, straight on a non-blocking socket. (Asio's
// ssl::stream would add two memory BIOs and two record buffers, 70 KB a
// connection.)
//
// Thread safety: one thread.
// Invariants: nothing raises SIGPIPE.
#ifndef TENURE_KUBE_TLS_SESSION_H_
#define TENURE_KUBE_TLS_SESSION_H_

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <string_view>

#include "sidecar/kubernetes/access/tls_context.h"

struct ssl_st;

namespace tenure::kube {

// The end of one non-blocking step on a socket.
enum class IoState { kDone, kWantRead, kWantWrite, kClosed, kFailed };
struct IoResult {
  IoState state = IoState::kDone;
  std::size_t bytes = 0;  // with kDone
};

class TlsSession {
 public:
  // `fd` is a connected non-blocking socket that outlives the session.
  TlsSession(std::shared_ptr<const access::TlsContext> context, int fd);
  ~TlsSession();
  TlsSession(const TlsSession&) = delete;
  TlsSession& operator=(const TlsSession&) = delete;

  IoResult Handshake();
  IoResult Write(std::string_view data);
  IoResult Read(char* data, std::size_t size);

  // Whether OpenSSL has buffered bytes that Read has not returned yet.
  bool MayHoldMore() const;
  // No data and no end of the stream are waiting to be read.
  bool Quiet();
  // Sends close_notify if that is possible without waiting.
  void SayGoodbye();

  // Bytes handed to the kernel so far.
  std::uint64_t bytes_out() const { return wire_.bytes_out; }
  // Why the last step ended in kFailed, in words.
  std::string failure() const { return failure_; }

  // What the BIO works on.
  struct Wire {
    int fd = -1;
    std::uint64_t bytes_out = 0;
    bool at_end = false;
  };

 private:
  IoResult Classify(int result);
  std::string Explain(int error) const;

  const std::shared_ptr<const access::TlsContext> context_;
  Wire wire_;
  ssl_st* ssl_ = nullptr;
  std::string failure_;
};

}  // namespace tenure::kube

#endif  // TENURE_KUBE_TLS_SESSION_H_
