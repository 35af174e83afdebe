// Listener: accepts on one socket, within its limit of connections.
//
// Private to this folder: includes Asio.
// Thread safety: the server's thread only, after construction.
// Invariants: without a free descriptor it pauses, and does not spin. No timer
// runs while nobody is connected. Each kind of refusal is logged once.
#ifndef TENURE_HTTP_LISTENER_H_
#define TENURE_HTTP_LISTENER_H_

#include <boost/asio/io_context.hpp>
#include <boost/asio/posix/stream_descriptor.hpp>
#include <boost/asio/steady_timer.hpp>
#include <cstddef>
#include <string>

#include "sidecar/support/http/connection.h"
#include "sidecar/support/http/server.h"

namespace tenure::http {

class Listener {
 public:
  // Takes over `fd`, unless it throws. Accepts as soon as `context` runs.
  Listener(boost::asio::io_context* context, int fd, ListenerOptions options);

  void CloseConnections();
  std::size_t connections() const { return group_.open.size(); }

 private:
  void Wait();
  void Accept();
  void Pause();
  void Admit(int fd);
  bool MakeRoom();
  void TellOnce(bool* told, const std::string& why) const;
  void SweepLater();

  boost::asio::io_context* const context_;
  const int family_;
  boost::asio::posix::stream_descriptor acceptor_;
  boost::asio::steady_timer pause_;
  boost::asio::steady_timer sweep_;
  bool sweeping_ = false;
  bool told_full_ = false;
  bool told_starved_ = false;
  ConnectionGroup group_;
};

}  // namespace tenure::http

#endif  // TENURE_HTTP_LISTENER_H_
