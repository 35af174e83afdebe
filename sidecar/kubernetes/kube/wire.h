// Wire: the bytes of one non-blocking socket, plain or under TLS, counted.
//
// Thread safety: one thread.
// Invariants: never blocks, never raises SIGPIPE; does not own the socket.
#ifndef TENURE_KUBE_WIRE_H_
#define TENURE_KUBE_WIRE_H_

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <string_view>

#include "sidecar/kubernetes/kube/tls_session.h"
#include "sidecar/support/base/instant.h"

namespace tenure::kube {

// When a peer counts as gone.
struct Patience {
  Duration unacknowledged{0};  // how long sent bytes may wait for an ACK
  // After this much silence, TCP sends three probes over the same time again.
  std::chrono::seconds silence{15};
};

// A socket that is not inherited by children, does not block and sends at once.
// -1 and errno if there is none.
int NewWireSocket(int family, const Patience& patience);

class Wire {
 public:
  void Attach(int fd) { fd_ = fd; }
  // Everything from now on, beginning with Handshake, is under TLS.
  void StartTls(std::shared_ptr<const access::TlsContext> context);

  IoResult Handshake();
  IoResult Write(std::string_view data);
  IoResult Read(char* data, std::size_t size);

  // Whether TLS may have buffered bytes, which polling the socket would miss.
  bool MayHoldMore() const { return tls_ != nullptr && tls_->MayHoldMore(); }
  // No data and no end of the stream are waiting to be read.
  bool Quiet();
  // Tells a TLS peer that nothing more comes.
  void SayGoodbye();

  // Bytes handed to the kernel so far.
  std::uint64_t bytes_out() const;
  // Why the last step ended in kFailed or kClosed, in words.
  const std::string& failure() const { return failure_; }

 private:
  IoResult Keep(IoResult result);

  int fd_ = -1;
  std::unique_ptr<TlsSession> tls_;
  std::uint64_t plain_out_ = 0;
  std::string failure_;
};

}  // namespace tenure::kube

#endif  // TENURE_KUBE_WIRE_H_
