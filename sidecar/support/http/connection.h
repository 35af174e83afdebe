// Connection: reads requests off one socket and answers them in order.
//
// Private to this folder: includes Asio and Beast.
// Thread safety: the server's thread only.
// Invariants: those of exchange.h. A request waits until the reply before it
// has left. An ordinary request allocates nothing.
#ifndef TENURE_HTTP_CONNECTION_H_
#define TENURE_HTTP_CONNECTION_H_

#include <boost/asio/basic_stream_socket.hpp>
#include <boost/asio/generic/stream_protocol.hpp>
#include <boost/asio/io_context.hpp>
#include <boost/beast/core/flat_buffer.hpp>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <unordered_set>

#include "sidecar/support/http/exchange.h"
#include "sidecar/support/http/request_parser.h"
#include "sidecar/support/http/server.h"

namespace tenure::http {

// TCP and Unix sockets alike. The concrete executor spares a virtual call for
// each operation.
using Socket =
    boost::asio::basic_stream_socket<boost::asio::generic::stream_protocol,
                                     boost::asio::io_context::executor_type>;

class Connection;

// What the connections of one listener share.
struct ConnectionGroup {
  ListenerOptions options;
  std::unordered_set<std::shared_ptr<Connection>> open;
  // Deadlines are counted in sweeps, so that no request costs a timer.
  std::uint64_t sweeps = 0;
  // Counts up, to tell which of two connections began to wait first.
  std::uint64_t turns = 0;
  // The reply that is being sent. Kept here so that its memory is used again.
  Reply reply;
  std::string bytes;
};

class Connection final : public Channel,
                         public std::enable_shared_from_this<Connection> {
 public:
  Connection(ConnectionGroup* group, Socket socket);

  void Start();
  // Whether the client has to send a request, or to take what was sent.
  bool WaitsForClient() const;
  std::uint64_t waits_since() const { return waits_since_; }  // a turn
  void EndIfOverdue();

  void SendReply() override;
  void WakeStream() override;
  void Close() override;
  void Reset() override;
  void NeverReply() override;
  void CloseIfClientLeaves() override;
  bool ClientHasLeft() override;
  PeerIds peer() override;
  os::Descriptor TakeDescriptor() override;

 private:
  enum class Phase {
    kReading,        // a request, or waiting for one to begin
    kHandling,       // inside Exchange::OnRequest
    kPending,        // the exchange has no reply yet
    kBlocked,        // no byte of the reply could be sent
    kFinishing,      // a part of the reply is sent
    kStreaming,      // the socket has taken all of the stream so far
    kStreamBlocked,  // it has not
    kLingering,      // after a bad request: reading to throw away
    kClosed,
  };

  void SetDeadline(Duration wait);

  void Read();
  void ReadRequests();
  std::size_t ReadSome(std::size_t room, boost::system::error_code* error);
  void Yield();
  void WaitReadable();
  bool ServeBuffered();
  void SendContinue();
  bool Handle();
  void Refuse(int status, const std::string& why);

  void ComposeReply();
  bool Respond();
  void WaitWritable();
  void OnWritable();
  bool SendUnsent();
  void FinishReply();
  bool EndRequest();
  void Resume();

  void PumpStream();
  void CloseWithClient();
  void Linger();
  void ReadLinger();

  ConnectionGroup* const group_;
  Socket socket_;
  std::unique_ptr<Exchange> exchange_;

  Phase phase_ = Phase::kReading;
  std::uint64_t deadline_ = 0;  // a sweep
  std::uint64_t waits_since_ = 0;

  boost::beast::flat_buffer buffer_;  // read, and not parsed yet
  RequestParser parser_;
  Request request_;
  os::Descriptor passed_;    // by the client; only during Read
  bool in_request_ = false;  // its first byte was read
  bool continued_ = false;   // 100 was sent
  bool bad_request_ = false;

  // Of the reply.
  Framing framing_ = Framing::kLength;
  bool close_after_ = false;
  bool keep_open_ = false;
  bool watches_client_ = false;  // CloseIfClientLeaves has a wait under way
  bool stream_ends_ = false;     // after `unsent_`
  std::string unsent_;
  std::size_t lingered_ = 0;
};

}  // namespace tenure::http

#endif  // TENURE_HTTP_CONNECTION_H_
