// Exchange: answers the requests of one connection. The server reads, limits
// and writes; the exchange makes the replies.
//
// Thread safety: the server's thread only.
// Invariants: the server keeps no reply that could become outdated (S1). It
// calls StillTrue just before each write of a reply. If that says no, or if the
// socket takes no byte, it calls Compose again. If a part of the reply has left
// already, it closes: the client sees a broken reply and asks again. The parts
// of a stream are not checked again.
#ifndef TENURE_HTTP_EXCHANGE_H_
#define TENURE_HTTP_EXCHANGE_H_

#include <cstdint>
#include <string>

#include "sidecar/support/http/message.h"
#include "sidecar/support/os/descriptor.h"

namespace tenure::http {

// What the kernel says about the process at the other end of a Unix socket.
struct PeerIds {
  std::int64_t pid = 0;
  std::int64_t uid = -1;
  std::int64_t gid = -1;
};

// What an exchange can do with its connection, which outlives it. No call here
// destroys the exchange, and on a closed connection none has an effect.
class Channel {
 public:
  // Sends the reply to the request that waits. From inside OnRequest, or later.
  virtual void SendReply() = 0;
  // The stream may have more to send: NextPart is called as soon as all that
  // came before has left.
  virtual void WakeStream() = 0;

  virtual void Close() = 0;
  virtual void Reset() = 0;  // closes with a TCP reset
  // Sends no reply, and closes when the client does.
  virtual void NeverReply() = 0;

  // Closes if the client does before the waiting request has its reply.
  virtual void CloseIfClientLeaves() = 0;

  virtual bool ClientHasLeft() = 0;
  virtual PeerIds peer() = 0;
  // The descriptor that came with the request, if any. Only inside OnRequest;
  // see ListenerOptions::accepts_descriptors.
  virtual os::Descriptor TakeDescriptor() = 0;

 protected:
  ~Channel() = default;
};

class Exchange {
 public:
  virtual ~Exchange() = default;

  // The connection waits without a time limit until the exchange tells its
  // Channel what to do. `request` is valid until the reply has left.
  virtual void OnRequest(const Request& request) = 0;
  // The request is malformed, too large or too slow; `request` is what was read
  // of it. Compose follows at once, and then the connection ends.
  virtual void OnBadRequest(const Request& request, int status,
                            const std::string& why) = 0;

  // Fills `reply`, which is clear. May be called several times for one request.
  virtual void Compose(Reply* reply) = 0;
  // Whether what Compose said last is true now.
  virtual bool StillTrue() { return true; }
  // The first byte of the reply has left.
  virtual void OnReplied(int /*status*/) {}

  // After the head of a stream: puts what is due into `part`, which is empty.
  // If nothing is due, the stream waits for WakeStream. False: the stream ends
  // after this part, and so does the connection.
  virtual bool NextPart(std::string* part) = 0;

  // The last call. Let go of shared things here: the destructor may run after
  // they are gone.
  virtual void OnClosed() = 0;
};

}  // namespace tenure::http

#endif  // TENURE_HTTP_EXCHANGE_H_
