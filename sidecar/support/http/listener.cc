#include "sidecar/support/http/listener.h"

#include <sys/socket.h>
#include <unistd.h>

#include <array>
#include <boost/asio/error.hpp>
#include <boost/asio/post.hpp>
#include <cerrno>
#include <memory>
#include <string>
#include <utility>

#include "sidecar/support/http/connection.h"
#include "sidecar/support/http/message.h"

namespace tenure::http {
namespace {

using SysError = boost::system::error_code;

// So many accepts, then the connections get their turn.
constexpr int kAcceptsBeforeYield = 32;

int FamilyOf(int fd) {
  int family = AF_UNIX;
  socklen_t size = sizeof family;
  static_cast<void>(getsockopt(fd, SOL_SOCKET, SO_DOMAIN, &family, &size));
  return family;
}

// Limits what the kernel holds for a client that does not read its replies.
void LimitUnread(int fd, int bytes) {
  static_cast<void>(
      setsockopt(fd, SOL_SOCKET, SO_SNDBUF, &bytes, sizeof bytes));
}

// Sends a refusal, as much of it as the socket takes at once, and closes.
void TurnAway(int fd, int limit) {
  Reply reply;
  reply.status = 503;
  reply.body = "expected at most " + std::to_string(limit) +
               " connections, found as many; close some\n";
  std::string bytes;
  Serialize(reply, true, false, true, &bytes);
  std::array<char, 4096> ignored;
  // Read first: closing with unread bytes would reset the connection.
  static_cast<void>(recv(fd, ignored.data(), ignored.size(), MSG_DONTWAIT));
  static_cast<void>(
      send(fd, bytes.data(), bytes.size(), MSG_DONTWAIT | MSG_NOSIGNAL));
  shutdown(fd, SHUT_WR);
  close(fd);
}

}  // namespace

Listener::Listener(boost::asio::io_context* context, int fd,
                   ListenerOptions options)
    : context_(context),
      family_(FamilyOf(fd)),
      acceptor_(*context, fd),
      pause_(*context),
      sweep_(*context) {
  group_.options = std::move(options);
  boost::asio::post(*context_, [this] { Accept(); });
}

void Listener::CloseConnections() {
  for (const auto& connection : std::exchange(group_.open, {})) {
    connection->Close();
  }
}

void Listener::Wait() {
  acceptor_.async_wait(boost::asio::posix::stream_descriptor::wait_read,
                       [this](const SysError& error) {
                         if (!error) Accept();
                       });
}

void Listener::Accept() {
  for (int i = 0; i < kAcceptsBeforeYield; ++i) {
    const int fd = accept4(acceptor_.native_handle(), nullptr, nullptr,
                           SOCK_NONBLOCK | SOCK_CLOEXEC);
    if (fd >= 0) {
      Admit(fd);
      continue;
    }
    switch (errno) {
      case EAGAIN:
        Wait();
        return;
      case EMFILE:
      case ENFILE:
      case ENOBUFS:
      case ENOMEM:
        Pause();
        return;
      default:
        break;  // of that one connection only
    }
  }
  boost::asio::post(*context_, [this] { Accept(); });
}

void Listener::TellOnce(bool* told, const std::string& why) const {
  if (*told) return;
  *told = true;
  const auto& tell = group_.options.on_refusal;
  if (tell) tell(why);
}

void Listener::Pause() {
  TellOnce(&told_starved_, "no file descriptor is left for a client of " +
                               group_.options.name +
                               "; raise the limit of open files");
  pause_.expires_after(group_.options.waits.accept_retry);
  pause_.async_wait([this](const SysError& error) {
    if (!error) Accept();
  });
}

void Listener::Admit(int fd) {
  const int limit = group_.options.max_connections;
  if (group_.open.size() >= static_cast<std::size_t>(limit)) {
    TellOnce(&told_full_,
             "expected at most " + std::to_string(limit) + " connections to " +
                 group_.options.name +
                 ", found more; the longest idle one is closed; close some, or "
                 "raise the limit of open files if it is low");
    // A client that keeps many connections open must not block the probes: the
    // kubelet would restart a healthy holder.
    if (!MakeRoom()) {
      TurnAway(fd, limit);
      return;
    }
  }
  LimitUnread(fd, group_.options.send_buffer_bytes);
  Socket socket(context_->get_executor());
  SysError error;
  socket.assign(boost::asio::generic::stream_protocol(family_, 0), fd, error);
  if (error) {
    close(fd);
    return;
  }
  socket.non_blocking(true, error);
  const auto connection =
      std::make_shared<Connection>(&group_, std::move(socket));
  group_.open.insert(connection);
  connection->Start();
  if (!sweeping_) SweepLater();
}

// Closes the connection that has waited longest for its client. False if none
// waits.
bool Listener::MakeRoom() {
  Connection* longest = nullptr;
  for (const auto& connection : group_.open) {
    if (connection->WaitsForClient() &&
        (longest == nullptr ||
         connection->waits_since() < longest->waits_since())) {
      longest = connection.get();
    }
  }
  if (longest != nullptr) longest->Close();
  return longest != nullptr;
}

void Listener::SweepLater() {
  sweeping_ = !group_.open.empty();
  if (!sweeping_) return;
  sweep_.expires_after(group_.options.waits.sweep);
  sweep_.async_wait([this](const SysError& error) {
    if (error) return;
    ++group_.sweeps;
    // A connection that ends leaves the set.
    for (auto next = group_.open.begin(); next != group_.open.end();) {
      (*next++)->EndIfOverdue();
    }
    SweepLater();
  });
}

}  // namespace tenure::http
